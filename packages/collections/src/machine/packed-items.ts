import type { SnapshotItem } from '@mosaik/raft'
import { LENGTHS_BYTES } from '../logic/structures/key-tree.ts'
import { FIRST_SECTION, packInto } from './sections.ts'

/**
 * Snapshot items in one array of bytes, as `readGroupState` returns them and a backup stores them. Each item is: key
 * length (u32), value length (u32), key, value.
 */
export type PackedItems = Uint8Array

/** A snapshot item that shares its memory with the `PackedItems` it came from. */
export type StoredItem = readonly [key: Buffer, value: Buffer]

/** Yields the items one by one. Throws a `RangeError` if the bytes end inside an item. */
export function* unpackItems(items: PackedItems): Generator<StoredItem, undefined> {
  const bytes = Buffer.from(items.buffer, items.byteOffset, items.length)
  for (let at = 0; at < bytes.length;) {
    const valueAt = at + LENGTHS_BYTES + bytes.readUInt32BE(at)
    const end = valueAt + bytes.readUInt32BE(at + 4)
    if (end > bytes.length) throw new RangeError('the data ends in the middle of a stored entry')
    yield [bytes.subarray(at + LENGTHS_BYTES, valueAt), bytes.subarray(valueAt, end)]
    at = end
  }
}

/** The inverse of `unpackItems`. */
export function concatItems(items: readonly SnapshotItem[]): PackedItems {
  const bytes = Buffer.alloc(items.reduce((sum, [key, value]) => sum + LENGTHS_BYTES + key.length + value.length, 0))
  packInto(items, bytes, 0, Infinity)
  return bytes
}

/** Whether an item belongs to a `Section`, and not to the collection's entries. */
export function isSectionItem([key]: SnapshotItem): boolean {
  return (key[0] ?? 0) >= FIRST_SECTION
}
