import { compareBytes } from '../id/unique-id.ts'
import { ByteWriter } from './byte-writer.ts'
import { checkName, checkText, dataForm, NotData } from './data-form.ts'
import { timeOf } from './dates.ts'
import { refusal, TooDeep } from './explain.ts'
import { typedArrayBytes, typedArrayTag } from './typed-arrays.ts'
import type { TypedArray } from './typed-arrays.ts'

/**
 * What has canonical bytes. Two values have the same bytes exactly when they are the same data: `1` and `1n`, or an
 * object and a Map, are not; `0` and `-0` are. There is no `undefined`: a property without a value is left out.
 */
export type CanonicalValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | TypedArray
  | Date
  | readonly CanonicalValue[]
  | ReadonlySet<CanonicalValue>
  | ReadonlyMap<CanonicalValue, CanonicalValue>
  | { readonly [key: string]: CanonicalValue }

/** Values inside each other that canonical bytes may have. */
export const CANONICAL_DEPTH: number = 32
/** Bytes of the largest canonical bigint. */
export const CANONICAL_BIGINT_BYTES: number = 64

const TAG_DATE = 1
const TAG_SET = 258
const TAG_MAP = 259
const UINT64_END = 1n << 64n
/** Up to this many property names, an insertion sort is faster than `Array.prototype.sort`. */
const FEW_NAMES = 16

let pooled: ByteWriter | undefined = new ByteWriter()

/**
 * Deterministic CBOR (RFC 8949 §4.2.1): shortest heads, map keys sorted by their encoded bytes, floats in the shortest
 * form that keeps the value. Safe integers are CBOR integers; bigints are CBOR integers beyond ±(2⁵³ − 1), else (and
 * beyond 64 bits) big integers (tags 2, 3), so that the two never meet. Sets have tag 258, Maps tag 259, Dates tag 1 with
 * their seconds, typed arrays those of RFC 8746, little end first.
 *
 * For what is hashed, signed or compared. Objects of classes and of other realms are encoded as the data that they have. Throws
 * `ERR_INVALID_DATUM` for anything else, with the path of the part: `cannot be stored: value.total is a Promise`, where `name` stands for `value`.
 */
export function canonical(value: CanonicalValue, name: string = 'value'): Uint8Array {
  return checked(value, name, finish)
}

/**
 * The bytes of `canonical`, small ones in Node's shared pool of buffers: memory of their own takes longer than encoding them. For bytes that are
 * soon copied or dropped, since they keep their whole piece of the pool alive.
 */
export function canonicalPooled(value: CanonicalValue): Uint8Array {
  return checked(value, 'value', (writer) => writer.finishPooled())
}

/** Writes the bytes of `canonical` to `target` at `offset`, and returns the offset of their end. Writes nothing if that is beyond `target`. */
export function canonicalInto(value: CanonicalValue, target: Uint8Array, offset: number): number {
  return checked(value, 'value', (writer) => writer.finishInto(target, offset))
}

function checked<T>(value: CanonicalValue, name: string, take: (writer: ByteWriter) => T): T {
  try {
    return encode(value, take)
  } catch (cause) {
    throw refusal('cannot be stored', name, value, (part) => encode(part, finish), cause)
  }
}

function finish(writer: ByteWriter): Uint8Array {
  return writer.finish()
}

function encode<T>(value: unknown, take: (writer: ByteWriter) => T): T {
  // One buffer for all calls; a getter that calls back finds none and makes its own.
  const writer = pooled ?? new ByteWriter()
  pooled = undefined
  try {
    write(writer, value, 0)
    return take(writer)
  } finally {
    writer.reset()
    pooled = writer
  }
}

function write(out: ByteWriter, value: unknown, depth: number): void {
  switch (typeof value) {
    case 'string':
      return writeText(out, value)
    case 'number':
      return Number.isSafeInteger(value) ? writeInteger(out, value) : out.float(value)
    case 'boolean':
      return out.byte(value ? 0xf5 : 0xf4)
    case 'bigint':
      return writeBigInt(out, value)
    case 'object':
      if (value === null) return out.byte(0xf6)
      if (depth >= CANONICAL_DEPTH) return refuse(new TooDeep(CANONICAL_DEPTH))
      return writeObject(out, value, depth + 1)
    default:
      return refuse(typeof value === 'undefined' ? 'is undefined' : `is a ${typeof value}`)
  }
}

function writeObject(out: ByteWriter, value: object, depth: number): void {
  if (Array.isArray(value)) {
    out.head(4, value.length)
    for (let i = 0; i < value.length; i++) write(out, value[i], depth)
    return
  }
  if (value instanceof Uint8Array) {
    out.head(2, value.length)
    return out.bytes(value)
  }
  if (value instanceof Map) return writeMap(out, value, depth)
  if (value instanceof Set) return writeSet(out, value, depth)
  const time = timeOf(value)
  if (time !== undefined) return writeDate(out, time)
  const tag = typedArrayTag(value)
  if (tag !== undefined) return writeTypedArray(out, tag, value as TypedArray)
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Object.prototype || prototype === null) return writeRecord(out, value as Record<string, unknown>, depth)
  writeObject(out, dataForm(value), depth)
}

function writeRecord(out: ByteWriter, value: Record<string, unknown>, depth: number): void {
  const keys = sortedNames(Object.keys(value), depth)
  const start = out.length
  out.head(5, keys.length)
  for (const key of keys) {
    if (key === '__proto__') return refuse('has a property __proto__')
    const property = value[key]
    if (property === undefined) {
      out.rewind(start) // its head counts one that is not there
      return writeRecord(out, definedOf(value), depth)
    }
    out.text(key)
    write(out, property, depth)
  }
}

/** Returns the names in the order of their encoded bytes. May change `names`. Throws for a name that UTF-8 cannot represent. */
function sortedNames(names: string[], depth: number): string[] {
  if (!names.every(isAscii)) {
    names.forEach(checkName)
    const encoded = names.map((name) => ({ name, bytes: alone(name, depth) }))
    return encoded.sort((a, b) => compareBytes(a.bytes, b.bytes)).map(({ name }) => name)
  }
  if (names.length > FEW_NAMES) return names.sort(compareAscii)
  for (let i = 1; i < names.length; i++) {
    const name = names[i] as string
    let at = i
    for (; at > 0 && compareAscii(names[at - 1] as string, name) > 0; at--) names[at] = names[at - 1] as string
    names[at] = name
  }
  return names
}

/** Heads grow with the length, and ASCII orders as its bytes do. */
function compareAscii(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1)
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}

function writeMap(out: ByteWriter, map: ReadonlyMap<unknown, unknown>, depth: number): void {
  const entries = Array.from(map, ([key, value]) => ({ key: alone(key, depth), value }))
  entries.sort((a, b) => compareBytes(a.key, b.key))
  requireDistinct(
    entries.map(({ key }) => key),
    'keys',
  )
  out.head(6, TAG_MAP)
  out.head(5, entries.length)
  for (const { key, value } of entries) {
    out.bytes(key)
    write(out, value, depth)
  }
}

function writeSet(out: ByteWriter, set: ReadonlySet<unknown>, depth: number): void {
  const elements = Array.from(set, (element) => alone(element, depth)).sort(compareBytes)
  requireDistinct(elements, 'elements')
  out.head(6, TAG_SET)
  out.head(4, elements.length)
  for (const element of elements) out.bytes(element)
}

function writeDate(out: ByteWriter, time: number): void {
  if (Number.isNaN(time)) return refuse('is an invalid Date')
  const seconds = time / 1000
  out.head(6, TAG_DATE)
  if (Number.isSafeInteger(seconds)) writeInteger(out, seconds)
  else out.float(seconds)
}

function writeTypedArray(out: ByteWriter, tag: number, value: TypedArray): void {
  const bytes = typedArrayBytes(value)
  out.head(6, tag)
  out.head(2, bytes.length)
  out.bytes(bytes)
}

/** The bytes of one key or element, which must be known before its place is. */
function alone(value: unknown, depth: number): Uint8Array {
  const writer = new ByteWriter()
  write(writer, value, depth)
  return writer.finish()
}

function requireDistinct(sorted: readonly Uint8Array[], what: string): void {
  for (let i = 1; i < sorted.length; i++) {
    if (compareBytes(sorted[i - 1] as Uint8Array, sorted[i] as Uint8Array) === 0) refuse(`has two ${what} that are equal by value`)
  }
}

function writeText(out: ByteWriter, text: string): void {
  checkText(text)
  out.text(text)
}

function writeInteger(out: ByteWriter, value: number): void {
  if (value >= 0) out.head(0, value)
  else out.head(1, -1 - value)
}

function writeBigInt(out: ByteWriter, value: bigint): void {
  const magnitude = value < 0n ? -1n - value : value
  const major = value < 0n ? 1 : 0
  const safe = value >= BigInt(Number.MIN_SAFE_INTEGER) && value <= BigInt(Number.MAX_SAFE_INTEGER)
  if (!safe && magnitude < UINT64_END) return out.head64(major, magnitude)
  let hex = magnitude === 0n ? '' : magnitude.toString(16)
  if (hex.length % 2 === 1) hex = `0${hex}`
  const bytes = Buffer.from(hex, 'hex')
  if (bytes.length > CANONICAL_BIGINT_BYTES) return refuse(`is a bigint of more than ${CANONICAL_BIGINT_BYTES} bytes`)
  out.byte(0xc2 + major)
  out.head(2, bytes.length)
  out.bytes(bytes)
}

function definedOf(value: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(value).filter(([, property]) => property !== undefined))
}

function refuse(reason: string | NotData): never {
  throw typeof reason === 'string' ? new NotData(reason) : reason
}
