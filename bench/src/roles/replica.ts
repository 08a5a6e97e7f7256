import { createNetwork, defineMap } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { flatKeyOf, KEYS, scattered } from './entries.ts'
import { tell, threadCpuSeconds, told } from './role.ts'

export type Key = string | number

interface Readable {
  get(key: Key): number | undefined
}

const BATCH = 10_000

/** A node with a Map. For each 'measure' it reads every key, and reports the CPU nanoseconds of one read. */
export async function run(): Promise<void> {
  const inNoOrder = (): Key[] => Array.from({ length: KEYS }, (_, n) => flatKeyOf(scattered(n, KEYS)))
  const map = await replica(inNoOrder())
  const wanted = inNoOrder().toReversed()
  tell({ type: 'ready' })
  for (;;) {
    await told('measure')
    tell({ type: 'measured', ns: readTime(map, wanted) })
  }
}

/** Returns the handle of a Map with these keys, on a node that is alone. */
export async function replica(keys: readonly Key[]): Promise<Readable> {
  const network = await createNetwork('bench', { listen: LISTEN })
  const map = network.collections.writer(defineMap<Key, number>('bench', undefined, { consensus: 'fast' }))
  for (let from = 0; from < keys.length; from += BATCH) await map.extend(keys.slice(from, from + BATCH).map((key) => [key, from]))
  return map
}

/** Returns the CPU nanoseconds of one read. Throws if the map lacks a key. */
export function readTime(map: Readable, keys: readonly Key[]): number {
  return timed(keys, (key) => {
    if (map.get(key) === undefined) throw new Error(`the map has lost the key ${key}`)
  })
}

/** Returns the thread's CPU nanoseconds per key. */
export function timed(keys: readonly Key[], work: (key: Key, n: number) => void): number {
  const begun = threadCpuSeconds()
  for (let n = 0; n < keys.length; n += 1) work(keys[n] as Key, n)
  return ((threadCpuSeconds() - begun) / keys.length) * 1e9
}
