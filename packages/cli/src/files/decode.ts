import { isAscii, isUtf8 } from 'node:buffer'
import type { RecordRules } from './record.ts'

/**
 * Marker for bytes that cannot be decoded, which lets a reader reject the affected record. It is a lone surrogate
 * because valid text never contains one, whereas U+FFFD can occur in valid text.
 */
const UNDECODABLE = '\udc80'
/**
 * Matches signs that text was wrongly decoded as Windows-1252. The signs are bytes that this encoding does not assign,
 * and the garbled forms of common UTF-8 sequences.
 */
const NOT_WINDOWS = /[\x81\x8d\x8f\x90\x9d]|Ã[\xa0-\xbf]|â€/g

type Encoding = 'ascii' | 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252'

/**
 * Decodes a file's bytes to text. The encoding is detected once, and applies to the whole file.
 *
 * UTF-16 is recognized by its byte order mark or its first character. In any other file, the first non-ASCII character
 * decides between UTF-8 and Windows-1252, which spreadsheets on Windows use.
 */
export async function* decoded(
  pieces: AsyncIterable<Buffer>,
  onEncoding: RecordRules['onEncoding'],
): AsyncGenerator<string, void, undefined> {
  let encoding: Encoding | undefined
  const decode = (bytes: Buffer): string => {
    if (encoding === undefined || encoding === 'ascii') {
      encoding = encodingOf(bytes, encoding === undefined)
      if (encoding !== 'ascii') onEncoding?.(encoding === 'utf-16le' || encoding === 'utf-16be' ? 'utf-16' : encoding)
    }
    return textIn(encoding, bytes)
  }
  let rest: Buffer = Buffer.alloc(0)
  for await (const piece of pieces) {
    const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece])
    const end = encoding === undefined && bytes.length < 2 ? 0 : wholeCharacters(bytes, encoding ?? utf16Of(bytes))
    rest = bytes.subarray(end)
    if (end > 0) yield decode(bytes.subarray(0, end))
  }
  if (rest.length > 0) yield decode(rest)
}

function encodingOf(bytes: Buffer, isStart: boolean): Encoding {
  const utf16 = isStart ? utf16Of(bytes) : undefined
  if (utf16 !== undefined) return utf16
  if (isAscii(bytes)) return 'ascii'
  const first = bytes.findIndex((byte) => byte >= 0x80)
  return isUtf8(bytes.subarray(first, first + sequenceLength(bytes[first] as number))) ? 'utf-8' : 'windows-1252'
}

function utf16Of([first, second]: Buffer): Encoding | undefined {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || first === 0 ? 'utf-16be' : undefined
}

function sequenceLength(lead: number): number {
  if (lead >= 0xf0) return 4
  return lead >= 0xe0 ? 3 : 2
}

/**
 * Returns how many leading bytes form complete characters. The remaining bytes may start a character that continues in
 * the next chunk of the file.
 */
function wholeCharacters(bytes: Buffer, encoding: Encoding | undefined): number {
  if (encoding === 'utf-16le' || encoding === 'utf-16be') return bytes.length - (bytes.length % 2)
  const last = bytes.findLastIndex((byte) => byte < 0x80 || byte >= 0xc0)
  const lead = bytes[last] ?? 0
  const isCut = lead >= 0xc0 && last + sequenceLength(lead) > bytes.length
  if (!isCut) return bytes.length
  // The incomplete character starts at `last`, so `last` bytes are ready to decode. But hold back a single byte while
  // the encoding is still unknown, because detecting UTF-16 needs the first two bytes together.
  return encoding === undefined && last === 1 ? 0 : last
}

function textIn(encoding: Encoding, bytes: Buffer): string {
  switch (encoding) {
    case 'ascii':
      return bytes.toString('latin1')
    case 'utf-8':
      return isUtf8(bytes) ? bytes.toString('utf8') : bytes.toString('latin1').replaceAll(/[\x80-\xff]+/g, utf8Run)
    case 'windows-1252':
      // The `stream` option works around a bug: without it, some releases of Node 24 decode Windows-1252 as Latin-1.
      return new TextDecoder(encoding).decode(bytes, { stream: true }).replaceAll(NOT_WINDOWS, UNDECODABLE)
    default:
      if (bytes.length % 2 === 1) return UNDECODABLE
      return (encoding === 'utf-16be' ? Buffer.from(bytes).swap16() : bytes).toString('utf16le')
  }
}

function utf8Run(latin1: string): string {
  const bytes = Buffer.from(latin1, 'latin1')
  return isUtf8(bytes) ? bytes.toString('utf8') : UNDECODABLE
}
