/**
 * A snapshot has a collection's entries, followed by sections with other state, such as timers, leases and cursors (see
 * docs/protocol/time-and-leases.md). This file extracts what a backup keeps of those sections.
 */
import { canonical, decodeCanonical } from '@mosaik/core'
import { concatItems, type PackedItems, type StoredItem, unpack } from './items.ts'

/** The first byte of the keys of each section. The keys of entries begin with a lower byte than all of them. */
const [TIMERS, COUNTERS, LEASED_ENTRIES, LIMITS] = [0x80, 0x83, 0x84, 0x86]

export interface SplitSnapshot {
  /** Number of items in `items`. */
  readonly count: number
  /** The collection's entries, without the leased entries of a Map. */
  readonly items: PackedItems
  /**
   * For a Map, the time that each entry with a `ttl` has left: an item with the entry's key and a number of ms. For
   * other kinds, the snapshot's sections. Missing if there are no such items.
   */
  readonly extra?: PackedItems
  /** For a Map: the entries with the leased ones, and whether it has limits. */
  readonly withLeased?: PackedItems
  readonly isBounded?: boolean
}

export function isSectionItem([key]: StoredItem): boolean {
  return (key[0] ?? 0) >= TIMERS
}

/** `databaseTime` is the replicated time of the database that holds the collection. */
export function splitSnapshot(kind: string, snapshot: PackedItems, databaseTime?: number): SplitSnapshot {
  let [count, end] = [0, 0]
  for (const item of unpack(snapshot)) {
    if (isSectionItem(item)) break
    end = item[1].byteOffset + item[1].length - snapshot.byteOffset
    count++
  }
  const [items, sections] = [snapshot.subarray(0, end), snapshot.subarray(end)]
  if (sections.length === 0) return { count, items }
  if (kind !== 'map') return { count, items, extra: sections }
  const section = (prefix: number): IteratorObject<StoredItem> =>
    unpack(sections).flatMap(([key, value]) => (key[0] === prefix ? [[key.subarray(1), value] as const] : []))
  const leased = new Set(section(LEASED_ENTRIES).map(([key]) => key.toString('latin1')))
  const isKept = ([key]: StoredItem): boolean => !leased.has(key.toString('latin1'))
  const [[ownTime = 0] = []] = section(COUNTERS).map(([, value]) => decodeCanonical(value) as number[])
  const now = databaseTime ?? ownTime
  const lifetimes = Array.from(section(TIMERS).filter(isKept), ([key, value]) => {
    const [ms, , due = now + ms] = decodeCanonical(value) as [number, number, number?]
    return [key, canonical(Math.max(1, due - now))] as const
  })
  const kept = leased.size === 0 ? items : concatItems([...unpack(items).filter(isKept)])
  return {
    count: count - leased.size,
    items: kept,
    withLeased: items,
    isBounded: section(LIMITS).next().done !== true,
    ...(lifetimes.length > 0 && { extra: concatItems(lifetimes) }),
  }
}

/** Decodes the `extra` items of a Map. Returns the `ttl` in ms by the entry's key, whose bytes are read as Latin-1. */
export function lifetimesOf(extra: PackedItems = new Uint8Array()): ReadonlyMap<string, number> {
  return new Map(unpack(extra).map(([key, value]) => [key.toString('latin1'), decodeCanonical(value) as number]))
}
