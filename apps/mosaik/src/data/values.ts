import type { Duration } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import { sanitize } from '../terminal/text.ts'
import { safeJson } from './files/cells.ts'
import { checkJson } from './files/exact-json.ts'
import { type FilePosition, LineError } from './files/line-error.ts'

/** The typed arrays that a value may contain, apart from `Uint8Array`. */
const ARRAYS = {
  Int8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, Float64Array, BigInt64Array, BigUint64Array,
} // prettier-ignore
type ArrayName = keyof typeof ARRAYS

const INTEGER = /^-?\d+$/
const ISO_DAY = /^(?:\d{4}|[+-]\d{6})-\d\d-(\d\d)(?=$|[T ])/

/**
 * Converts any value of a stream or collection to JSON without loss. A type that JSON lacks becomes an object with one
 * field: `{"$bigint": "7"}`, `{"$bytes": "base64"}`, `{"$date": "2026-01-31T12:00:00.000Z"}`,
 * `{"$map": [[key, value]]}`, `{"$set": []}`, `{"$number": "NaN"}`, `{"$undefined": true}`, `{"$Float64Array": []}`. An
 * ordinary object that looks like one of these is wrapped in `{"$object": …}`.
 */
export function toJson(value: unknown): unknown {
  switch (typeof value) {
    case 'bigint':
      return { $bigint: String(value) }
    case 'undefined':
      return { $undefined: true }
    case 'number':
      return Number.isFinite(value) && !Object.is(value, -0) ? value : { $number: Object.is(value, -0) ? '-0' : String(value) }
    case 'object':
      return value === null ? null : objectToJson(value)
    default:
      return value
  }
}

/** Converts the result of `toJson` back to the original value. */
function fromJson(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json
  if (Array.isArray(json)) return json.map(fromJson)
  const [[name, inner] = ['', undefined], ...others] = Object.entries(json)
  const special = others.length === 0 && name.startsWith('$') ? specialFrom(name.slice(1), inner) : undefined
  return special === undefined ? fieldsFrom(json) : special.value
}

/** Like `fromJson`, for JSON from a file. Throws a `LineError`. */
export function valueAt(place: FilePosition, json: unknown): unknown {
  try {
    return fromJson(json)
  } catch (error) {
    throw new LineError(place, (error as Error).message)
  }
}

/** Parses JSON that a user typed. Throws `ERR_INVALID_DATUM` for invalid JSON, and for what `checkJson` refuses. */
export function parseJson(text: string): unknown {
  try {
    const json: unknown = JSON.parse(text)
    checkJson(text, 1)
    return fromJson(json)
  } catch (cause) {
    if (MosaikError.is(cause)) throw cause
    throw new MosaikError('ERR_INVALID_DATUM', (cause as Error).message.replaceAll(/\s+/g, ' '), { cause })
  }
}

/** Formats a value as one line of JSON that is safe to print, and that parses to the same value. */
export function jsonText(value: unknown): string {
  return safeJson(JSON.stringify(toJson(value)))
}

/** Formats a value for display, in a form that is also accepted as input: printable text as it is, all else as JSON. */
export function displayText(value: unknown): string {
  return typeof value === 'string' && sanitize(value) === value ? value : jsonText(value)
}

function objectToJson(value: object): unknown {
  if (Array.isArray(value)) return value.map(toJson)
  if (value instanceof Date) return { $date: Number.isNaN(value.getTime()) ? null : value.toISOString() }
  if (value instanceof Map) return { $map: Array.from(value, ([key, item]) => [toJson(key), toJson(item)]) }
  if (value instanceof Set) return { $set: Array.from(value, toJson) }
  if (value instanceof Uint8Array) return { $bytes: value.toBase64() }
  if (ArrayBuffer.isView(value)) return { [`$${value.constructor.name}`]: Array.from(value as unknown as Iterable<unknown>, toJson) }
  const fields = Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toJson(item)]))
  const [name = '', ...others] = Object.keys(value)
  return others.length === 0 && name.startsWith('$') ? { $object: fields } : fields
}

function fieldsFrom(json: object): object {
  return Object.fromEntries(Object.entries(json).map(([name, item]) => [name, fromJson(item)]))
}

/**
 * Decodes a tagged value such as `{"$bigint": "7"}`. Returns undefined for ordinary data, that is, an object whose only
 * field merely happens to start with `$`.
 */
function specialFrom(name: string, inner: unknown): { readonly value: unknown } | undefined {
  if (name === 'undefined' && inner === true) return { value: undefined }
  if (name === 'object' && typeof inner === 'object' && inner !== null) return { value: fieldsFrom(inner) }
  if (name === 'date' && (typeof inner === 'string' || inner === null)) return { value: dateFrom(inner) }
  if (typeof inner === 'string') return specialText(name, inner)
  if (!Array.isArray(inner)) return undefined
  const items: unknown[] = inner.map(fromJson)
  if (name === 'set') return { value: distinct(new Set(items), items) }
  if (name === 'map' && items.every((item) => Array.isArray(item) && item.length === 2))
    return { value: distinct(new Map(items as [unknown, unknown][]), items) }
  if (!Object.hasOwn(ARRAYS, name)) return undefined
  const TypedArray = ARRAYS[name as ArrayName] as new (from: readonly unknown[]) => ArrayLike<unknown>
  const value = new TypedArray(items)
  const fits = (item: unknown, i: number): boolean => (name.startsWith('Float') ? typeof item === 'number' : item === value[i])
  const misfit = items.findIndex((item, i) => !fits(item, i))
  if (misfit !== -1) throw new MosaikError('ERR_INVALID_DATUM', `${JSON.stringify(inner[misfit])} is not a valid element of a $${name}`)
  return { value }
}

function distinct<T extends { readonly size: number }>(made: T, items: readonly unknown[]): T {
  if (made.size === items.length) return made
  throw new MosaikError('ERR_INVALID_DATUM', 'a $set or $map has the same key twice; remove one')
}

function specialText(name: string, text: string): { readonly value: unknown } | undefined {
  if (name === 'bigint' && INTEGER.test(text)) return { value: BigInt(text) }
  if (name === 'number') return { value: numberFrom(text) }
  return name === 'bytes' ? { value: bytesFrom(text) } : undefined
}

function numberFrom(text: string): number {
  if (text === 'NaN' || (text.trim() !== '' && !Number.isNaN(Number(text)))) return Number(text)
  throw new MosaikError('ERR_INVALID_DATUM', `$number is ${JSON.stringify(text)}; it must be a number, NaN, Infinity or -Infinity`)
}

/** Accepts both alphabets of base64, with any padding and white space. */
function bytesFrom(text: string): Uint8Array {
  const digits = text.replaceAll(/\s/g, '').replace(/(?<!=)=+$/, '')
  try {
    return Uint8Array.fromBase64(digits.replaceAll('-', '+').replaceAll('_', '/'))
  } catch {
    throw new MosaikError('ERR_INVALID_DATUM', `$bytes is ${JSON.stringify(text.slice(0, 40))}; it must be base64, such as "aGk="`)
  }
}

function dateFrom(text: string | null): Date {
  const date = new Date(text ?? Number.NaN)
  // Require an ISO date, and check its day of the month. `Date` alone is too lenient: it accepts 30 February, and
  // guesses which part of 01/02/2026 is the month.
  const [day = '', dayOfMonth] = ISO_DAY.exec(text ?? '') ?? []
  if (text !== null && (Number.isNaN(date.getTime()) || new Date(day).getUTCDate() !== Number(dayOfMonth)))
    throw new MosaikError('ERR_INVALID_DATUM', `${JSON.stringify(text)} is not a time like 2026-01-31T12:00:00Z`)
  return date
}

/**
 * Maximum number of a collection's existing values that `valueOf` inspects to guess the type of a command-line
 * argument. If all inspected values are text, an argument such as `7` is read as text rather than as a number.
 */
export const SAMPLE = 100

/**
 * Converts a command-line argument to a value. The argument is read as JSON if it parses, and otherwise as text. Throws
 * `ERR_INVALID_DATUM`.
 *
 * `others` holds the values that already exist. If all of them are text, the argument is read as text too. For example,
 * `7` then becomes the string "7" and not a number.
 */
export function valueOf(word: string, others: Iterable<unknown> = []): unknown {
  const sample = Iterator.from(others).take(SAMPLE).toArray()
  const isText = sample.length > 0 && sample.every((other) => typeof other === 'string')
  if (isText && /^[\d-]/.test(word)) return word
  const value = jsonOr(word)
  return isText && typeof value !== 'string' ? word : value
}

/** Returns the keys that an argument may mean: its text, and its value if that is valid. */
export function possibleKeys(word: string): unknown[] {
  try {
    return [word, valueOf(word)]
  } catch {
    return [word]
  }
}

function jsonOr(word: string): unknown {
  if (!/^\s*(?:[[{"\d-]|true\b|false\b|null\b)/.test(word)) return word
  try {
    return parseJson(word)
  } catch (error) {
    // The argument is not valid JSON. Report that as an error if it starts like an object, array or string, or if it is
    // a number that would lose digits. Treat anything else as plain text, for example 12:30 or 10.0.0.1.
    if (/^\s*[[{"]/.test(word) || (error as MosaikError).cause instanceof LineError) throw error
    return word
  }
}

/** Parses a typed time to live, such as `10m` or `never`. Throws `ERR_INVALID_OPTION`. */
export function parseLifetime(text: string): { readonly ttl?: number } {
  if (text === 'never') return {}
  try {
    return { ttl: check.duration('ttl', text as Duration, { min: 1 }) }
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `ttl is ${jsonText(text)}; use a time with its unit, like 30s, 10m or 12h, or never`, {
      cause,
    })
  }
}
