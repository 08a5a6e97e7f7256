import { invalidDatum } from '../invalid.ts'
import { REFUSALS } from '../refusals.ts'
import { latin1, utf8Latin1 } from './latin1.ts'

// Encodes priorities as strings (one byte per character) that sort in the same order as the priorities. An entry's key
// can be appended to such a string to break ties, without changing the order of different priorities.

const NUMBER = 'n'
const BIGINT = 'i'
const TEXT = 't'
const NUMBER_LENGTH = 8
const SIGN = 0x8000_0000
/** Maximum size of a bigint's absolute value, in bytes. Canonical CBOR has the same limit. */
const MAX_BIGINT_BYTES = 64
const END = '\0'
const ESCAPED = '\0\xff'

const view = new DataView(new ArrayBuffer(NUMBER_LENGTH))

/** Encodes a number as eight characters that sort in numeric order; -0 equals 0. Throws `ERR_INVALID_DATUM` for NaN. */
export function numberText(value: number): string {
  if (Number.isNaN(value)) throw invalidDatum('NaN cannot be a key or a priority: it has no order', value, REFUSALS.nanOrder)
  view.setFloat64(0, value === 0 ? 0 : value)
  const high = view.getInt32(0)
  const low = view.getUint32(4)
  // Make the bytes of the float sort in numeric order. Flipping the sign bit puts negative numbers before positive
  // ones. In a negative number, flip all other bits too, so that a larger magnitude sorts first.
  const [a, b] = high < 0 ? [~high, ~low] : [high ^ SIGN, low]
  return String.fromCharCode(a >>> 24, (a >> 16) & 255, (a >> 8) & 255, a & 255, b >>> 24, (b >> 16) & 255, (b >> 8) & 255, b & 255)
}

export function numberOfText(text: string): number {
  if (text.length !== NUMBER_LENGTH) throw invalidDatum('malformed number in a key', text)
  for (let i = 0; i < NUMBER_LENGTH; i++) view.setUint8(i, text.charCodeAt(i))
  const high = view.getInt32(0)
  if (high < 0) {
    view.setInt32(0, high ^ SIGN)
  } else {
    view.setInt32(0, ~high)
    view.setInt32(4, ~view.getInt32(4))
  }
  const value = view.getFloat64(0)
  if (Number.isNaN(value)) throw invalidDatum('malformed number in a key', text)
  return value
}

/**
 * Encodes a priority so that the strings sort like the priorities. Throws `ERR_INVALID_DATUM` unless it is a number, a
 * bigint or text.
 */
export function priorityText(value: unknown): string {
  if (typeof value === 'number') return NUMBER + numberText(value)
  if (typeof value === 'bigint') return BIGINT + bigintText(value)
  if (typeof value === 'string') return TEXT + utf8Latin1(value).replaceAll(END, ESCAPED) + END
  throw invalidDatum('a priority must be a number, a bigint or text', value, REFUSALS.priority)
}

/** Validates a priority, throwing the same errors as `priorityText`. For a number, it avoids building the string. */
export function checkPriority(value: unknown): void {
  if (typeof value !== 'number' || Number.isNaN(value)) priorityText(value)
}

/** Returns a string that sorts after all entries with this priority, and before those with a higher one. */
export function afterPriority(value: unknown): string {
  return `${priorityText(value)}\xff`
}

/**
 * Encodes a bigint as a string, so that the strings sort in the numerical order of their values.
 *
 * The first byte holds the sign and the number of bytes that follow. For a value of 0 or more, those bytes are the
 * value itself. For a negative value, they are `-1 - value` with all bits inverted. The inversion makes -3 sort before
 * -2.
 */
function bigintText(value: bigint): string {
  const isNegative = value < 0n
  const magnitude = isNegative ? -1n - value : value
  let hex = magnitude === 0n ? '' : magnitude.toString(16)
  if (hex.length % 2 === 1) hex = `0${hex}`
  const bytes = Buffer.from(hex, 'hex')
  if (bytes.length > MAX_BIGINT_BYTES) throw invalidDatum(`a bigint has more than ${MAX_BIGINT_BYTES} bytes`, value)
  if (isNegative) for (let i = 0; i < bytes.length; i++) bytes[i] = 255 - (bytes[i] as number)
  return String.fromCharCode(isNegative ? 127 - bytes.length : 128 + bytes.length) + latin1(bytes)
}
