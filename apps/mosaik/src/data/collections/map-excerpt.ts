import type { Collection, MapWriter } from '@mosaik/node'
import { jsonText, SAMPLE } from '../values.ts'

/** Number of keys that are fetched at a time. Each has a call of its own, since their values together may exceed the limit of one. */
const CONCURRENT_FETCHES = 1_024

type AnyMap = MapWriter<unknown, unknown>

/** The internal method of a Map or WorkQueue that returns its first entries. Only the `typeof` of their values is real. */
export interface Sampled<T> {
  fetchSample(limit: number, options: { signal: AbortSignal }): Promise<T[]>
}

/**
 * Gives a Map without a copy the reads that its `KindAdapter` makes. `has` and `get` know only `keys`, and iteration yields a
 * sample, from which commands guess types and suggest keys.
 */
export async function withExcerpt(
  handle: Collection<unknown>,
  keys: readonly unknown[],
  signal: AbortSignal,
): Promise<Collection<unknown>> {
  const map = handle as AnyMap & Sampled<[unknown, unknown]>
  const values = new Map<string, unknown>()
  const wanted = [...new Set(keys)]
  for (let from = 0; from < wanted.length; from += CONCURRENT_FETCHES)
    await Promise.all(
      wanted.slice(from, from + CONCURRENT_FETCHES).map(async (key) => values.set(jsonText(key), await map.fetch(key, { signal }))),
    )
  const sample = new Map(await map.fetchSample(SAMPLE, { signal }))
  const reads: Partial<AnyMap> = {
    get: (key) => values.get(jsonText(key)),
    has: (key) => values.get(jsonText(key)) !== undefined,
    keys: () => sample.keys(),
    values: () => sample.values(),
    [Symbol.iterator]: () => sample.entries(),
  }
  return new Proxy(handle, {
    get(target, name) {
      const member: unknown = Reflect.get(Object.hasOwn(reads, name) ? reads : target, name)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
}
