import { inflateRawSync } from 'node:zlib'

/** One of the compressed files that a gzip file has in a row. */
export interface GzipMember {
  /** As it is in the file. */
  readonly bytes: Buffer
  readonly content: Buffer
}

const MAGIC = 0x8b1f
const HEADER_BYTES = 10
const TRAILER_BYTES = 8
/** Of the content of one member. */
const MAX_BYTES = 2 ** 30
const [HEADER_CHECKSUM, EXTRA, NAME, COMMENT] = [2, 4, 8, 16] as const

/**
 * The members of a gzip file (RFC 1952 section 2.2). Packages of Alpine consist of several, each of which has a checksum or a signature of its own. Throws an
 * `Error` for anything else.
 */
export function readGzipMembers(file: Uint8Array): readonly GzipMember[] {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  const members: GzipMember[] = []
  for (let start = 0; start < bytes.length;) {
    const content = contentStart(bytes, start)
    const { buffer, engine } = inflateRawSync(bytes.subarray(content), { info: true, maxOutputLength: MAX_BYTES }) as unknown as {
      readonly buffer: Buffer
      readonly engine: { readonly bytesWritten: number }
    }
    const end = content + engine.bytesWritten + TRAILER_BYTES
    if (end > bytes.length) throw new Error('it ends inside a compressed part')
    members.push({ bytes: bytes.subarray(start, end), content: buffer })
    start = end
  }
  return members
}

function contentStart(bytes: Buffer, start: number): number {
  if (start + HEADER_BYTES > bytes.length || bytes.readUInt16LE(start) !== MAGIC) throw new Error('it is not compressed with gzip')
  const flags = bytes[start + 3] ?? 0
  let at = start + HEADER_BYTES
  if ((flags & EXTRA) !== 0) at += 2 + bytes.readUInt16LE(at)
  for (const flag of [NAME, COMMENT]) if ((flags & flag) !== 0) at = bytes.indexOf(0, at) + 1
  return (flags & HEADER_CHECKSUM) === 0 ? at : at + 2
}
