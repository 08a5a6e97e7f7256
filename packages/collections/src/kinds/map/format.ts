import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import { concatItems, type PackedItems, type StoredItem, unpackItems } from '../../machine/packed-items.ts'
import { timerOf } from '../../machine/time/timekeeper.ts'
import type { EntryFormat } from '../format.ts'
import { CHARGED_BYTES } from './logic/bounds.ts'

/** The first byte of the keys of the sections that a backup reads. docs/protocol/time-and-leases.md lists them. */
const [TIMERS, COUNTERS, LEASED_ENTRIES, LIMITS] = [0x80, 0x83, 0x84, 0x86]

export const mapFormat: EntryFormat = {
  overhead: 48,
  itemOf: ({ key, value }) => [encodeKey(key), canonicalPooled(value as CanonicalValue)],
  entryOf: ([key, value]) => ({ key: decodeKey(key), value: decodeCanonical(value) }),
  commandOf: ({ key, value }) => ['insert', key, value],
  // A backup leaves out the leased entries, which end with their holder, and saves the time that each `ttl` has left.
  // Any section may be missing or unknown, since a file of release 0.4 holds whatever snapshot the Map had.
  select({ count, items, extra }, databaseTime) {
    const section = (prefix: number): IteratorObject<StoredItem> =>
      unpackItems(extra).flatMap(([key, value]) => (key[0] === prefix ? [[key.subarray(1), value] as const] : []))
    const leased = new Set(section(LEASED_ENTRIES).map(([key]) => key.toString('latin1')))
    const isKept = ([key]: StoredItem): boolean => !leased.has(key.toString('latin1'))
    const [[ownTime = 0] = []] = section(COUNTERS).map(([, value]) => decodeCanonical(value) as number[])
    const now = databaseTime ?? ownTime
    const lifetimes = Array.from(section(TIMERS).filter(isKept), ([key, value]) => {
      const { ms, due = now + ms } = timerOf('', decodeCanonical(value))
      return [key, canonical(Math.max(1, due - now))] as const
    })
    return {
      count: count - leased.size,
      items: leased.size === 0 ? items : concatItems([...unpackItems(items).filter(isKept)]),
      withLeased: items,
      ...(section(LIMITS).next().done !== true && { overhead: CHARGED_BYTES.entry }),
      ...(lifetimes.length > 0 && { extra: concatItems(lifetimes) }),
    }
  },
}

/** Decodes `SplitSnapshot.extra` of a Map. Returns the `ttl` in ms by the key of the entry's item, read as Latin-1. */
export function lifetimesOf(extra: PackedItems = new Uint8Array()): ReadonlyMap<string, number> {
  return new Map(unpackItems(extra).map(([key, value]) => [key.toString('latin1'), decodeCanonical(value) as number]))
}
