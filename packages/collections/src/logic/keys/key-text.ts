import { canonical, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import type { Element } from '../values/element.ts'
import { invalidDatum } from '../invalid.ts'
import { numberOfText, numberText } from './order.ts'
import type { SortedTree } from '../structures/sorted-tree.ts'
import { prefixedBytes, bytesOfLatin1, latin1, utf8Latin1, utf8OfLatin1 } from './latin1.ts'

// A key text is the string by which the trees compare and order a key. Each character holds one byte (latin1). In a
// snapshot, a key's bytes start with a letter for its type, and sort like its key text. In memory, a string key omits
// the letter, because adding it would cost as much as the lookup. All other keys get `MARK` before the letter, which
// sorts them below the strings; so do strings that are empty or start with `MARK`.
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
 * Returns a key's text. Two keys have the same text exactly if they are equal by value. Throws `ERR_INVALID_DATUM` for
 * NaN and for values that cannot be encoded.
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

/** Returns the bytes that stand for this key in a snapshot item. */
export function bytesOfKeyText(text: string): Uint8Array {
  return isPlain(text) ? prefixedBytes(TEXT_BYTE, text) : bytesOfLatin1(text.slice(1))
}

/** Writes `bytesOfKeyText` to `target`, as far as it fits. Returns the offset of its end. */
export function writeKeyText(text: string, target: Uint8Array, offset: number): number {
  const skipped = isPlain(text) ? 0 : MARK.length
  let at = offset
  if (skipped === 0) target[at++] = TEXT_BYTE
  for (let i = skipped; i < text.length; i++) target[at++] = text.charCodeAt(i)
  return at
}

/**
 * The inverse of `bytesOfKeyText`. For bytes that are not a key, returns a text that sorts among the keys as those
 * bytes do.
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
 * Returns the text under which a read looks up a key: that of the key itself if `keys` has it, otherwise that of the
 * schema's output, as in writes. Undefined for a value that cannot be a key.
 */
export function findKeyText<K>({ dataOf, schema }: Element<K>, key: K, keys: { has(text: string): boolean }): string | undefined {
  const text = tryKeyText(key, dataOf)
  if (schema === undefined || (text !== undefined && keys.has(text))) return text
  const output = schema.parse(key)
  return output === undefined || output === key ? text : tryKeyText(output)
}

/**
 * Looks up a key as `findKeyText` does, and returns its value. A key that is stored unchanged takes only one search.
 */
export function findValue<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): V | undefined {
  const text = tryKeyText(key, element.dataOf)
  const value = text === undefined ? undefined : tree.get(text)
  if (value !== undefined) return value
  const other = outputText(element, key)
  return other === undefined ? undefined : tree.get(other)
}

/**
 * Whether the tree has a key, looked up as `findKeyText` does. A key that is stored unchanged takes only one search.
 */
export function hasKey<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): boolean {
  const text = tryKeyText(key, element.dataOf)
  if (text !== undefined && tree.has(text)) return true
  const other = outputText(element, key)
  return other !== undefined && tree.has(other)
}

/**
 * Returns the key text of the schema's output for a key. Undefined if the schema rejects the key or leaves it
 * unchanged.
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

/** Whether a string needs no `MARK`: it is not empty and does not start with one. */
function isPlain(text: string): boolean {
  return text.charCodeAt(0) > MARK_BYTE // NaN, and so false, for the empty string
}
