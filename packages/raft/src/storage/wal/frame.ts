import { crc32 } from 'node:zlib'
import { laterVersion } from '../errors.ts'
import type { LogEntry } from '../types.ts'
import {
  decodeControlRecord,
  encodeControlRecord,
  entrySize,
  type ControlRecord,
  putEntry,
  type RawRecord,
  parseStoredRecord,
  TAG,
  type UnknownRecord,
} from './record.ts'
import { stripMarks, fileOffset, insertMarks } from './sectors.ts'

/**
 * Size of a frame's head, in bytes. A frame is the unit that one disk sync makes durable, completely or not at all. It
 * consists of the head, records and an end byte. The head has these fields:
 * - magic: 4 bytes;
 * - length of the records: u32;
 * - sequence number: u64;
 * - CRC-32 of the fields above: u32. It is seeded with the salt in the segment file's header.
 *
 * Heads also help to tell corruption from a crash. A frame is written only after the previous one is durable, so a
 * valid head proves that all earlier frames were once complete on disk. Unreadable bytes before a valid head were
 * therefore corrupted later, and not left by a crash.
 */
export const FRAME_HEAD = 20
export const MAGIC: Buffer = Buffer.from([0xb7, 0x4d, 0x53, 0x4b])
/**
 * Last byte of every frame. If recovery finds a zero in its place, the end of the frame never reached the disk. The
 * value has several bits set, so that a single flipped bit cannot turn it into zero.
 */
export const END_BYTE = 0xa5

export interface FrameHead {
  readonly sequence: number
  /** Offset in the segment at which the frame ends. */
  readonly end: number
}

function putHead(frame: Buffer, sequence: number, length: number, salt: number): void {
  MAGIC.copy(frame, 0)
  frame.writeUInt32BE(length, 4)
  frame.writeUInt32BE(Math.floor(sequence / 2 ** 32), 8)
  frame.writeUInt32BE(sequence >>> 0, 12)
  frame.writeUInt32BE(crc32(frame.subarray(0, 16), salt), 16)
}

/**
 * Parses the frame header at `at`, or returns undefined if there is no valid one. `salt` is the seed of the header's
 * checksum; if it is omitted, the checksum is not verified.
 */
export function readHead(bytes: Buffer, at: number, salt?: number): FrameHead | undefined {
  if (at + FRAME_HEAD > bytes.length || bytes.compare(MAGIC, 0, MAGIC.length, at, at + MAGIC.length) !== 0) return undefined
  if (salt !== undefined && crc32(bytes.subarray(at, at + 16), salt) !== bytes.readUInt32BE(at + 16)) return undefined
  const sequence = bytes.readUInt32BE(at + 8) * 2 ** 32 + bytes.readUInt32BE(at + 12)
  return { sequence, end: at + FRAME_HEAD + bytes.readUInt32BE(at + 4) + 1 }
}

/**
 * Format version of the segment files that this release writes. The older format 1 has no file header, and no marker
 * byte at the end of each sector.
 */
const FORMAT = 2
export const SEGMENT_FORMAT: number = FORMAT
/**
 * Size of a segment file's header. Future formats must keep its layout: magic (4 bytes), format (u32), seed for the
 * frames' checksums (u32), and the CRC-32 of these fields (u32).
 */
export const SEGMENT_HEADER_BYTES = 16
const HEADER_MAGIC = Buffer.from('MSKL')

/**
 * The content of a segment file, without the marker byte that ends each disk sector. Offsets into this content are
 * called logical offsets.
 */
export interface SegmentBytes {
  readonly format: number
  readonly bytes: Buffer
  /**
   * The marker bytes that were removed from `bytes`, one from the end of each disk sector. A marker shows whether its
   * sector was written completely. Undefined for a file in format 1, which has no markers.
   */
  readonly marks: Uint8Array | undefined
  /** Offset of the first frame. */
  readonly begin: number
  /**
   * Seed for the checksums of this segment's frame headers. An entry's payload may happen to contain frames of another
   * log. The seed keeps recovery from mistaking those for frames of this log.
   */
  readonly salt: number
}

function putHeader(into: Buffer, at: number, salt: number): void {
  HEADER_MAGIC.copy(into, at)
  into.writeUInt32BE(FORMAT, at + 4)
  into.writeUInt32BE(salt, at + 8)
  into.writeUInt32BE(crc32(into.subarray(at, at + 12)), at + 12)
}

/**
 * Parses a segment file's header, and removes the marker byte at the end of each sector. Returns undefined if the
 * header is unreadable. Throws if the file has a newer format than this version can read.
 */
export function openSegment(path: string, raw: Buffer): SegmentBytes | undefined {
  if (raw.length >= MAGIC.length && raw.compare(MAGIC, 0, MAGIC.length, 0, MAGIC.length) === 0) {
    return { format: 1, bytes: raw, marks: undefined, begin: 0, salt: 0 }
  }
  if (raw.length < SEGMENT_HEADER_BYTES || raw.compare(HEADER_MAGIC, 0, HEADER_MAGIC.length, 0, HEADER_MAGIC.length) !== 0) return undefined
  if (crc32(raw.subarray(0, 12)) !== raw.readUInt32BE(12)) return undefined
  const format = raw.readUInt32BE(4)
  if (format !== FORMAT) throw laterVersion(path, `the log segment's format is ${format}, and this version reads formats 1 and ${FORMAT}`)
  return { format, ...stripMarks(raw), begin: SEGMENT_HEADER_BYTES, salt: raw.readUInt32BE(8) }
}

/**
 * The records of one write: log entries, and control records such as a truncation or a new hard state. The control
 * records take effect before the entries.
 */
export interface FramePart {
  readonly controls: readonly ControlRecord[]
  readonly entries: readonly LogEntry[]
}

/** The place in a segment at which a frame is appended. */
export interface FramePosition {
  /**
   * Offset at which the data in the segment file currently ends. The marker byte that ends each disk sector is not
   * counted. 0 means that the segment is empty, so its header must be written before the frame.
   */
  readonly end: number
  /**
   * Seed for the checksums of all frame headers in this segment. The seed is computed from the content of the segment's
   * first frame, so this field is ignored when that first frame is appended.
   */
  readonly salt: number
}

export interface EncodedFrame {
  /** The bytes to write to the file, including the marker byte that ends each disk sector. */
  readonly block: Buffer
  readonly salt: number
  /**
   * Offset in the segment at which the frame ends. The offset does not count the marker byte that ends each disk
   * sector.
   */
  readonly end: number
}

/**
 * A callback that is told, for each log entry, the offset of its record in the segment file. Every disk sector of that
 * file ends in a marker byte, and the offset does not count those bytes.
 */
export type EntryOffsetListener = (at: number) => void

/** Encodes a frame into a buffer obtained from `allocate`. */
export function encodeWalFrame(
  sequence: number,
  parts: readonly FramePart[],
  position: FramePosition,
  onEntry: EntryOffsetListener,
  allocate: (size: number) => Buffer = Buffer.allocUnsafe,
): EncodedFrame {
  const controls = parts.map((part) => part.controls.map(encodeControlRecord))
  const begin = position.end === 0 ? SEGMENT_HEADER_BYTES : position.end
  let size = FRAME_HEAD + 1
  for (const control of controls.flat()) size += control.length
  for (const { entries } of parts) for (const entry of entries) size += entrySize(entry)
  const end = begin + size
  const block = allocate(fileOffset(end) - fileOffset(position.end))
  const frame = block.subarray(block.length - size)
  let at = FRAME_HEAD
  for (const [i, part] of parts.entries()) {
    for (const control of controls[i] as Buffer[]) at += control.copy(frame, at)
    for (const entry of part.entries) {
      onEntry(begin + at)
      at = putEntry(frame, at, entry)
    }
  }
  frame[at] = END_BYTE
  const salt = position.end === 0 ? crc32(frame.subarray(FRAME_HEAD)) : position.salt
  putHead(frame, sequence, at - FRAME_HEAD, salt)
  const shift = block.length - (end - position.end)
  if (position.end === 0) putHeader(block, shift, salt)
  insertMarks(block, shift, position.end)
  return { block, salt, end }
}

/**
 * One record of a frame. It is a control record (such as a new hard state), a log entry that is still encoded, or an
 * unknown record from a later version.
 */
export type FrameItem = { readonly control: ControlRecord } | { readonly entry: RawRecord } | UnknownRecord

/** Returns the records of the frame between `at` and `head.end`, or undefined if any of them is unreadable. */
export function readItems(bytes: Buffer, at: number, { end }: FrameHead): FrameItem[] | undefined {
  if (end > bytes.length || bytes[end - 1] !== END_BYTE) return undefined
  const items: FrameItem[] = []
  let next = at + FRAME_HEAD
  while (next < end - 1) {
    const record = parseStoredRecord(bytes, next, end - 1)
    if (record === undefined) return undefined
    next = record.at + record.body.length
    if (record.tag === TAG.entry) {
      items.push({ entry: record })
      continue
    }
    const control = decodeControlRecord(record)
    items.push('unknown' in control ? control : { control })
  }
  return items
}
