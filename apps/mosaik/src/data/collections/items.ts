/**
 * Converts collection entries to and from items. An item is the stored form of an entry, a key and a value in bytes, as
 * it appears in a snapshot (see docs/protocol/collections.md). Items are independent of the application's types.
 */
import { canonicalPooled, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import type { CollectionEntry, CollectionKindName } from './kinds.ts'

export type StoredItem = readonly [key: Buffer, value: Buffer]

/**
 * A collection's stored entries (items), sorted by key and concatenated. Each item is: key length (u32), value length
 * (u32), key, value.
 */
export type PackedItems = Uint8Array

const LENGTHS = 8
const EMPTY = Buffer.alloc(0)

/** Yields the items one by one. Throws a `RangeError` if the bytes end inside an item. */
export function* unpack(items: PackedItems): Generator<StoredItem, undefined> {
  const bytes = Buffer.from(items.buffer, items.byteOffset, items.length)
  for (let at = 0; at < bytes.length;) {
    const middle = at + LENGTHS + bytes.readUInt32BE(at)
    const end = middle + bytes.readUInt32BE(at + 4)
    if (end > bytes.length) throw new RangeError('the data ends in the middle of a stored entry')
    yield [bytes.subarray(at + LENGTHS, middle), bytes.subarray(middle, end)]
    at = end
  }
}

/**
 * Encodes a collection's entries into one byte array, sorted by key. A vec's entries are keyed by their position in
 * `entries`, so they must already be in order.
 */
export function pack(kind: CollectionKindName, entries: Iterable<CollectionEntry>): PackedItems {
  return concatItems(Array.from(entries, (entry, index) => itemOf(kind, entry, index)).sort(([a], [b]) => Buffer.compare(a, b)))
}

/** The inverse of `unpack`. */
export function concatItems(items: readonly (readonly [Uint8Array, Uint8Array])[]): PackedItems {
  const bytes = Buffer.alloc(items.reduce((sum, [key, value]) => sum + LENGTHS + key.length + value.length, 0))
  let at = 0
  for (const [key, value] of items) {
    at = bytes.writeUInt32BE(value.length, bytes.writeUInt32BE(key.length, at))
    bytes.set(key, at)
    bytes.set(value, at + key.length)
    at += key.length + value.length
  }
  return bytes
}

/** Decodes a stored item into an entry. Throws if the bytes are not an item of this kind of collection. */
export function decodeItem(kind: CollectionKindName, [key, bytes]: StoredItem): CollectionEntry {
  if (kind === 'set') return { value: decodeKey(key) }
  const stored = decodeCanonical(bytes)
  if (kind === 'map') return { key: decodeKey(key), value: stored }
  if (kind === 'vec') return { index: Number(key.readBigUInt64BE()), value: stored }
  if (kind !== 'priority-queue') return { value: stored }
  const [priority, value] = stored as readonly CanonicalValue[]
  return { priority, key: decodeKey(key), value }
}

export function decodeKey(bytes: Buffer): CanonicalValue {
  const letter = bytes.toString('latin1', 0, 1)
  if (letter === 't') return bytes.toString('utf8', 1)
  if (letter === 'c') return decodeCanonical(bytes.subarray(1))
  if (letter !== 'n') throw new RangeError('the key of a stored entry starts with an unknown type byte')
  const double = Buffer.from(bytes.subarray(1))
  return flipSign(double, double.readInt8() >= 0).readDoubleBE()
}

function itemOf(kind: CollectionKindName, { priority, key, value }: CollectionEntry, index: number): readonly [Uint8Array, Uint8Array] {
  if (kind === 'set') return [encodeKey(value), EMPTY]
  const stored = canonicalPooled((kind === 'priority-queue' ? [priority, value] : value) as CanonicalValue)
  if (kind === 'cell' || kind === 'once') return [EMPTY, stored]
  if (kind !== 'vec') return [encodeKey(key), stored]
  const position = Buffer.allocUnsafe(8)
  position.writeBigUInt64BE(BigInt(index))
  return [position, stored]
}

export function encodeKey(key: unknown): Buffer {
  if (typeof key === 'string') return Buffer.from(`t${key}`)
  if (typeof key !== 'number') return Buffer.concat([Buffer.from('c'), canonicalPooled(key as CanonicalValue)])
  const double = Buffer.allocUnsafe(8)
  double.writeDoubleBE(key === 0 ? 0 : key)
  return Buffer.concat([Buffer.from('n'), flipSign(double, key < 0)])
}

/** Converts a double's bytes to a form that sorts bytewise in numeric order, or back. Changes the buffer in place. */
function flipSign(double: Buffer, isNegative: boolean): Buffer {
  for (let i = 0; i < (isNegative ? 8 : 1); i++) double[i] = (double[i] as number) ^ (isNegative ? 0xff : 0x80)
  return double
}
