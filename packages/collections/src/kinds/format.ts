/**
 * A kind's format lets the command line work on snapshot items without the application's types, to back up, restore,
 * import and export a collection. docs/protocol/collections.md describes the items.
 */
import type { SnapshotItem } from '@mosaik/raft'
import type { PackedItems, StoredItem } from '../machine/packed-items.ts'

export type KindFormat = EntryFormat | WholeFormat

/** An entry as an object of its fields, such as `{ key, value }`. */
export type CollectionEntry = Readonly<Record<string, unknown>>

/** A snapshot, divided into the parts that a backup saves. */
export interface SplitSnapshot {
  /** Number of items in `items`. */
  readonly count: number
  /** The collection's entries, without the leased entries of a Map. */
  readonly items: PackedItems
  /** For a Map, the input of `lifetimesOf`. For other kinds, the snapshot's sections. Missing if it would be empty. */
  readonly extra?: PackedItems
  /** The replicated time of the database, ms, if `extra` has times that refer to it. */
  readonly databaseTime?: number
  /** A Map's entries, including the leased ones. */
  readonly withLeased?: PackedItems
  /** Replaces the format's `overhead`, for a Map with limits. */
  readonly overhead?: number
}

/** What a backup has of a collection with times. */
export interface SavedSnapshot extends Pick<SplitSnapshot, 'items' | 'databaseTime'> {
  readonly extra: PackedItems
}

/** The time that has passed since a snapshot was saved. */
export interface Downtime {
  /** Wall-clock time of the backup, ms. */
  readonly since: number
  readonly ms: number
}

interface BaseFormat {
  /** Measured memory of a small entry beyond its stored bytes, in bytes. */
  readonly overhead: number
  /** Selects what a backup saves of a snapshot that has sections. Without this method, a backup saves all of them. */
  select?(snapshot: SplitSnapshot & { readonly extra: PackedItems }, databaseTime: number | undefined): SplitSnapshot
  /** Returns a saved snapshot without the entries that have expired meanwhile, and with the waits that are left. */
  afterDowntime?(saved: SavedSnapshot, downtime: Downtime): Pick<SplitSnapshot, 'items' | 'extra'>
}

/** The format of a kind that is restored entry by entry, through its ordinary writes. */
export interface EntryFormat extends BaseFormat {
  /** `index` is the entry's position among all entries. */
  itemOf(entry: CollectionEntry, index: number): SnapshotItem
  /** Throws if the item is malformed. */
  entryOf(item: StoredItem): CollectionEntry
  /** Returns the command that writes one entry, as the data that the log encodes. */
  commandOf(entry: CollectionEntry): readonly unknown[]
}

/** The format of a kind that is restored as a whole, by passing its items to the writer's `restoreItems`. */
export interface WholeFormat<Reader = unknown> extends BaseFormat {
  /** What the kind stores by name besides its entries, in the plural, and the maximum number of those. */
  readonly named: { readonly noun: string; readonly max: number }
  /** Whether an item counts towards the collection's size. Without this method, all do. */
  isCounted?(item: StoredItem): boolean
  /** Returns saved items in the order in which a restore must write them. */
  restoreOrder(items: Iterable<StoredItem>): Iterable<StoredItem>
  /**
   * Returns a function that tells whether a restore has lost a saved item. `copied` is the item's value on a replica of
   * the application. `reader` reads a replica without codecs, which accepts every item. So if only that replica has the
   * item, the application's codecs have refused it. An item that both lack may have been removed by a writer or by
   * retention, and does not count as lost.
   */
  losses(reader: Reader): (item: StoredItem, copied: Buffer | undefined) => RestoreLoss
}

/** Why an item was not restored: the application's codecs `refused` it, or the collection was `full`. */
export type RestoreLoss = 'refused' | 'full' | undefined

/** Explains why the application's replica lacks a schedule or cursor. `own` holds those of the replica without codecs. */
export function lossOfName(own: ReadonlyMap<string, unknown>, name: string, max: number): RestoreLoss {
  if (own.has(name)) return 'refused'
  return own.size >= max ? 'full' : undefined
}
