import { decodeCanonical } from '@mosaik/core'
import { canonicalBounded, MAX_SHORT_TEXT, shortText } from '@mosaik/core/internal'
import type { CanonicalValue } from '@mosaik/core'
import type { Element } from '../values/element.ts'
import { invalidDatum } from '../invalid.ts'
import { numberOfText, numberText } from './order.ts'
import type { SortedTree } from '../structures/sorted-tree.ts'
import { prefixedBytes, bytesOfLatin1, latin1, utf8Latin1, utf8OfLatin1 } from './latin1.ts'

// A "key text" is a collection key encoded as a string, so that the trees can compare and order keys. Each character
// holds one byte (latin1).
//
// In a snapshot, every key starts with a letter that gives its type. In memory, a key has one of two forms:
// - Most string keys have no prefix, because adding one would cost as much as looking the key up.
// - All other keys start with a zero byte (`MARK`), followed by the type letter. These are the keys that are not
//   strings, the empty string, and strings that start with a zero byte. They sort before the keys without a prefix.
//
// Keys sort in the same order in memory and in a snapshot.
const TEXT = 't'
const NUMBER = 'n'
const OTHER = 'c'
const MARK = '\0'
const TEXT_BYTE = 0x74
const MARK_BYTE = 0
const OTHER_HEAD = bytesOfLatin1(MARK + OTHER)
/** A string that sorts after every encoded key (every result of `keyText`), since UTF-8 never uses the byte 0xff. */
const ABOVE = '\xff'

/**
 * Encodes a key as the string by which the trees compare it. Two keys get the same string if and only if they are equal
 * by value. Throws `ERR_INVALID_DATUM` for NaN and for values that cannot be encoded, and `ERR_TOO_LARGE`.
 */
export function keyText(key: CanonicalValue): string {
  if (typeof key === 'string') return isPlain(key) ? utf8Latin1(key) : MARK + TEXT + utf8Latin1(key)
  if (typeof key === 'number') return MARK + NUMBER + numberText(key)
  // Join the bytes rather than two strings: V8 compares a string that was built in one piece faster than one built with
  // `+`.
  return latin1(Buffer.concat([OTHER_HEAD, canonicalBounded(key)]))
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
 * Converts a key from its in-memory string form to the bytes that represent it in a snapshot, and writes them into
 * `target` at `offset`. Returns the offset after the key. If the key does not fit, the excess bytes are dropped, and
 * the returned offset is greater than `target.length`.
 */
export function writeKeyText(text: string, target: Uint8Array, offset: number): number {
  const skipped = isPlain(text) ? 0 : MARK.length
  let at = offset
  if (skipped === 0) target[at++] = TEXT_BYTE
  for (let i = skipped; i < text.length; i++) target[at++] = text.charCodeAt(i)
  return at
}

/**
 * Converts a key's bytes, as stored in a snapshot, to the string that represents the key in memory. This is the inverse
 * of `bytesOfKeyText`. Bytes that are not a valid key are accepted too: the resulting string sorts among the valid keys
 * where the bytes would.
 */
export function keyTextOfBytes(bytes: Uint8Array): string {
  const isShort = bytes[0] === TEXT_BYTE && (bytes[1] ?? MARK_BYTE) !== MARK_BYTE && bytes.length <= MAX_SHORT_TEXT
  const text = isShort ? shortText(bytes, 1, bytes.length) : undefined
  return text ?? keyTextAt(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length)
}

/** Returns the bytes that represent a key in a snapshot. Throws like `keyText`. */
export function encodeKey(key: unknown): Uint8Array {
  return bytesOfKeyText(keyText(key as CanonicalValue))
}

/** The inverse of `encodeKey`. Throws if the bytes are malformed. */
export function decodeKey(bytes: Uint8Array): CanonicalValue {
  if ([TEXT, NUMBER, OTHER].includes(String.fromCharCode(bytes[0] ?? 0))) return keyOfText(keyTextOfBytes(bytes))
  throw new RangeError('the key of a stored entry starts with an unknown type byte')
}

/** Like `keyTextOfBytes`, for a part of a buffer. */
export function keyTextAt(bytes: Buffer, start: number, end: number): string {
  const letter = start < end ? (bytes[start] as number) : MARK_BYTE
  if (letter > TEXT_BYTE) return ABOVE
  const isText = letter === TEXT_BYTE && start + 1 < end && bytes[start + 1] !== MARK_BYTE
  return isText ? bytes.toString('latin1', start + 1, end) : MARK + bytes.toString('latin1', start, end)
}

/**
 * Returns the encoded form under which to look up a caller's key in `keys`, the set of stored keys. Returns undefined
 * for a value that cannot be a key.
 *
 * A key may be stored in a different form than the caller gives, because a write stores the schema's output. For
 * example, a schema that trims strings stores `' a'` as `'a'`. So if `keys` lacks the key exactly as given, this
 * function encodes the schema's output instead.
 */
export function findKeyText<K>(
  { dataOfGiven, typing: { schema } }: Element<K>,
  key: K,
  keys: { has(text: string): boolean },
): string | undefined {
  const text = tryKeyText(key, dataOfGiven)
  if (schema === undefined || (text !== undefined && keys.has(text))) return text
  const output = schema.parse(key)
  return output === undefined || output === key ? text : tryKeyText(output)
}

/**
 * Returns the value stored under a key. The key is first looked up exactly as given, so that the usual case takes one
 * tree search and no schema call. If it is not found, the schema parses the key, which may convert it, and the result
 * is looked up.
 */
export function findValue<K, V>(element: Element<K>, key: K, tree: Pick<SortedTree<V>, 'get'>): V | undefined {
  const text = tryKeyText(key, element.dataOfGiven)
  const value = text === undefined ? undefined : tree.get(text)
  if (value !== undefined) return value
  const other = outputText(element, key)
  return other === undefined ? undefined : tree.get(other)
}

/**
 * Whether the tree contains a key. The key is first looked up as given, which takes only one tree search. If that
 * fails, the key is passed through the schema and looked up again.
 */
export function hasKey<K, V>(element: Element<K>, key: K, tree: Pick<SortedTree<V>, 'has'>): boolean {
  const text = tryKeyText(key, element.dataOfGiven)
  if (text !== undefined && tree.has(text)) return true
  const other = outputText(element, key)
  return other !== undefined && tree.has(other)
}

/**
 * Passes a key through the schema, and returns the result encoded by `keyText`. Returns undefined if the schema rejects
 * the key or leaves it unchanged.
 */
function outputText<K>({ typing: { schema } }: Element<K>, key: K): string | undefined {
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

/**
 * Whether a string key can be stored without a type prefix. False if it is empty or starts with a zero byte (`MARK`).
 */
function isPlain(text: string): boolean {
  return text.charCodeAt(0) > MARK_BYTE // for the empty string, `charCodeAt` returns NaN and the comparison is false
}
