import type { CanonicalValue } from '@mosaik/core'
import { canonicalInto, decodeCanonicalAt, isScalarHead, MAX_SHORT_TEXT, shortText } from '@mosaik/core/internal'
import { type Reading, type Readings, StoredBytes, storedSizeOf } from '../../../logic/values/stored.ts'

/** A record starts with its flags (u8), and the lengths of its key (u24) and value (u32). */
const HEADER_BYTES = 8
/** Flag: the entry has been removed or overwritten. Clones of its tree may still read the record. */
const DROPPED = 1
/** Flag: the record's {@link Reading} is `true`. */
const UNCHANGED = 2

/**
 * A buffer outside the JavaScript heap, with the entries of a `RecordTree` back to back. A *record* holds one key and its
 * encoded value, and is identified by its offset `at`. Keys and values are never overwritten.
 */
export class RecordSlab implements Readings {
  readonly bytes: Buffer
  used = 0
  /** Total size of the records that have not been dropped. */
  live = 0
  #readings: Map<number, Reading> | undefined

  constructor(size: number) {
    this.bytes = Buffer.allocUnsafeSlow(size)
  }

  /** Whether more than half of the slab is unused. */
  get isSparse(): boolean {
    return 2 * this.live < this.bytes.length
  }

  /** Returns the number of bytes that `append` needs. */
  static roomFor(key: string, value: unknown): number {
    return HEADER_BYTES + key.length + storedSizeOf(value)
  }

  /** Adds a record, and returns its offset. `value` is a scalar, or `StoredBytes`, which move into this slab. */
  append(key: string, value: unknown): number {
    const { bytes, used: at } = this
    const start = at + HEADER_BYTES + key.length
    setInt32(bytes, at, key.length)
    for (let i = 0; i < key.length; i++) bytes[at + HEADER_BYTES + i] = key.charCodeAt(i)
    if (value instanceof StoredBytes) value.moveTo(bytes, start, this, at)
    this.used = value instanceof StoredBytes ? value.end : canonicalInto(value as CanonicalValue, bytes, start)
    setInt32(bytes, at + 4, this.used - start)
    this.live += this.used - at
    return at
  }

  /** Adds a copy of another slab's record, and returns its offset. */
  appendFrom(source: RecordSlab, from: number): number {
    const at = this.used
    this.used += source.bytes.copy(this.bytes, at, from, source.endOf(from))
    this.live += this.used - at
    const reading = source.#readings?.get(from)
    if (reading !== undefined) this.setReading(at, reading)
    return at
  }

  drop(at: number): void {
    if (!this.isDropped(at)) this.live -= this.endOf(at) - at
    this.#flag(at, DROPPED)
  }

  isDropped(at: number): boolean {
    return ((this.bytes[at] as number) & DROPPED) !== 0
  }

  keyAt(at: number): string {
    const start = at + HEADER_BYTES
    const end = this.valueStartOf(at)
    return (end - start <= MAX_SHORT_TEXT ? shortText(this.bytes, start, end) : undefined) ?? this.bytes.toString('latin1', start, end)
  }

  /** Compares a record's key with `key`. */
  compareKey(at: number, key: string): number {
    const start = at + HEADER_BYTES
    const length = this.valueStartOf(at) - start
    for (let i = 0; i < length && i < key.length; i++) {
      const difference = (this.bytes[start + i] as number) - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }

  valueAt(at: number): unknown {
    const { bytes } = this
    const start = this.valueStartOf(at)
    const end = this.endOf(at)
    return isScalarHead(bytes[start] as number) ? decodeCanonicalAt(bytes, start, end) : new StoredBytes(bytes, start, end, this, at)
  }

  valueStartOf(at: number): number {
    return at + HEADER_BYTES + uint24At(this.bytes, at + 1)
  }

  endOf(at: number): number {
    return this.valueStartOf(at) + (((this.bytes[at + 4] as number) << 24) | uint24At(this.bytes, at + 5))
  }

  readingAt(at: number): Reading | undefined {
    return ((this.bytes[at] as number) & UNCHANGED) !== 0 || this.#readings?.get(at)
  }

  setReading(at: number, reading: Reading): void {
    if (reading === true) this.#flag(at, UNCHANGED)
    else (this.#readings ??= new Map()).set(at, reading)
  }

  #flag(at: number, flag: number): void {
    this.bytes[at] = (this.bytes[at] as number) | flag
  }
}

// A `DataView` would cost each slab an allocation, and each access to a small tree a cache miss.

function uint24At(bytes: Buffer, at: number): number {
  return ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number)
}

function setInt32(bytes: Buffer, at: number, value: number): void {
  for (let i = 0; i < 4; i++) bytes[at + i] = value >>> (24 - 8 * i)
}
