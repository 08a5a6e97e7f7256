import { createNetwork, uniqueId } from '@mosaik/node'
import type { ApplyContext, NetworkId, GroupId } from '@mosaik/node'
import { Map as ImmutableMap } from 'immutable'
import { LISTEN } from '../listen.ts'
import { mapMachine } from '../../../packages/collections/src/kinds/machines.ts'
import { collectGarbage } from './garbage.ts'
import { flatKeyOf, scattered } from './entries.ts'
import { readTime, replica, timed } from './replica.ts'
import type { Key } from './replica.ts'
import { tell } from './role.ts'

export type LocalName = 'collection' | 'immutable' | 'plain'

export interface LocalOptions {
  readonly what: LocalName
  readonly keys: 'text' | 'number'
  readonly entries: number
}

/** CPU nanoseconds per call, and heap bytes per entry. */
export interface Local {
  readonly insert: number
  readonly replace: number
  readonly get: number
  readonly bytes: number
}

/** A map that can be written to. */
interface Writable {
  set(key: Key, value: number): void
  get(key: Key): number | undefined
}

/** Fills a map in one scattered order and reads it in another, without any other node. */
export async function run({ what, keys, entries }: LocalOptions): Promise<void> {
  const ofNumber = keys === 'text' ? flatKeyOf : (n: number): Key => n
  const inNoOrder = (): Key[] => Array.from({ length: entries }, (_, n) => ofNumber(scattered(n, entries)))
  const put = (map: Writable, all: readonly Key[]): number => timed(all, (key, n) => map.set(key, n))
  const empty = heapAfterCollection()
  const written = maps[what]()
  const insert = put(written, inNoOrder())
  const bytes = (heapAfterCollection() - empty) / entries
  const replace = put(written, inNoOrder())
  const read = what === 'collection' ? await replica(await createNetwork('bench', { listen: LISTEN }), inNoOrder()) : written
  const wanted = inNoOrder().toReversed()
  readTime(read, wanted)
  const get = readTime(read, wanted)
  tell({ type: 'measured', insert, replace, get, bytes })
}

const maps: Readonly<Record<LocalName, () => Writable>> = {
  collection: machine,
  immutable: () => {
    let map = ImmutableMap<Key, number>()
    return { set: (key, value) => void (map = map.set(key, value)), get: (key) => map.get(key) }
  },
  plain: () => {
    const map = new Map<Key, number>()
    return { set: (key, value) => void map.set(key, value), get: (key) => map.get(key) }
  },
}

/** Returns a Map's state machine alone: each member's work for a command, without the replication. */
function machine(): Writable {
  const { apply, state } = mapMachine<Key, number>({ id: uniqueId('bench') })
  const context: ApplyContext = { index: 1, offset: 0, term: 1, groupId: uniqueId('g') as GroupId, networkId: uniqueId('n') as NetworkId }
  return { set: (key, value) => void apply({ method: 'insert', args: [key, value] }, context), get: (key) => state.get(key) }
}

function heapAfterCollection(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}
