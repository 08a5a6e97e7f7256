import { ByteWriter } from './byte-writer.ts'
import { checkPropertyName, checkText, dataForm, NotData, Sequence } from './data-form.ts'
import { millisecondsOfDate } from './dates.ts'
import { TooDeep } from './explain.ts'
import { TAG_DATE, TAG_MAP, TAG_SET } from './tags.ts'
import { type TypedArray, typedArrayBytes, typedArrayTag } from './typed-arrays.ts'

const MAX_DEPTH = 64
const UINT32_END = 2 ** 32
const UINT64_END = 1n << 64n
const BIGINT_END = 1n << 512n

/** A getter or an iterator may call the encoder again. Such a call finds no idle writer, and creates its own. */
let idle: ByteWriter | undefined

/**
 * Encodes any value that `cbor()` accepts, with the bytes that cbor-x writes for its data. Throws `NotData` for a value that
 * the receiver could not decode, and `TooLarge` soon after `limit` bytes.
 */
export function encodeGeneral(value: unknown, limit: number = Infinity): Uint8Array {
  const out = idle ?? new ByteWriter()
  idle = undefined
  out.limit = limit
  try {
    write(out, value, 0)
    return out.finish()
  } finally {
    out.reset()
    idle = out
  }
}

/**
 * Returns true if it is unclear whether a 64-bit CBOR integer with this value was written as a number or as a bigint.
 *
 * Release 0.1.0 of Mosaik wrote bigints as 64-bit integers. Other CBOR encoders use the same form for numbers from 2³²
 * upwards, and a shorter one below. So a safe integer of that size could be either.
 */
export function mayBeNumber(value: bigint): boolean {
  return (value < 0n ? -1n - value : value) >= UINT32_END && Number.isSafeInteger(Number(value))
}

function write(out: ByteWriter, value: unknown, depth: number): void {
  if (typeof value === 'string') {
    checkText(value)
    return out.text(value)
  }
  if (typeof value === 'number') return writeNumber(out, value)
  if (typeof value === 'boolean') return out.byte(value ? 0xf5 : 0xf4)
  if (typeof value === 'bigint') return writeBigInt(out, value)
  if (value === undefined) return out.byte(0xf7)
  if (value === null) return out.byte(0xf6)
  if (typeof value !== 'object') throw new NotData(`is a ${typeof value}`)
  if (depth >= MAX_DEPTH) throw new TooDeep(MAX_DEPTH)
  writeForm(out, dataForm(value), depth + 1)
}

function writeForm(out: ByteWriter, form: object, depth: number): void {
  if (Array.isArray(form)) {
    const { length } = form // a getter in an item may resize the array
    out.head(4, length)
    for (let i = 0; i < length; i++) write(out, form[i], depth)
    return
  }
  if (Object.getPrototypeOf(form) === Object.prototype) return writeFields(out, form as Record<string, unknown>, depth)
  if (form instanceof Sequence) return out.list(form, (item) => write(out, item, depth))
  if (form instanceof Uint8Array) return out.byteString(form)
  if (form instanceof Set) {
    out.head(6, TAG_SET)
    out.head(4, form.size)
    for (const item of form) write(out, item, depth)
    return
  }
  if (form instanceof Map) {
    out.head(6, TAG_MAP)
    out.head(5, form.size)
    for (const [key, item] of form) {
      write(out, key, depth)
      write(out, item, depth)
    }
    return
  }
  const time = millisecondsOfDate(form)
  if (time !== undefined) return writeDate(out, time / 1_000)
  out.head(6, typedArrayTag(form) as number)
  out.byteString(typedArrayBytes(form as TypedArray))
}

function writeFields(out: ByteWriter, fields: Record<string, unknown>, depth: number): void {
  if (Object.hasOwn(fields, '__proto__')) throw new NotData('has a property __proto__')
  const names = Object.keys(fields)
  out.head(5, names.length)
  for (const name of names) {
    checkPropertyName(name)
    out.text(name)
    write(out, fields[name], depth)
  }
}

function writeNumber(out: ByteWriter, value: number): void {
  if (value >>> 0 === value) out.head(0, value)
  else if (value < 0 && value >= -UINT32_END && Number.isInteger(value)) out.head(1, -1 - value)
  else out.float64(value)
}

function writeDate(out: ByteWriter, seconds: number): void {
  out.head(6, TAG_DATE)
  if (seconds >>> 0 === seconds) out.head32(0, seconds)
  else out.float64(seconds)
}

function writeBigInt(out: ByteWriter, value: bigint): void {
  if (value >= BIGINT_END || value < -BIGINT_END) throw new NotData('is a bigint of more than 64 bytes')
  const major = value < 0n ? 1 : 0
  const magnitude = value < 0n ? -1n - value : value
  if (value > -UINT64_END && value < UINT64_END && !mayBeNumber(value)) return out.head64(major, magnitude)
  const hex = magnitude.toString(16)
  out.head(6, 2 + major)
  out.byteString(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'))
}
