import { growthCap } from './size-limit.ts'

const START_BYTES = 512
/** Maximum size of the buffer that `reset` keeps for reuse. A larger one is released. */
const MAX_KEPT_BYTES = 1024 * 1024
const SHORT_TEXT = 24
const UINT32_RANGE = 2 ** 32

/**
 * A growable buffer with methods for writing CBOR. Each CBOR item starts with a header ("head" in RFC 8949), which
 * holds its major type and an argument: a value or a length.
 */
export class ByteWriter {
  /** Number of bytes soon after which a write throws `TooLarge`. */
  limit: number = Infinity
  #buffer: Buffer = Buffer.allocUnsafeSlow(START_BYTES)
  #view: DataView = new DataView(this.#buffer.buffer)
  /**
   * A `Uint8Array` view of the same memory as `#buffer`. Its `slice` makes a copy, whereas a Buffer's returns a view.
   */
  #bytes: Uint8Array = new Uint8Array(this.#buffer.buffer)
  #length = 0

  /** Returns a copy of the written bytes. */
  finish(): Uint8Array {
    return this.#bytes.slice(0, this.#length)
  }

  /** Like `finish`, but a small result is allocated from Node's shared buffer pool. */
  finishPooled(): Uint8Array {
    const copy = Buffer.allocUnsafe(this.#length)
    this.#buffer.copy(copy, 0, 0, this.#length)
    return copy
  }

  /**
   * Copies the written bytes into `target` at `offset` if they fit. Returns `offset` plus their length, even if they do
   * not fit.
   */
  finishInto(target: Uint8Array, offset: number): number {
    const end = offset + this.#length
    if (end <= target.length) this.#buffer.copy(target, offset, 0, this.#length)
    return end
  }

  /** Number of bytes written so far, which can be passed to `replaceHead` and `sort` later. */
  get length(): number {
    return this.#length
  }

  /** Changes the argument of the header at `start` from `written` to `argument`, and moves what follows if its size changes. */
  replaceHead(start: number, major: number, written: number, argument: number): void {
    this.#reserve(9)
    const content = start + headBytes(written)
    const end = this.#length
    const shift = headBytes(argument) - headBytes(written)
    if (shift !== 0) this.#bytes.copyWithin(content + shift, content, end)
    this.#length = start
    this.head(major, argument)
    this.#length = end + shift
  }

  /**
   * Sorts the entries that were written last by the bytes of their keys. Entry `i` begins with its key at `starts[i]`, and
   * the key ends at `keyEnds[i]`. Returns false if two keys are equal.
   */
  sort(starts: readonly number[], keyEnds: readonly number[]): boolean {
    const bytes = this.#bytes
    const view = this.#view
    // No CBOR item is a prefix of another, so two keys differ before either ends, or are equal.
    const compare = (a: number, b: number): number => {
      const end = keyEnds[a] as number
      let i = starts[a] as number
      let j = starts[b] as number
      // Keys often share a prefix, which is passed in words.
      for (; i + 4 <= end && j + 4 <= bytes.length && view.getInt32(i) === view.getInt32(j); i += 4) j += 4
      for (; i < end; i++, j++) if (bytes[i] !== bytes[j]) return (bytes[i] as number) - (bytes[j] as number)
      return 0
    }
    if (starts.every((_, i) => i === 0 || compare(i - 1, i) < 0)) return true
    const order = starts.map((_, i) => i).sort(compare)
    if (order.some((entry, i) => i > 0 && compare(order[i - 1] as number, entry) === 0)) return false
    const first = starts[0] as number
    const sorted = Buffer.allocUnsafe(this.#length - first)
    let at = 0
    for (const entry of order) {
      const end = starts[entry + 1] ?? this.#length
      for (let i = starts[entry] as number; i < end; i++) sorted[at++] = bytes[i] as number
    }
    bytes.set(sorted, first)
    return true
  }

  reset(): void {
    this.#length = 0
    if (this.#buffer.length > MAX_KEPT_BYTES) this.#replace(START_BYTES)
  }

  byte(value: number): void {
    this.#reserve(1)
    this.#buffer[this.#length++] = value
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length)
    this.#buffer.set(value, this.#length)
    this.#length += value.length
  }

  /** Writes a byte string, including its CBOR header. */
  byteString(value: Uint8Array): void {
    this.head(2, value.length)
    this.bytes(value)
  }

  /** Writes an array whose length is known only at its end. `write` writes one item. */
  list(items: Iterable<unknown>, write: (item: unknown) => void): void {
    const start = this.#length
    let count = 0
    this.head(4, 0)
    for (const item of items) {
      write(item)
      count++
    }
    this.replaceHead(start, 4, 0, count)
  }

  /** Writes a CBOR header with this major type and argument (a value or length, 0 to 2⁵³ − 1) in its shortest form. */
  head(major: number, argument: number): void {
    this.#reserve(9)
    const initial = major << 5
    if (argument < 24) {
      this.#buffer[this.#length++] = initial | argument
    } else if (argument < 0x100) {
      this.#buffer[this.#length++] = initial | 24
      this.#buffer[this.#length++] = argument
    } else if (argument < 0x10000) {
      this.#buffer[this.#length] = initial | 25
      this.#view.setUint16(this.#length + 1, argument)
      this.#length += 3
    } else if (argument < UINT32_RANGE) {
      this.head32(major, argument)
    } else {
      this.#buffer[this.#length] = initial | 27
      this.#view.setUint32(this.#length + 1, Math.floor(argument / UINT32_RANGE))
      this.#view.setUint32(this.#length + 5, argument % UINT32_RANGE)
      this.#length += 9
    }
  }

  /** Writes a CBOR header whose argument takes 32 bits. */
  head32(major: number, argument: number): void {
    this.#reserve(5)
    this.#buffer[this.#length] = (major << 5) | 26
    this.#view.setUint32(this.#length + 1, argument)
    this.#length += 5
  }

  /** Writes a CBOR header whose argument takes 64 bits. */
  head64(major: number, argument: bigint): void {
    this.#reserve(9)
    this.#buffer[this.#length] = (major << 5) | 27
    this.#view.setBigUint64(this.#length + 1, argument)
    this.#length += 9
  }

  /** Writes a text string, including its CBOR header. */
  text(value: string): void {
    if (value.length < SHORT_TEXT && this.#shortText(value)) return
    this.#reserve(9 + 3 * value.length, value.length)
    // The size of the CBOR header depends on the UTF-8 length, which is known only after writing the text. Reserve the
    // size that ASCII text would need, and move the text if that was wrong.
    const guess = this.#length + headBytes(value.length)
    const length = this.#buffer.write(value, guess)
    const start = this.#length + headBytes(length)
    if (start !== guess) this.#buffer.copyWithin(start, guess, guess + length)
    this.head(3, length)
    this.#length = start + length
  }

  /** Writes a float in the shortest form that preserves its value. All NaNs have the same encoding. */
  float(value: number): void {
    this.#reserve(9)
    const at = this.#length
    if (Number.isNaN(value)) {
      this.#buffer[at] = 0xf9
      this.#view.setUint16(at + 1, 0x7e00)
      this.#length += 3
    } else if (Math.f16round(value) === value) {
      this.#buffer[at] = 0xf9
      this.#view.setFloat16(at + 1, value)
      this.#length += 3
    } else if (Math.fround(value) === value) {
      this.#buffer[at] = 0xfa
      this.#view.setFloat32(at + 1, value)
      this.#length += 5
    } else {
      this.float64(value)
    }
  }

  float64(value: number): void {
    this.#reserve(9)
    this.#buffer[this.#length] = 0xfb
    this.#view.setFloat64(this.#length + 1, value)
    this.#length += 9
  }

  /** Fast path for short ASCII strings, such as most keys. Returns false and writes nothing for other strings. */
  #shortText(value: string): boolean {
    const { length } = value
    this.#reserve(1 + length)
    const buffer = this.#buffer
    const start = this.#length + 1
    for (let i = 0; i < length; i++) {
      // Strings of all internal forms pass here, so V8 would look the method up for each character.
      const unit = String.prototype.charCodeAt.call(value, i)
      if (unit >= 0x80) return false
      buffer[start + i] = unit
    }
    buffer[this.#length] = 0x60 | length
    this.#length = start + length
    return true
  }

  /** Makes room for `count` bytes, of which at least `least` will be written. */
  #reserve(count: number, least: number = count): void {
    const needed = this.#length + count
    if (needed <= this.#buffer.length) return
    const cap = growthCap(this.#length + least, this.limit)
    const written = this.#buffer.subarray(0, this.#length)
    this.#replace(Math.max(needed, Math.min(this.#buffer.length * 2, cap)))
    this.#buffer.set(written)
  }

  #replace(size: number): void {
    this.#buffer = Buffer.allocUnsafeSlow(size)
    this.#view = new DataView(this.#buffer.buffer)
    this.#bytes = new Uint8Array(this.#buffer.buffer)
  }
}

const headBytes = (argument: number): number => (argument < 24 ? 1 : argument < 0x100 ? 2 : argument < 0x10000 ? 3 : 5)
