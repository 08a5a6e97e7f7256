import { canonical, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import type { Element } from '../values/element.ts'
import { invalidDatum } from '../invalid.ts'
import { numberOfText, numberText } from './order.ts'
import type { SortedTree } from '../structures/sorted-tree.ts'
import { prefixedBytes, bytesOfLatin1, latin1, utf8Latin1, utf8OfLatin1 } from './latin1.ts'

// A "key text" is a collection key encoded as a string, which the trees use to compare and order keys. Each character
// holds one byte (latin1).
//
// In a snapshot, a key's bytes start with a letter that gives its type, and they sort in the same order as key texts.
// In memory, an ordinary string key omits that letter, because adding it would cost as much as the lookup. Keys of
// other types start with `MARK` and then the letter, so they sort before the strings. A string that is empty or starts
// with `MARK` is encoded in that way too.
const TEXT = 't'
const NUMBER = 'n'
const OTHER = 'c'
const MARK = '\0'
const TEXT_BYTE = 0x74
const MARK_BYTE = 0
const OTHER_HEAD = bytesOfLatin1(MARK + OTHER)
/** Sorts after every key text, since UTF-8 never uses this byte. */
const ABOVE = '\xff'

/**
 * Encodes a key as the string by which the trees compare it. Two keys get the same string if and only if they are equal
 * by value. Throws `ERR_INVALID_DATUM` for NaN and for values that cannot be encoded.
 */
export function keyText(key: CanonicalValue): string {
  if (typeof key === 'string') return isPlain(key) ? utf8Latin1(key) : MARK + TEXT + utf8Latin1(key)
  if (typeof key === 'number') return MARK + NUMBER + numberText(key)
  return latin1(Buffer.concat([OTHER_HEAD, canonical(key)])) // a flat string compares faster than a concatenated one
}

/** The inverse of `keyText`. Throws `ERR_INVALID_DATUM` or `ERR_PROTOCOL` for a malformed text. */
export function keyOfText(text: string): CanonicalValue {
  if (isPlain(text)) return utf8OfLatin1(text)
  switch (text.charAt(1)) {
    case TEXT:
      return utf8OfLatin1(text.slice(2))
    case NUMBER:
      return numberOfText(text.slice(2))
    case OTHER:
      return decodeCanonical(bytesOfLatin1(text.slice(2)))
    default:
      throw invalidDatum('malformed key', text)
  }
}

/** Converts a key from its in-memory string form to the bytes that represent it in a snapshot. */
export function bytesOfKeyText(text: string): Uint8Array {
  return isPlain(text) ? prefixedBytes(TEXT_BYTE, text) : bytesOfLatin1(text.slice(1))
}

/**
 * Writes the bytes that `bytesOfKeyText` would return into `target`, dropping any that do not fit. Returns the end
 * offset, which is beyond the end of `target` in that case.
 */
export function writeKeyText(text: string, target: Uint8Array, offset: number): number {
  const skipped = isPlain(text) ? 0 : MARK.length
  let at = offset
  if (skipped === 0) target[at++] = TEXT_BYTE
  for (let i = skipped; i < text.length; i++) target[at++] = text.charCodeAt(i)
  return at
}

/**
 * The inverse of `bytesOfKeyText`. If the bytes are not a valid key, the result still sorts at the same position among
 * the keys as the bytes do.
 */
export function keyTextOfBytes(bytes: Uint8Array): string {
  return keyTextAt(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length)
}

/** Like `keyTextOfBytes`, for a part of a buffer. */
export function keyTextAt(bytes: Buffer, start: number, end: number): string {
  const letter = start < end ? (bytes[start] as number) : MARK_BYTE
  if (letter > TEXT_BYTE) return ABOVE
  const isText = letter === TEXT_BYTE && start + 1 < end && bytes[start + 1] !== MARK_BYTE
  return isText ? bytes.toString('latin1', start + 1, end) : MARK + bytes.toString('latin1', start, end)
}

/**
 * Returns the encoded key that a read should look up. It uses the key as given if `keys` contains it. Otherwise it
 * first passes the key through the schema, as a write does. Returns undefined for a value that cannot be a key.
 */
export function findKeyText<K>({ dataOf, schema }: Element<K>, key: K, keys: { has(text: string): boolean }): string | undefined {
  const text = tryKeyText(key, dataOf)
  if (schema === undefined || (text !== undefined && keys.has(text))) return text
  const output = schema.parse(key)
  return output === undefined || output === key ? text : tryKeyText(output)
}

/**
 * Returns the value stored under a key. Tries the key as given first, which takes only one tree search, and then the
 * schema's output for that key.
 */
export function findValue<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): V | undefined {
  const text = tryKeyText(key, element.dataOf)
  const value = text === undefined ? undefined : tree.get(text)
  if (value !== undefined) return value
  const other = outputText(element, key)
  return other === undefined ? undefined : tree.get(other)
}

/**
 * Whether the tree contains a key. Tries the key as given first, which takes only one tree search, and then the
 * schema's output for that key.
 */
export function hasKey<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): boolean {
  const text = tryKeyText(key, element.dataOf)
  if (text !== undefined && tree.has(text)) return true
  const other = outputText(element, key)
  return other !== undefined && tree.has(other)
}

/**
 * Passes a key through the schema, and returns the result encoded by `keyText`. Returns undefined if the schema rejects
 * the key or leaves it unchanged.
 */
function outputText<K>({ schema }: Element<K>, key: K): string | undefined {
  const output = schema?.parse(key)
  return output === undefined || output === key ? undefined : tryKeyText(output)
}

/** Like `keyText`, but returns undefined for a value that cannot be a key. */
export function tryKeyText<K>(key: K, dataOf?: (key: K) => CanonicalValue): string | undefined {
  try {
    return keyText(dataOf === undefined ? (key as CanonicalValue) : dataOf(key))
  } catch {
    return undefined
  }
}

/** Whether a string key is stored without the `MARK` prefix. True unless it is empty or itself starts with `MARK`. */
function isPlain(text: string): boolean {
  return text.charCodeAt(0) > MARK_BYTE // the empty string gives NaN, so the result is false
}
