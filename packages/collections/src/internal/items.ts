import type { CollectionEntry, EntryFormat, KindFormat, SplitSnapshot, WholeFormat } from '../kinds/format.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import { concatItems, isSectionItem, type PackedItems, unpackItems } from '../machine/packed-items.ts'
import type { CollectionKind } from '../machine/types.ts'

/** The kinds with a `WholeFormat`. */
export type WholeKind = 'work-queue' | 'topic'
/** The kinds with an `EntryFormat`. */
export type EntryKind = Exclude<CollectionKind, WholeKind | 'locks'>

/** Returns undefined for an unknown kind, and for one that a backup does not save. */
export function formatOf(kind: EntryKind): EntryFormat
export function formatOf(kind: WholeKind): WholeFormat
export function formatOf(kind: string): KindFormat | undefined
export function formatOf(kind: string): KindFormat | undefined {
  return Object.hasOwn(COLLECTION_KINDS, kind) ? COLLECTION_KINDS[kind as CollectionKind].format : undefined
}

/** Encodes entries as the items of a snapshot, sorted by key. The entries of a Vec must be in order. */
export function packEntries(kind: EntryKind, entries: Iterable<CollectionEntry>): PackedItems {
  return concatItems(Array.from(entries, formatOf(kind).itemOf).sort(([a], [b]) => Buffer.compare(a, b)))
}

/** `databaseTime` is the replicated time of the database that holds the collection. */
export function splitSnapshot(kind: string, snapshot: PackedItems, databaseTime?: number): SplitSnapshot {
  let [count, end] = [0, 0]
  for (const item of unpackItems(snapshot)) {
    if (isSectionItem(item)) break
    end = item[1].byteOffset + item[1].length - snapshot.byteOffset
    count++
  }
  const [items, extra] = [snapshot.subarray(0, end), snapshot.subarray(end)]
  if (extra.length === 0) return { count, items }
  const whole = { count, items, extra }
  return formatOf(kind)?.select?.(whole, databaseTime) ?? { ...whole, ...(databaseTime !== undefined && { databaseTime }) }
}
