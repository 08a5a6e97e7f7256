import { parseTimestamp } from '../wire/timestamps.ts'

/** A DER value, represented by its position in the source bytes. Its children are parsed on demand. */
export interface DerValue {
  /** The identifier byte, with class, form and tag number. For example, 0x30 is a sequence. */
  readonly tag: number
  readonly source: Buffer
  readonly start: number
  readonly contentStart: number
  readonly end: number
}

export const INTEGER = 0x02
export const SEQUENCE = 0x30
const UTC_TIME = 0x17
const GENERALIZED_TIME = 0x18
const CONSTRUCTED = 0x20
/**
 * If all these bits of a DER identifier byte are set, the tag number continues in the next byte. Certificates and
 * revocation lists never use such tags.
 */
const LONG_TAG = 0x1f

/** Parses a DER value. Throws an `Error` unless the bytes are exactly one value. */
export function readDer(bytes: Uint8Array): DerValue {
  const node = nodeAt(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length)
  if (node.end !== bytes.length) throw new Error(`${bytes.length - node.end} unexpected bytes follow the DER value`)
  return node
}

/** Returns the first child of a sequence, a set or an explicit tag. Throws an `Error` for any other value. */
export function firstChildOf(node: DerValue | undefined): DerValue {
  const { source, contentStart, end } = constructed(node)
  return nodeAt(source, contentStart, end)
}

/** Returns all children of a sequence, a set or an explicit tag. Throws an `Error` for any other value. */
export function childrenOf(parent: DerValue | undefined): readonly DerValue[] {
  const node = constructed(parent)
  const children: DerValue[] = []
  for (let at = node.contentStart; at < node.end;) {
    const child = nodeAt(node.source, at, node.end)
    children.push(child)
    at = child.end
  }
  return children
}

/** Returns the whole encoding of a value: tag, length and content. */
export function bytesOf(node: DerValue | undefined): Uint8Array {
  if (node === undefined) throw new Error('a required DER value is missing')
  return node.source.subarray(node.start, node.end)
}

/** Returns the content of a value, without its tag and length. */
export function derContentOf(node: DerValue | undefined): Uint8Array {
  if (node === undefined) throw new Error('a required DER value is missing')
  return node.source.subarray(node.contentStart, node.end)
}

/** Returns an object identifier in dotted decimal notation. */
export function oidOf(node: DerValue | undefined): string {
  const numbers: number[] = []
  let number = 0
  for (const byte of derContentOf(node)) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    numbers.push(number)
    number = 0
  }
  const [first = 0, ...others] = numbers
  const root = Math.min(Math.floor(first / 40), 2)
  return [root, first - 40 * root, ...others].join('.')
}

/** Returns a non-negative integer of at most 4 bytes. */
export function integerOf(node: DerValue | undefined): number {
  const content = derContentOf(node)
  const value = content.reduce((sum, byte) => sum * 256 + byte, 0)
  if (node?.tag !== INTEGER || content.length === 0 || content.length > 5 || value >= 2 ** 32)
    throw new Error('expected a DER integer of at most 32 bits')
  return value
}

/** Returns an integer of any size as hex, without leading zero bytes. */
export function serialOf(node: DerValue | undefined): string {
  if (node?.tag !== INTEGER) throw new Error('expected a DER integer')
  let start = node.contentStart
  while (start < node.end && node.source[start] === 0) start++
  return node.source.toString('hex', start, node.end)
}

/**
 * Parses a UTCTime or GeneralizedTime with a precision of seconds, as used in certificates. Returns ms since the epoch.
 */
export function derTimeOf(node: DerValue | undefined): number {
  const text = node?.source.toString('latin1', node.contentStart, node.end) ?? ''
  const century = node?.tag === UTC_TIME ? (text < '50' ? '20' : '19') : node?.tag === GENERALIZED_TIME ? '' : 'none'
  const all = century + text
  const time = parseTimestamp(
    `${all.slice(0, 4)}-${all.slice(4, 6)}-${all.slice(6, 8)}T${all.slice(8, 10)}:${all.slice(10, 12)}:${all.slice(12)}`,
  )
  if (time === undefined) throw new Error('expected a DER timestamp')
  return time
}

function constructed(node: DerValue | undefined): DerValue {
  if (node === undefined || (node.tag & CONSTRUCTED) === 0) throw new Error('expected a DER sequence')
  return node
}

/** Parses the value at `start`. `limit` is the offset at which the enclosing value ends. */
function nodeAt(source: Buffer, start: number, limit: number): DerValue {
  const [tag = 0, first = 0] = [source[start], source[start + 1]]
  if ((tag & LONG_TAG) === LONG_TAG) throw new Error(`unsupported multi-byte DER tag 0x${tag.toString(16)}`)
  const sizeBytes = first < 0x80 ? 0 : first - 0x80
  const contentStart = start + 2 + sizeBytes
  let length = first
  if (first >= 0x80) {
    length = 0
    for (let at = start + 2; at < contentStart; at++) length = length * 256 + (source[at] ?? 0)
    if (sizeBytes > 4 || length < 0x80 || length < 256 ** (sizeBytes - 1))
      throw new Error('a DER length is not encoded in its shortest form')
  }
  const end = contentStart + length
  if (end > limit) throw new Error(`a DER value extends ${end - limit} bytes beyond its enclosing value or the end of the input`)
  return { tag, source, start, contentStart, end }
}
