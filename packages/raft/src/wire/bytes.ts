import { MosaikError } from '@mosaik/core'
import type { SlabAllocator } from '@mosaik/core/internal'

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const SMALLEST = 128
const CACHE_SLOTS = 2048
/**
 * Number of bytes at the end of a string that `DecodeCache` hashes. The cached strings end in random bytes, so a few
 * are enough.
 */
const HASHED_BYTES = 8
const WORD = 2 ** 32
/** Matches control characters. A peer could use them in a text to forge or hide lines in a log or terminal. */
// eslint-disable-next-line no-control-regex -- control characters are what is looked for
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g

/** Copies the bytes into `slabs` or a buffer of their own, outside Node's shared buffer pool. */
export function unpooledCopy(bytes: Uint8Array, slabs?: SlabAllocator): Buffer {
  const copy = slabs?.allocate(bytes.length) ?? Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  return copy
}

export type Allocate = (size: number) => Buffer

/** Writes a frame field by field. If `size` is large enough, the frame needs only one allocation. */
export class FieldWriter {
  // The buffer that the frame is written into. Its unwritten part may hold old data, because it is not zeroed and may
  // come from Node's shared pool. That is safe, because `done` returns only the written part.
  #memory: Buffer
  #end = 0

  /**
   * Starts a frame with its `kind` byte.
   *
   * For a long-lived frame, pass its exact `size` and an `allocate` function that bypasses Node's shared buffer pool.
   * By default, a small frame is allocated from that pool, and then keeps a whole block of the pool in memory for as
   * long as it lives.
   */
  constructor(kind: number, size: number = SMALLEST, allocate: Allocate = Buffer.allocUnsafe) {
    this.#memory = allocate(size)
    this.u8(kind)
  }

  u8(value: number): this {
    this.#room(1)
    this.#memory[this.#end++] = value
    return this
  }

  flag(value: boolean): this {
    return this.u8(value ? 1 : 0)
  }

  u32(value: number): this {
    this.#room(4)
    const at = this.#end
    this.#memory[at] = value >>> 24
    this.#memory[at + 1] = value >>> 16
    this.#memory[at + 2] = value >>> 8
    this.#memory[at + 3] = value
    this.#end = at + 4
    return this
  }

  u64(value: bigint): this {
    return this.u32(Number(value >> 32n)).u32(Number(value & 0xffff_ffffn))
  }

  /** Writes a non-negative safe integer as eight bytes. */
  count(value: number): this {
    return this.u32(Math.floor(value / WORD)).u32(value % WORD)
  }

  /** Writes a string as UTF-8. `length` must be its `Buffer.byteLength`. */
  text(value: string, length: number): this {
    this.#room(length)
    // For a short ASCII string, this loop is faster than a call into Node.
    if (length !== value.length) this.#memory.write(value, this.#end, length)
    else for (let i = 0; i < length; i++) this.#memory[this.#end + i] = value.charCodeAt(i)
    this.#end += length
    return this
  }

  bytes(value: Uint8Array): this {
    this.#room(value.length)
    this.#memory.set(value, this.#end)
    this.#end += value.length
    return this
  }

  /**
   * Appends `value` like `bytes`, and returns a view through which the written bytes can be edited. The view is valid
   * until the next write.
   */
  editable(value: Uint8Array): DataView {
    this.bytes(value)
    return new DataView(this.#memory.buffer, this.#memory.byteOffset + this.#end - value.length, value.length)
  }

  done(): Uint8Array {
    return this.#end === this.#memory.length ? this.#memory : this.#memory.subarray(0, this.#end)
  }

  #room(bytes: number): void {
    if (this.#end + bytes <= this.#memory.length) return
    const larger = Buffer.allocUnsafe(Math.max(this.#memory.length * 2, this.#end + bytes))
    larger.set(this.#memory.subarray(0, this.#end))
    this.#memory = larger
  }
}

/**
 * Caches the decoded values of short byte strings that recur in many frames, such as session names. A new string evicts
 * an older one with the same hash.
 */
export class DecodeCache<T> {
  readonly slots: ({ readonly bytes: Uint8Array; readonly value: T } | undefined)[] = new Array<undefined>(CACHE_SLOTS).fill(undefined)
  /** Decodes a value on a cache miss. It must read exactly `length` bytes. */
  readonly decode: (reader: FieldReader, length: number) => T

  constructor(decode: (reader: FieldReader, length: number) => T) {
    this.decode = decode
  }
}

/**
 * Reads a frame field by field, starting after its kind byte. Every method throws `ERR_PROTOCOL` if the frame is too
 * short or malformed.
 */
export class FieldReader {
  readonly #bytes: Uint8Array
  readonly #type: string
  #at = 1

  constructor(bytes: Uint8Array, type: string) {
    this.#bytes = bytes
    this.#type = type
  }

  get left(): number {
    return this.#bytes.length - this.#at
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number
  }

  flag(): boolean {
    const value = this.u8()
    if (value > 1) throw this.#violation(`a boolean field is ${value}, but must be 0 or 1`)
    return value === 1
  }

  u32(): number {
    const at = this.#take(4)
    const bytes = this.#bytes
    const low = ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)
    return (bytes[at] as number) * 2 ** 24 + low
  }

  u64(): bigint {
    return (BigInt(this.u32()) << 32n) | BigInt(this.u32())
  }

  /** Reads eight bytes as a number. The result is inexact beyond `Number.MAX_SAFE_INTEGER`. */
  count(): number {
    return this.u32() * WORD + this.u32()
  }

  /** Returns the next `length` bytes as a view of the frame. */
  bytes(length: number): Uint8Array {
    const at = this.#take(length)
    return this.#bytes.subarray(at, at + length)
  }

  skip(length: number): void {
    this.#take(length)
  }

  /** Returns the remaining bytes as a view of the frame. Throws if there are more than `max`. */
  rest(max: number): Uint8Array {
    if (this.left > max) throw this.#violation(`the payload has ${this.left} bytes; at most ${max} are allowed`)
    return this.bytes(this.left)
  }

  text(length: number, max: number): string {
    if (length > max) throw this.#violation(`a text field has ${length} bytes; at most ${max} are allowed`)
    const bytes = this.bytes(length)
    try {
      return decoder.decode(bytes).replace(CONTROLS, ' ')
    } catch {
      throw this.#violation('a text field is not UTF-8')
    }
  }

  /**
   * Reads the next `length` bytes and returns their decoded value, from the cache if it has seen the same bytes before.
   */
  cached<T>(length: number, { slots, decode }: DecodeCache<T>): T {
    const bytes = this.#bytes
    const at = this.#take(length)
    let hash = 0
    for (let i = Math.max(0, length - HASHED_BYTES); i < length; i++) hash = (Math.imul(hash, 31) + (bytes[at + i] as number)) | 0
    const slot = hash & (CACHE_SLOTS - 1)
    const known = slots[slot]
    if (known?.bytes.length === length) {
      let same = 0
      while (same < length && known.bytes[same] === bytes[at + same]) same++
      if (same === length) return known.value
    }
    this.#at = at
    const value = decode(this, length)
    slots[slot] = { bytes: new Uint8Array(bytes.subarray(at, at + length)), value }
    return value
  }

  end(): void {
    if (this.left > 0) throw this.#violation(`${this.left} unexpected bytes follow the frame's last field`)
  }

  #take(length: number): number {
    if (this.left < length) throw this.#violation(`the frame is too short: its ${this.#bytes.length} bytes end before its last field does`)
    const at = this.#at
    this.#at += length
    return at
  }

  #violation(what: string): MosaikError {
    return new MosaikError('ERR_PROTOCOL', `malformed ${this.#type} frame: ${what}`)
  }
}
