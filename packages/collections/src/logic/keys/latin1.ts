import { invalidDatum } from '../invalid.ts'

const BEYOND_ASCII = /[^\0-\x7f]/
/** Strings up to this length are processed in a JavaScript loop, which is faster than a native call for short input. */
const SHORT = 24

/** Converts bytes to a string with one character per byte. */
export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

export function bytesOfLatin1(text: string): Uint8Array {
  return Buffer.from(text, 'latin1')
}

/** Returns the byte `first`, followed by one byte per character of `text`. */
export function prefixedBytes(first: number, text: string): Uint8Array {
  const { length } = text
  const bytes = Buffer.allocUnsafe(length + 1)
  bytes[0] = first
  if (length > SHORT) bytes.write(text, 1, 'latin1')
  else for (let i = 0; i < length; i++) bytes[i + 1] = text.charCodeAt(i)
  return bytes
}

/**
 * Encodes text as UTF-8, and returns the bytes as a string with one character per byte. ASCII is returned unchanged.
 * Throws `ERR_INVALID_DATUM` for lone surrogates.
 */
export function utf8Latin1(text: string): string {
  if (isAscii(text)) return text
  if (!text.isWellFormed()) throw invalidDatum('its text has a lone surrogate', text)
  return Buffer.from(text, 'utf8').toString('latin1')
}

/** The inverse of `utf8Latin1`. Throws `ERR_INVALID_DATUM` for invalid UTF-8. */
export function utf8OfLatin1(text: string): string {
  if (isAscii(text)) return text
  const found = Buffer.from(text, 'latin1').toString('utf8')
  if (utf8Latin1(found) !== text) throw invalidDatum('malformed UTF-8 in a key', text)
  return found
}

function isAscii(text: string): boolean {
  if (text.length > SHORT) return !BEYOND_ASCII.test(text)
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}
