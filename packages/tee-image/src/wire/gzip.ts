import { inflateRawSync } from 'node:zlib'

/** One of the concatenated compressed streams in a gzip file. */
export interface GzipMember {
  /** The member's compressed bytes, as they are in the file. */
  readonly bytes: Buffer
  readonly content: Buffer
}

const MAGIC = 0x8b1f
const HEADER_BYTES = 10
const TRAILER_BYTES = 8
/** Maximum decompressed size of one member. */
const MAX_BYTES = 2 ** 30
const [HEADER_CHECKSUM, EXTRA, NAME, COMMENT] = [2, 4, 8, 16] as const

/**
 * Splits a gzip file into its members (RFC 1952 section 2.2). An Alpine package consists of several members, each with
 * its own checksum or signature. Throws an `Error` for an invalid file.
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
    if (end > bytes.length) throw new Error('the gzip file ends in the middle of a compressed stream')
    members.push({ bytes: bytes.subarray(start, end), content: buffer })
    start = end
  }
  return members
}

function contentStart(bytes: Buffer, start: number): number {
  if (start + HEADER_BYTES > bytes.length || bytes.readUInt16LE(start) !== MAGIC) throw new Error('the file is not compressed with gzip')
  const flags = bytes[start + 3] ?? 0
  let at = start + HEADER_BYTES
  if ((flags & EXTRA) !== 0) at += 2 + bytes.readUInt16LE(at)
  for (const flag of [NAME, COMMENT]) if ((flags & flag) !== 0) at = bytes.indexOf(0, at) + 1
  return (flags & HEADER_CHECKSUM) === 0 ? at : at + 2
}
