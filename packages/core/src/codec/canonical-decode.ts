import { MosaikError } from '../check/error.ts'
import { CANONICAL_BIGINT_BYTES, CANONICAL_DEPTH } from './canonical-encode.ts'
import type { CanonicalLimits, CanonicalValue } from './canonical-encode.ts'
import { dateOfSeconds } from './dates.ts'
import { MAX_SHORT_TEXT, shortName, shortText } from './short-text.ts'
import { typedArrayOf } from './typed-arrays.ts'

const TAG_DATE = 1
const TAG_POSITIVE = 2
const TAG_NEGATIVE = 3
const TAG_SET = 258
const TAG_MAP = 259
/** Range of the first byte of a CBOR text string that is shorter than 24 bytes. */
const [FIRST_SHORT_HEAD, LAST_SHORT_HEAD] = [0x60, 0x77]
/**
 * Arrays of up to this many elements are allocated with their exact size. Growing an empty array instead would waste
 * memory, because V8 then reserves room for 17 elements.
 */
const SMALL_ARRAY = 16
const REPLACED = '\ufffd'
const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER)
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
/**
 * A reusable buffer for decoding small inputs. Copying a small input into it is faster than creating views of the
 * input.
 */
const scratch = Buffer.allocUnsafeSlow(2_048)
const scratchView = new DataView(scratch.buffer)

/**
 * Decodes canonical CBOR strictly: it accepts only bytes that `canonical` would have written. Equal values therefore
 * have equal bytes, even if a peer wrote them.
 *
 * Throws `ERR_PROTOCOL` for anything else: headers that are longer than necessary, unsorted or duplicate keys,
 * indefinite lengths, unknown tags or trailing bytes.
 *
 * Decoded objects are plain and never have a `__proto__` property. Byte strings are copies. Time and memory are bounded
 * by the input's length.
 */
export function decodeCanonical(bytes: Uint8Array, limits: CanonicalLimits = {}): CanonicalValue {
  const reader = new Reader(bytes, limits.depth ?? CANONICAL_DEPTH)
  const value = reader.value(0)
  if (reader.position !== bytes.length) refuse(`${bytes.length - reader.position} bytes after the value`)
  return value
}

class Reader {
  position = 0
  readonly #bytes: Buffer
  readonly #view: DataView
  readonly #end: number
  readonly #depth: number

  constructor(bytes: Uint8Array, depth: number) {
    const { length } = bytes
    const isSmall = length <= scratch.length
    if (isSmall) scratch.set(bytes)
    this.#bytes = isSmall ? scratch : Buffer.from(bytes.buffer, bytes.byteOffset, length)
    this.#view = isSmall ? scratchView : new DataView(bytes.buffer, bytes.byteOffset, length)
    this.#end = length
    this.#depth = depth
  }

  value(depth: number): CanonicalValue {
    this.#need(1)
    const initial = this.#bytes[this.position++] as number
    const major = initial >> 5
    if (major === 7) return this.#simple(initial)
    const argument = this.#argument(initial & 31)
    if (major <= 1) return integer(major, argument)
    if (typeof argument === 'bigint') return refuse('a length beyond the end')
    // `new Uint8Array` copies the bytes; `slice` would only return a view if they are a Buffer.
    if (major === 2) return new Uint8Array(this.#take(argument))
    if (major === 3) return this.#text(argument)
    if (depth >= this.#depth) return refuse(`nested deeper than ${this.#depth}`)
    if (major === 4) return this.#array(argument, depth + 1)
    return major === 5 ? this.#record(argument, depth + 1) : this.#tagged(argument, depth)
  }

  /**
   * Reads the argument (value or length) of a CBOR header, and rejects one that is not in its shortest form. An
   * argument above 2⁵³ − 1 is returned as a bigint.
   */
  #argument(info: number): number | bigint {
    if (info < 24) return info
    if (info > 27) return refuse('an open-ended or reserved length')
    const size = 1 << (info - 24)
    this.#need(size)
    const at = this.position
    this.position += size
    if (size === 8) {
      const value = this.#view.getBigUint64(at)
      if (value < 0x1_0000_0000n) return refuse('a head longer than needed')
      return value <= MAX_SAFE ? Number(value) : value
    }
    const value = size === 1 ? (this.#bytes[at] as number) : size === 2 ? this.#view.getUint16(at) : this.#view.getUint32(at)
    const least = size === 1 ? 24 : size === 2 ? 0x100 : 0x10000
    return value >= least ? value : refuse('a head longer than needed')
  }

  #simple(initial: number): null | boolean | number {
    if (initial === 0xf4) return false
    if (initial === 0xf5) return true
    if (initial === 0xf6) return null
    const at = this.position
    if (initial === 0xf9) {
      this.#skip(2)
      const value = this.#view.getFloat16(at)
      return floatOf(value, !Number.isNaN(value) || this.#view.getUint16(at) === 0x7e00)
    }
    if (initial === 0xfa) {
      this.#skip(4)
      const value = this.#view.getFloat32(at)
      return floatOf(value, Math.f16round(value) !== value && !Number.isNaN(value))
    }
    if (initial === 0xfb) {
      this.#skip(8)
      const value = this.#view.getFloat64(at)
      return floatOf(value, Math.fround(value) !== value && !Number.isNaN(value))
    }
    return refuse(`the simple value 0x${initial.toString(16)}`)
  }

  #text(length: number, readShort = shortText): string {
    const start = this.#skip(length)
    const end = this.position
    const short = length <= MAX_SHORT_TEXT ? readShort(this.#bytes, start, end) : undefined
    if (short !== undefined) return short
    const text = this.#bytes.toString('utf8', start, end)
    // U+FFFD in the result may stand for invalid UTF-8, or be part of valid text. The strict decoder can tell which,
    // but takes twice as long, so it runs only if that character occurs.
    return text.includes(REPLACED) ? this.#strictText(start, end) : text
  }

  #strictText(start: number, end: number): string {
    try {
      return utf8.decode(this.#bytes.subarray(start, end))
    } catch {
      return refuse('text that is not UTF-8')
    }
  }

  #array(length: number, depth: number): CanonicalValue[] {
    this.#need(length)
    const items = length <= SMALL_ARRAY ? new Array<CanonicalValue>(length) : []
    for (let i = 0; i < length; i++) items[i] = this.value(depth)
    return items
  }

  #record(length: number, depth: number): Record<string, CanonicalValue> {
    this.#need(2 * length)
    const record: Record<string, CanonicalValue> = {}
    let previousStart = 0
    let previousEnd = 0
    for (let i = 0; i < length; i++) {
      const start = this.position
      const key = this.#key(depth)
      if (i > 0 && !this.#ascends(previousStart, previousEnd, start)) refuse('keys out of order or repeated')
      previousStart = start
      previousEnd = this.position
      if (typeof key !== 'string') return refuse('an object key that is not text')
      if (key === '__proto__') return refuse('a property called __proto__')
      record[key] = this.value(depth)
    }
    return record
  }

  /** Reads a map key. Works like the method `value`, with a faster path for short property names. */
  #key(depth: number): CanonicalValue {
    this.#need(1)
    const initial = this.#bytes[this.position] as number
    if (initial < FIRST_SHORT_HEAD || initial > LAST_SHORT_HEAD) return this.value(depth)
    this.position++
    return this.#text(initial - FIRST_SHORT_HEAD, shortName)
  }

  #tagged(tag: number, depth: number): CanonicalValue {
    if (tag === TAG_POSITIVE || tag === TAG_NEGATIVE) return this.#bigInteger(tag)
    if (tag === TAG_DATE) {
      const seconds = this.value(depth + 1)
      return (typeof seconds === 'number' ? dateOfSeconds(seconds) : undefined) ?? refuse('a date of no whole millisecond (tag 1)')
    }
    this.#need(1)
    const initial = this.#bytes[this.position++] as number
    const length = this.#argument(initial & 31)
    if (typeof length === 'bigint') return refuse('a length beyond the end')
    if (initial >> 5 === 2) return typedArrayOf(tag, this.#take(length)) ?? refuse(`tag ${tag}`)
    if (tag === TAG_SET && initial >> 5 === 4) {
      this.#need(length)
      const set = new Set<CanonicalValue>()
      this.#sorted(length, (element) => void set.add(element), depth + 1)
      return set
    }
    if (tag === TAG_MAP && initial >> 5 === 5) {
      this.#need(2 * length)
      const map = new Map<CanonicalValue, CanonicalValue>()
      this.#sorted(length, (key) => void map.set(key, this.value(depth + 1)), depth + 1)
      return map
    }
    return refuse(`tag ${tag}`)
  }

  /**
   * Reads `length` map keys or set elements, and checks that their encoded bytes are in ascending order. Calls `use`
   * with each one. For a map, `use` must read the value that follows the key.
   */
  #sorted(length: number, use: (key: CanonicalValue) => void, depth: number): void {
    let [previousStart, previousEnd] = [this.position, this.position]
    for (let i = 0; i < length; i++) {
      const start = this.position
      const key = this.value(depth)
      if (i > 0 && !this.#ascends(previousStart, previousEnd, start)) refuse('keys out of order or repeated')
      previousStart = start
      previousEnd = this.position
      use(key)
    }
  }

  /**
   * Returns true if the map key that was just read sorts after the previous key. The previous key occupies the input
   * from `previousStart` to `previousEnd`, and the new key begins at `start`.
   *
   * Comparing the bytes is enough, without comparing lengths, because the encoding of one key is never a prefix of a
   * different key's encoding.
   */
  #ascends(previousStart: number, previousEnd: number, start: number): boolean {
    for (let i = 0; previousStart + i < previousEnd && start + i < this.position; i++) {
      const difference = (this.#bytes[start + i] as number) - (this.#bytes[previousStart + i] as number)
      if (difference !== 0) return difference > 0
    }
    return false
  }

  #bigInteger(tag: number): bigint {
    this.#need(1)
    const initial = this.#bytes[this.position++] as number
    const length = initial >> 5 === 2 ? this.#argument(initial & 31) : refuse('a big integer that is no byte string')
    if (length > CANONICAL_BIGINT_BYTES) return refuse(`a big integer of more than ${CANONICAL_BIGINT_BYTES} bytes`)
    const bytes = this.#take(Number(length))
    if (bytes[0] === 0) return refuse('a big integer with leading zeros')
    const magnitude = bytes.length === 0 ? 0n : BigInt(`0x${Buffer.from(bytes).toString('hex')}`)
    const value = tag === TAG_POSITIVE ? magnitude : -1n - magnitude
    const unsafe = value > MAX_SAFE || value < -MAX_SAFE
    return unsafe && bytes.length <= 8 ? refuse('a big integer that fits 64 bits') : value
  }

  #take(length: number): Uint8Array {
    return this.#bytes.subarray(this.#skip(length), this.position)
  }

  /** Skips `length` bytes and returns their start position. */
  #skip(length: number): number {
    this.#need(length)
    return (this.position += length) - length
  }

  #need(count: number): void {
    if (count > this.#end - this.position) refuse('a length beyond the end')
  }
}

function integer(major: number, argument: number | bigint): number | bigint {
  if (typeof argument === 'bigint') return major === 0 ? argument : -1n - argument
  // Handle -2⁵³ separately. CBOR stores a negative number n as the argument -1 - n. For -2⁵³ that argument is 2⁵³ − 1,
  // a safe integer, so it was not read as a bigint. But -2⁵³ itself is not a safe integer, and must become a bigint.
  if (argument === Number.MAX_SAFE_INTEGER && major === 1) return -1n - BigInt(argument)
  return major === 0 ? argument : -1 - argument
}

function floatOf(value: number, shortest: boolean): number {
  if (!shortest) return refuse('a float longer than needed')
  return Number.isSafeInteger(value) ? refuse('an integer written as a float') : value
}

/**
 * Throws the error for bytes that are not canonical CBOR. Never change the message or the `reason` texts: collections
 * store them in their replicated state, on which members of all versions must agree.
 */
function refuse(reason: string): never {
  throw new MosaikError('ERR_PROTOCOL', `not canonical: ${reason}`)
}
