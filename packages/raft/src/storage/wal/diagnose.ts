import { crc32 } from 'node:zlib'
import { END_BYTE, FRAME_HEAD, type FrameHead, SEGMENT_HEADER_BYTES, MAGIC, readHead, readItems, type SegmentBytes } from './frame.ts'
import { parseStoredRecord, RECORD_HEAD } from './record.ts'
import { sectorEnd, stripMarks, SECTOR_MARK, sectorOf } from './sectors.ts'

/** Size of the unit that a disk writes atomically. */
const SECTOR_BYTES = 512

/**
 * The reason why a frame is unreadable. A torn frame is one whose write was interrupted by a crash, so it was never
 * acknowledged as durable. Any other unreadable frame was written completely and has been corrupted since.
 */
export interface Diagnosis {
  readonly torn: boolean
  readonly detail: string
}

const torn = (detail: string): Diagnosis => ({ torn: true, detail })
const corrupt = (detail: string): Diagnosis => ({ torn: false, detail })

/** Returns true if all bytes from `at` on are zero, as in preallocated space. */
export function isBlank({ bytes, marks }: Pick<SegmentBytes, 'bytes' | 'marks'>, at: number): boolean {
  return areZero(bytes, at, bytes.length) && (marks === undefined || areZero(marks, sectorOf(at), marks.length))
}

/**
 * Returns true if every disk sector that ends between `from` and `to` was written completely. Such a sector ends with
 * the marker byte `SECTOR_MARK`.
 */
export function isMarked({ marks }: SegmentBytes, from: number, to: number): boolean {
  if (marks === undefined) return true
  for (let sector = sectorOf(from); sectorEnd(sector) <= to; sector++) if (marks[sector] !== SECTOR_MARK) return false
  return true
}

/**
 * Decides whether the unreadable frame at `at` is torn (partly written before a crash) or corrupt. `expected` is the
 * sequence number that the frame should have.
 *
 * The frame is torn in two cases:
 * - The file ends inside it.
 * - The frame, or one of its disk sectors, ends with a zero. A completely written frame or sector always ends with a
 *   non-zero byte, so that zero must be left from when the space was preallocated.
 */
export function diagnoseFrame(segment: SegmentBytes, at: number, expected: number): Diagnosis {
  const { bytes, marks, salt } = segment
  const head = readHead(bytes, at, salt)
  if (head !== undefined && head.sequence !== expected) return corrupt(`expected frame ${expected}, found frame ${head.sequence}`)
  const later = laterFrame(segment, head === undefined ? at + 1 : head.end, expected)
  if (later !== undefined) return corrupt(`the frame is unreadable, and a later one follows at offset ${later}`)
  if (marks === undefined) return diagnoseFirstFormat(bytes, at, head, expected)
  if (head === undefined) return diagnoseHead(bytes, marks, at, FRAME_HEAD)
  if (head.end > bytes.length) return torn('the file ends within a frame')
  if (bytes[head.end - 1] === 0) return torn('the end of the frame is missing')
  for (let sector = sectorOf(at); sectorEnd(sector) <= head.end; sector++)
    if (marks[sector] === 0) return torn('a part of the frame is missing')
  return corrupt('the frame does not match its checksums')
}

/**
 * Decides whether a segment file with an unreadable header is torn (partly written before a crash) or corrupt. `raw` is
 * the file's content, and `expected` is the sequence number that its first frame should have. Without the header the
 * file's format is unknown, so formats 1 and 2 are both tried.
 */
export function diagnoseSegment(raw: Buffer, expected: number): Diagnosis {
  const gathered = stripMarks(raw)
  for (const layout of [{ bytes: raw, marks: undefined }, gathered]) {
    const later = laterFrame({ ...layout, salt: undefined }, 0, expected)
    if (later !== undefined) return corrupt(`the start of the file is unreadable, and a later frame follows at offset ${later}`)
  }
  return diagnoseHead(gathered.bytes, gathered.marks, 0, SEGMENT_HEADER_BYTES)
}

/**
 * Decides whether an unreadable segment header or frame header is torn (partly written before a crash) or corrupt.
 *
 * The header is corrupt if it was written completely. A write that a crash interrupts leaves the rest of its last disk
 * sector zero. So either of these signs shows that the header was written completely:
 * - The header's sectors each end in a non-zero marker byte. `marks` holds these bytes.
 * - A non-zero byte follows the header in the same sector. That byte belongs to the data that always comes after a
 *   header, so the write got past the header.
 */
function diagnoseHead(bytes: Buffer, marks: Uint8Array, at: number, length: number): Diagnosis {
  const cut = torn('the file ends within a header')
  const end = at + length
  if (end > bytes.length) return cut
  const last = sectorOf(end - 1)
  if (sectorOf(at) !== last && marks[sectorOf(at)] === 0) return cut
  const isCut = (marks[last] ?? 0) === 0 && areZero(bytes, end, Math.min(sectorEnd(last), bytes.length))
  return isCut ? cut : corrupt('the header of a frame does not match its checksum')
}

/**
 * Decides whether an unreadable frame in the old file format 1 is torn (partly written before a crash) or corrupt.
 *
 * Format 1 has no marker byte that shows whether a disk sector was written. An all-zero sector in the frame suggests a
 * torn write, but may also be real data. So the function first tests whether flipping one bit would make the frame
 * valid. If so, the frame is corrupt.
 *
 * One case cannot be told apart: a frame with an all-zero sector and several corrupt bits looks the same as a torn
 * frame.
 */
function diagnoseFirstFormat(bytes: Buffer, at: number, head: FrameHead | undefined, expected: number): Diagnosis {
  if (hasFlippedBit(bytes, at, expected)) return corrupt('one bit of the frame has changed since it was written')
  const end = head?.end ?? at + FRAME_HEAD
  if (head === undefined && areZero(bytes, end, bytes.length)) return torn('the file ends within the header of a frame')
  if (end > bytes.length) return torn('the file ends within a frame')
  if (head !== undefined && bytes[end - 1] === 0) return torn('the end of the frame is missing')
  if (hasLostSector(bytes, at, end)) return torn('a part of the frame is missing')
  return corrupt(head === undefined ? 'no frame can be read at this position of the log' : 'the frame does not match its checksums')
}

/**
 * Searches from offset `from` for a frame whose sequence number is above `expected`. Returns the frame's offset, or
 * undefined if there is none.
 *
 * Other data may look like a frame, so each candidate is verified. If the segment's checksum seed (`salt`) is known, a
 * header with a valid checksum is proof enough. Otherwise the whole frame must be valid.
 */
function laterFrame(
  segment: Pick<SegmentBytes, 'bytes' | 'marks'> & { readonly salt: number | undefined },
  from: number,
  expected: number,
): number | undefined {
  const { bytes, marks, salt } = segment
  for (let at = bytes.indexOf(MAGIC, from); at !== -1; at = bytes.indexOf(MAGIC, at + 1)) {
    const head = readHead(bytes, at, salt)
    if (head === undefined || head.sequence <= expected) continue
    if ((marks !== undefined && salt !== undefined) || isWhole(bytes, at, head)) return at
  }
  return undefined
}

function isWhole(bytes: Buffer, at: number, head: FrameHead): boolean {
  return bytes[head.end - 1] === END_BYTE && readItems(bytes, at, head) !== undefined
}

function hasLostSector(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to;) {
    const end = Math.min(to, (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES)
    if (areZero(bytes, at, end)) return true
    at = end
  }
  return false
}

function areZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let i = from; i < to; i++) if (bytes[i] !== 0) return false
  return true
}

/**
 * Maximum size of a record that is tested for a single flipped bit.
 *
 * The test tells corruption from a crash in mid-write. If flipping one bit makes an unreadable record valid, the record
 * is reported as corrupt rather than as partly written.
 *
 * The size is limited because a partly written record can pass the test by chance, and is then falsely reported as
 * corrupt. That chance grows with the record's size. At this limit, it is 1 in 8 000.
 */
const MAX_BYTES = 64 * 1024

/**
 * Returns true if flipping a single bit would make the unreadable frame at offset `at` valid. `expected` is the
 * sequence number that the frame should have. Only for log files in format 1.
 */
function hasFlippedBit(bytes: Buffer, at: number, expected: number): boolean {
  if (at + FRAME_HEAD > bytes.length) return false
  const head = readHead(bytes, at, 0)
  if (head !== undefined) return head.end <= bytes.length && isOneOff(bytes, at + FRAME_HEAD, head.end)
  const copy = Buffer.from(bytes.subarray(at, at + FRAME_HEAD))
  for (let bit = 0; bit < copy.length * 8; bit++) {
    flip(copy, bit)
    const repaired = readHead(copy, 0, 0)
    flip(copy, bit)
    if (repaired?.sequence === expected && areWhole(bytes, at + FRAME_HEAD, at + repaired.end)) return true
  }
  return false
}

function isOneOff(bytes: Buffer, from: number, end: number): boolean {
  let next = from
  for (let record = parseStoredRecord(bytes, next, end - 1); record !== undefined; record = parseStoredRecord(bytes, next, end - 1)) {
    next = record.at + record.body.length
  }
  if (next === end - 1) return isBit((bytes[next] as number) ^ END_BYTE)
  if (next + RECORD_HEAD > end - 1) return false
  const length = bytes.readUInt32BE(next)
  const candidates = Array.from({ length: 32 }, (_, bit) => (length ^ (1 << bit)) >>> 0)
  if (candidates.some((each) => changeOf(bytes, next, each, end) === 0 && areWhole(bytes, next + RECORD_HEAD + each, end))) return true
  const change = changeOf(bytes, next, length, end)
  return change !== undefined && isOfOneBit(change, length + 1) && areWhole(bytes, next + RECORD_HEAD + length, end)
}

/**
 * Returns the bits in which a record's stored checksum differs from its computed one (their XOR). The record starts at
 * `at`, and its body is assumed to have `length` bytes. Returns undefined if such a record would be too long, or would
 * not fit in the frame, which ends at `end`.
 */
function changeOf(bytes: Buffer, at: number, length: number, end: number): number | undefined {
  const body = at + RECORD_HEAD
  if (length > MAX_BYTES || body + length > end - 1) return undefined
  return (crc32(bytes.subarray(body - 1, body + length)) ^ bytes.readUInt32BE(at + 4)) >>> 0
}

function isOfOneBit(change: number, length: number): boolean {
  if (isBit(change)) return true // The flipped bit is in the stored checksum itself.
  // This table predicts how a CRC-32 changes when its input changes. If the last input byte is XORed with `b`, the
  // CRC-32 is XORed with `changes[b]`.
  const changes = Array.from({ length: 256 }, (_, byte) => (crc32(Buffer.of(byte)) ^ crc32(Buffer.of(0))) >>> 0)
  const states = [1, 2, 4, 8, 16, 32, 64, 128].map((bit) => changes[bit] as number)
  for (let i = 0; i < length; i++) {
    for (const [bit, state] of states.entries()) {
      if (state === change) return true
      states[bit] = ((state >>> 8) ^ (changes[state & 0xff] as number)) >>> 0
    }
  }
  return false
}

function areWhole(bytes: Buffer, from: number, end: number): boolean {
  if (end > bytes.length || bytes[end - 1] !== END_BYTE) return false
  let next = from
  while (next < end - 1) {
    const record = parseStoredRecord(bytes, next, end - 1)
    if (record === undefined) return false
    next = record.at + record.body.length
  }
  return next === end - 1
}

function isBit(value: number): boolean {
  return value !== 0 && (value & (value - 1)) === 0
}

function flip(bytes: Buffer, bit: number): void {
  bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7))
}
