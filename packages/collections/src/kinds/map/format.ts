import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import type { SnapshotItem } from '@mosaik/raft'
import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import { concatItems, type PackedItems, type StoredItem, unpackItems } from '../../machine/packed-items.ts'
import type { EntryFormat } from '../format.ts'
import { SavedTimes, sectionOf } from '../saved-times.ts'
import { CHARGED_BYTES } from './logic/bounds.ts'

/** The first byte of the keys of the sections that a backup reads. docs/protocol/time-and-leases.md lists them. */
const LEASED_ENTRIES = 0x84
const LIMITS = 0x86

export const mapFormat: EntryFormat = {
  overhead: 48,
  itemOf: ({ key, value }) => [encodeKey(key), canonicalPooled(value as CanonicalValue)],
  entryOf: ([key, value]) => ({ key: decodeKey(key), value: decodeCanonical(value) }),
  commandOf: ({ key, value }) => ['insert', key, value],
  // A backup leaves out the leased entries, which end with their holder, and saves the time that each `ttl` has left.
  // Any section may be missing or unknown, since a file of release 0.4 holds whatever snapshot the Map had.
  select({ count, items, extra }, databaseTime) {
    const leased = new Set(sectionOf(extra, LEASED_ENTRIES).map(([key]) => key.toString('latin1')))
    const isKept = ([key]: StoredItem): boolean => !leased.has(key.toString('latin1'))
    const times = new SavedTimes({ extra, ...(databaseTime !== undefined && { databaseTime }) })
    const lifetimes = [...times.timers]
      .filter(([key]) => !leased.has(key))
      .map(([key, timer]) => lifetimeItem(key, Math.max(1, times.leftOf(timer))))
    return {
      count: count - leased.size,
      items: leased.size === 0 ? items : concatItems([...unpackItems(items).filter(isKept)]),
      withLeased: items,
      ...(sectionOf(extra, LIMITS).next().done !== true && { overhead: CHARGED_BYTES.entry }),
      ...(lifetimes.length > 0 && { extra: concatItems(lifetimes) }),
    }
  },
  afterDowntime({ items, extra }, { ms }) {
    const lifetimes = lifetimesOf(extra)
    const isAlive = ([key]: StoredItem): boolean => (lifetimes.get(key.toString('latin1')) ?? Infinity) > ms
    const left = [...lifetimes].filter(([, ttl]) => ttl > ms).map(([key, ttl]) => lifetimeItem(key, ttl - ms))
    return {
      items: left.length === lifetimes.size ? items : concatItems([...unpackItems(items).filter(isAlive)]),
      extra: concatItems(left),
    }
  },
}

function lifetimeItem(key: string, ttl: number): SnapshotItem {
  return [Buffer.from(key, 'latin1'), canonical(ttl)]
}

/** Decodes `SplitSnapshot.extra` of a Map. Returns the `ttl` in ms by the key of the entry's item, read as Latin-1. */
export function lifetimesOf(extra: PackedItems = new Uint8Array()): ReadonlyMap<string, number> {
  return new Map(unpackItems(extra).map(([key, value]) => [key.toString('latin1'), decodeCanonical(value) as number]))
}
