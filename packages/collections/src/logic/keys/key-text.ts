import { canonical, decodeCanonical } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import type { Element } from '../values/element.ts'
import { invalidDatum } from '../invalid.ts'
import { numberOfText, numberText } from './order.ts'
import type { SortedTree } from '../structures/sorted-tree.ts'
import { prefixedBytes, bytesOfLatin1, latin1, utf8Latin1, utf8OfLatin1 } from './latin1.ts'

// The text of a key: what trees are ordered by and compare. Each character is one byte (latin1). Its bytes in a snapshot begin with a
// letter that says what it is, and order as the texts do. A text is its own, since putting a letter in front of each would cost as much as
// finding it; so everything else has a mark in front of the letter, which is below all texts but those that begin like it.
const TEXT = 't'
const NUMBER = 'n'
const OTHER = 'c'
const MARK = '\0'
const TEXT_BYTE = 0x74
const MARK_BYTE = 0
const OTHER_HEAD = bytesOfLatin1(MARK + OTHER)
/** No byte of UTF-8 is as high. */
const ABOVE = '\xff'

/** Equal exactly for keys that are the same data. Throws `ERR_INVALID_DATUM` for NaN, and for what is no data. */
export function keyText(key: CanonicalValue): string {
  if (typeof key === 'string') return isPlain(key) ? utf8Latin1(key) : MARK + TEXT + utf8Latin1(key)
  if (typeof key === 'number') return MARK + NUMBER + numberText(key)
  return latin1(Buffer.concat([OTHER_HEAD, canonical(key)])) // texts that were put together are slow to compare
}

/** The key of a text that `keyText` has made. Throws for others: `ERR_INVALID_DATUM`, `ERR_PROTOCOL`. */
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
      throw invalidDatum('what was sent is no key', text)
  }
}

/** The key of an item. */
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

/** The text that orders as these bytes do among those of all keys; of the key of an item, its own. */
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

/** For reads. A key that is not in `keys` as given stands for the schema's output, as in writes. Undefined for what cannot be a key. */
export function findKeyText<K>({ dataOf, schema }: Element<K>, key: K, keys: { has(text: string): boolean }): string | undefined {
  const text = tryKeyText(key, dataOf)
  if (schema === undefined || (text !== undefined && keys.has(text))) return text
  const output = schema.parse(key)
  return output === undefined || output === key ? text : tryKeyText(output)
}

/** Returns the value at `findKeyText`. A key that is stored as given takes one search. */
export function findValue<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): V | undefined {
  const text = tryKeyText(key, element.dataOf)
  const value = text === undefined ? undefined : tree.get(text)
  if (value !== undefined) return value
  const other = outputText(element, key)
  return other === undefined ? undefined : tree.get(other)
}

/** Whether `tree` has `findKeyText`. A key that is stored as given takes one search. */
export function hasKey<K, V>(element: Element<K>, key: K, tree: SortedTree<V>): boolean {
  const text = tryKeyText(key, element.dataOf)
  if (text !== undefined && tree.has(text)) return true
  const other = outputText(element, key)
  return other !== undefined && tree.has(other)
}

/** The text of the schema's output for a key. Undefined unless that is another key. */
function outputText<K>({ schema }: Element<K>, key: K): string | undefined {
  const output = schema?.parse(key)
  return output === undefined || output === key ? undefined : tryKeyText(output)
}

/** Like `keyText`, but returns undefined for what cannot be a key. */
export function tryKeyText<K>(key: K, dataOf?: (key: K) => CanonicalValue): string | undefined {
  try {
    return keyText(dataOf === undefined ? (key as CanonicalValue) : dataOf(key))
  } catch {
    return undefined
  }
}

/** Of a text that stands for itself. */
function isPlain(text: string): boolean {
  return text.charCodeAt(0) > MARK_BYTE // not a number where there is none
}
