import { crc32 } from 'node:zlib'
import { laterVersion } from '../errors.ts'
import type { LogEntry } from '../types.ts'
import {
  decodeControl,
  encodeControl,
  entrySize,
  type ControlRecord,
  putEntry,
  type RawRecord,
  parseRecord,
  TAG,
  type UnknownRecord,
} from './record.ts'
import { stripMarks, fileOffset, insertMarks } from './sectors.ts'

/**
 * A frame is what one turn of the disk makes durable, whole or not at all: head · records · end byte.
 *
 *     magic: 4 bytes · length of the records: u32 · sequence: u64 · crc32 of these, begun with the segment's salt: u32
 *
 * One frame is under way at a time, so the head of a frame proves that all before it were durable once: whoever finds one
 * behind unreadable bytes has found corruption, not a crash.
 */
export const FRAME_HEAD = 20
export const MAGIC: Buffer = Buffer.from([0xb7, 0x4d, 0x53, 0x4b])
/** Not zero, and no single flipped bit makes it zero: a zero here means that the end never reached the disk. */
export const END_BYTE = 0xa5

export interface FrameHead {
  readonly sequence: number
  /** Where the frame ends. */
  readonly end: number
}

function putHead(frame: Buffer, sequence: number, length: number, salt: number): void {
  MAGIC.copy(frame, 0)
  frame.writeUInt32BE(length, 4)
  frame.writeUInt32BE(Math.floor(sequence / 2 ** 32), 8)
  frame.writeUInt32BE(sequence >>> 0, 12)
  frame.writeUInt32BE(crc32(frame.subarray(0, 16), salt), 16)
}

/** The head of a frame at `at`; undefined when there is none. Without `salt` its checksum is not looked at. */
export function readHead(bytes: Buffer, at: number, salt?: number): FrameHead | undefined {
  if (at + FRAME_HEAD > bytes.length || bytes.compare(MAGIC, 0, MAGIC.length, at, at + MAGIC.length) !== 0) return undefined
  if (salt !== undefined && crc32(bytes.subarray(at, at + 16), salt) !== bytes.readUInt32BE(at + 16)) return undefined
  const sequence = bytes.readUInt32BE(at + 8) * 2 ** 32 + bytes.readUInt32BE(at + 12)
  return { sequence, end: at + FRAME_HEAD + bytes.readUInt32BE(at + 4) + 1 }
}

/** Of the segments that this version writes. Format 1 has no header, and no marks at the ends of sectors. */
const FORMAT = 2
export const SEGMENT_FORMAT: number = FORMAT
/** magic: 4 bytes · format: u32 · salt of the frames: u32 · crc32 of these: u32. The same in all later formats. */
export const SEGMENT_HEADER_BYTES = 16
const HEADER_MAGIC = Buffer.from('MSKL')

/** A segment as it was read. Offsets count bytes of the log, without marks. */
export interface SegmentBytes {
  readonly format: number
  readonly bytes: Buffer
  /** The last byte of each sector; undefined in format 1. */
  readonly marks: Uint8Array | undefined
  /** Where the first frame begins. */
  readonly begin: number
  /** Goes into the checksums of the heads of frames, so that an entry that holds a copy of another log is not taken for this one. */
  readonly salt: number
}

function putHeader(into: Buffer, at: number, salt: number): void {
  HEADER_MAGIC.copy(into, at)
  into.writeUInt32BE(FORMAT, at + 4)
  into.writeUInt32BE(salt, at + 8)
  into.writeUInt32BE(crc32(into.subarray(at, at + 12)), at + 12)
}

/** The content of a segment; undefined when its beginning is unreadable. Throws for a later format. */
export function openSegment(path: string, raw: Buffer): SegmentBytes | undefined {
  if (raw.length >= MAGIC.length && raw.compare(MAGIC, 0, MAGIC.length, 0, MAGIC.length) === 0) {
    return { format: 1, bytes: raw, marks: undefined, begin: 0, salt: 0 }
  }
  if (raw.length < SEGMENT_HEADER_BYTES || raw.compare(HEADER_MAGIC, 0, HEADER_MAGIC.length, 0, HEADER_MAGIC.length) !== 0) return undefined
  if (crc32(raw.subarray(0, 12)) !== raw.readUInt32BE(12)) return undefined
  const format = raw.readUInt32BE(4)
  if (format !== FORMAT) throw laterVersion(path, `its format is ${format}, and this version reads formats 1 and ${FORMAT}`)
  return { format, ...stripMarks(raw), begin: SEGMENT_HEADER_BYTES, salt: raw.readUInt32BE(8) }
}

/** What belongs together: marks take effect before entries. */
export interface FramePart {
  readonly controls: readonly ControlRecord[]
  readonly entries: readonly LogEntry[]
}

/** Where a frame goes. */
export interface FramePosition {
  /** Where the log's bytes of the segment end; at 0 the segment's header comes first. */
  readonly end: number
  /** Of the segment; a frame at 0 determines it. */
  readonly salt: number
}

export interface EncodedFrame {
  /** As they go into the file. */
  readonly block: Buffer
  readonly salt: number
  /** Where the frame ends, in the log's bytes. */
  readonly end: number
}

/** Hears where an entry's record begins, in the log's bytes of the segment. */
export type EntryOffsetListener = (at: number) => void

/** A frame in bytes, in memory from `allocate`. */
export function encodeWalFrame(
  sequence: number,
  parts: readonly FramePart[],
  position: FramePosition,
  onEntry: EntryOffsetListener,
  allocate: (size: number) => Buffer = Buffer.allocUnsafe,
): EncodedFrame {
  const controls = parts.map((part) => part.controls.map(encodeControl))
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

/** An entry's record, still encoded, a mark, or what a later version has written. */
export type FrameItem = { readonly control: ControlRecord } | { readonly entry: RawRecord } | UnknownRecord

/** What the frame between `at` and `head.end` holds; undefined when any of it is unreadable. */
export function readItems(bytes: Buffer, at: number, { end }: FrameHead): FrameItem[] | undefined {
  if (end > bytes.length || bytes[end - 1] !== END_BYTE) return undefined
  const items: FrameItem[] = []
  let next = at + FRAME_HEAD
  while (next < end - 1) {
    const record = parseRecord(bytes, next, end - 1)
    if (record === undefined) return undefined
    next = record.at + record.body.length
    if (record.tag === TAG.entry) {
      items.push({ entry: record })
      continue
    }
    const control = decodeControl(record)
    items.push('unknown' in control ? control : { control })
  }
  return items
}
