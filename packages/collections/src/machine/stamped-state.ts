import type { SnapshotItem, SnapshotSource } from '@mosaik/raft'
import { NO_STAMP, packContent, type PackedStamp, StampTable } from '../logic/stamps/stamp-table.ts'
import { type Columns, LeafCursor } from '../logic/structures/cursor.ts'
import { firstIndex, indexKey } from '../logic/keys/index-key.ts'
import { contentNumber, readMergeRecord, type RecordEntry, RecordWriter } from './merge/records.ts'

/**
 * Number of stamps that are stored together in one item of a snapshot. A stamp is the id of the write that stored a
 * collection entry, and each entry has one.
 *
 * An item with this many stamps usually takes 6 KiB. It takes 80 KiB if every entry was written by a different client
 * session.
 */
const STAMPS_PER_ITEM = 1_024
const RECORD_BYTES = 64 * 1024

/** The entries of a collection at one moment, in the order in which its snapshot lists them. */
export interface EntryView<V> {
  readonly size: number
  columns(): Iterable<Columns<V>, undefined>
  /** Returns the note that a snapshot keeps with the stamp of the entry with this key. */
  stampNote?(key: string): Uint8Array | undefined
  /** Returns the note that a merge record carries with the entry with this key and index. */
  mergeNote?(key: string, index: number): Uint8Array | undefined
}

export function stampSource(view: EntryView<unknown>, table: StampTable): SnapshotSource {
  const count = Math.ceil(view.size / STAMPS_PER_ITEM)
  function* items(from?: Uint8Array): Generator<SnapshotItem, void, undefined> {
    const first = firstIndex(from)
    const cursor = new LeafCursor(view.columns(), first * STAMPS_PER_ITEM)
    for (let index = first; index < count; index++) {
      const writer = new RecordWriter()
      for (; !cursor.isDone && writer.count < STAMPS_PER_ITEM; cursor.next())
        writer.add(entryAt(cursor, table, view.stampNote?.(cursor.key)))
      yield [indexKey(index), writer.finish()]
    }
  }
  return { count, items }
}

export function* recordsOf<V>(view: EntryView<V>, table: StampTable, encode: (value: V) => Uint8Array): Generator<Uint8Array, void> {
  let writer = new RecordWriter()
  let index = 0
  for (const cursor = new LeafCursor(view.columns()); !cursor.isDone; cursor.next()) {
    const key: string | undefined = cursor.key
    const value = encode(cursor.value)
    if (writer.count > 0 && writer.size + (key?.length ?? 0) + value.length > RECORD_BYTES) {
      yield writer.finish()
      writer = new RecordWriter()
    }
    writer.add(entryAt(cursor, table, view.mergeNote?.(key, index++), key, value))
  }
  if (writer.count > 0) yield writer.finish()
}

function entryAt(
  { stamp, swap }: LeafCursor<unknown>,
  table: StampTable,
  note?: Uint8Array,
  key?: string,
  value?: Uint8Array,
): RecordEntry {
  return { stamp: table.unpack(stamp), swap: swap === NO_STAMP ? undefined : table.unpack(swap), key, value, note }
}

/**
 * Reads the stamps that `stampSource` stored in a snapshot. A stamp is the id of the write that stored a collection's
 * entry. The reader returns one stamp per entry, in order. If it is created without snapshot items, it returns
 * `NO_STAMP` for every entry.
 */
export class StampReader {
  readonly table: StampTable = new StampTable()
  /**
   * Id of the last `swap` write that moved the Vec element that was most recently passed to `next`. It is `NO_STAMP` if
   * that element was never swapped.
   */
  swap: PackedStamp = NO_STAMP
  /** The note of the entry that was most recently passed to `next`. */
  note: Uint8Array | undefined
  /**
   * Number of malformed or missing items in the snapshot's list of stamps. A stamp is the id of the write that stored a
   * collection entry. An entry whose stamp is lost is identified by a hash of its content instead.
   */
  dropped = 0
  /** See `StateMerging.receiver`. */
  readonly isOwn: boolean
  readonly #items: readonly SnapshotItem[] | undefined
  #entries: readonly RecordEntry[] = []
  #position = 0

  constructor(items?: readonly SnapshotItem[], isOwn: boolean = false) {
    this.isOwn = isOwn
    this.#items = items
  }

  /**
   * Returns the stamp (write id) of the next entry. Call it once for every entry of the snapshot, including malformed
   * entries that are skipped.
   */
  next(entry: SnapshotItem): PackedStamp {
    if (this.#items === undefined) return NO_STAMP
    const at = this.#position % STAMPS_PER_ITEM
    if (at === 0) {
      const item = this.#items[this.#position / STAMPS_PER_ITEM]
      this.#entries = (item && readMergeRecord(item[1])) ?? []
    }
    this.#position++
    if (at === this.#entries.length) this.dropped++
    const { stamp, swap, note } = this.#entries[at] ?? {}
    this.note = note
    this.swap = swap === undefined ? NO_STAMP : this.table.pack(swap.session, swap.number, 0, false)
    if (stamp === undefined) return packContent(contentNumber(...entry))
    return this.table.pack(stamp.session, stamp.number, stamp.offset, stamp.isPlain)
  }
}
