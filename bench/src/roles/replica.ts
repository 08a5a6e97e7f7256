import { createNetwork, defineMap, groupKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { flatKeyOf, KEYS, scattered } from './entries.ts'
import { tell, threadCpuSeconds, told } from './role.ts'
import { stateMachine } from './state.ts'

export type Key = string | number
export type LocalRead = 'get' | 'query'

interface Readable {
  get(key: Key): number | undefined
}

const BATCH = 10_000

/**
 * Runs a node with a Map and a group. For each 'measure' message, it reports the CPU nanoseconds of one local read of
 * either.
 */
export async function run(): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN })
  const group = network.groups.join({ key: groupKey('bench'), consensus: 'fast', machine: stateMachine({ count: 0, values: [] }) })
  const inNoOrder = (): Key[] => Array.from({ length: KEYS }, (_, n) => flatKeyOf(scattered(n, KEYS)))
  const map = await replica(network, inNoOrder())
  const wanted = inNoOrder().toReversed()
  const queryTime = async (): Promise<number> => {
    const begun = threadCpuSeconds()
    for (let n = 0; n < KEYS; n += 1) await group.query(null, { consistency: 'weak' })
    return ((threadCpuSeconds() - begun) / KEYS) * 1e9
  }
  await group.when.isLeader()
  tell({ type: 'ready' })
  for (;;) {
    const { read } = await told<{ read: LocalRead }>('measure')
    tell({ type: 'measured', ns: read === 'get' ? readTime(map, wanted) : await queryTime() })
  }
}

/** Returns the handle of a Map with these keys, on a node that is alone. */
export async function replica(network: Network, keys: readonly Key[]): Promise<Readable> {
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
