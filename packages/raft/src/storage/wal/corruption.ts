import { crc32 } from 'node:zlib'
import { END_BYTE, FRAME_HEAD, type FrameHead, SEGMENT_HEADER_BYTES, MAGIC, readHead, readItems, type SegmentBytes } from './frame.ts'
import { parseRecord, RECORD_HEAD } from './record.ts'
import { sectorEnd, stripMarks, SECTOR_MARK, sectorOf } from './sectors.ts'

/** What a disk writes as one. */
const SECTOR_BYTES = 512

/**
 * What made a frame unreadable. `torn`: a crash before all of it had reached the disk, so nobody was told that it is durable.
 * Otherwise it had been whole, and went wrong later.
 */
export interface Diagnosis {
  readonly torn: boolean
  readonly detail: string
}

const torn = (detail: string): Diagnosis => ({ torn: true, detail })
const corrupt = (detail: string): Diagnosis => ({ torn: false, detail })

/** True when everything from `at` on is zero: room that was taken ahead. */
export function isBlank({ bytes, marks }: Pick<SegmentBytes, 'bytes' | 'marks'>, at: number): boolean {
  return areZero(bytes, at, bytes.length) && (marks === undefined || areZero(marks, sectorOf(at), marks.length))
}

/** True when every sector that ends within the frame was written to its end. */
export function isMarked({ marks }: SegmentBytes, from: number, to: number): boolean {
  if (marks === undefined) return true
  for (let sector = sectorOf(from); sectorEnd(sector) <= to; sector++) if (marks[sector] !== SECTOR_MARK) return false
  return true
}

/**
 * Judges the unreadable frame at `at`. Room that was taken ahead is zero, and a part that never reached the disk has stayed so up to the end of
 * its sector, of the frame or of the file. All of these end with a byte that is not zero once it is written.
 */
export function diagnoseFrame(segment: SegmentBytes, at: number, expected: number): Diagnosis {
  const { bytes, marks, salt } = segment
  const head = readHead(bytes, at, salt)
  if (head !== undefined && head.sequence !== expected) return corrupt(`frame ${head.sequence} stands where ${expected} belongs`)
  const later = laterFrame(segment, head === undefined ? at + 1 : head.end, expected)
  if (later !== undefined) return corrupt(`the frame is unreadable, and a later one follows at ${later}`)
  if (marks === undefined) return diagnoseFirstFormat(bytes, at, head, expected)
  if (head === undefined) return diagnoseHead(bytes, marks, at, FRAME_HEAD)
  if (head.end > bytes.length) return torn('the file ends within a frame')
  if (bytes[head.end - 1] === 0) return torn('the end of the frame is missing')
  for (let sector = sectorOf(at); sectorEnd(sector) <= head.end; sector++)
    if (marks[sector] === 0) return torn('a part of the frame is missing')
  return corrupt('the frame does not match its checksums')
}

/** Judges a segment whose header is unreadable, as it was read. Its format is not known, so both are looked at. */
export function diagnoseSegment(raw: Buffer, expected: number): Diagnosis {
  const gathered = stripMarks(raw)
  for (const layout of [{ bytes: raw, marks: undefined }, gathered]) {
    const later = laterFrame({ ...layout, salt: undefined }, 0, expected)
    if (later !== undefined) return corrupt(`the beginning is unreadable, and a later frame follows at ${later}`)
  }
  return diagnoseHead(gathered.bytes, gathered.marks, 0, SEGMENT_HEADER_BYTES)
}

/** What is unreadable is a head. More than the head follows it, so the head is whole when anything does, or when its sector is. */
function diagnoseHead(bytes: Buffer, marks: Uint8Array, at: number, length: number): Diagnosis {
  const cut = torn('the file ends within a head')
  const end = at + length
  if (end > bytes.length) return cut
  const last = sectorOf(end - 1)
  if (sectorOf(at) !== last && marks[sectorOf(at)] === 0) return cut
  const isCut = (marks[last] ?? 0) === 0 && areZero(bytes, end, Math.min(sectorEnd(last), bytes.length))
  return isCut ? cut : corrupt('the head of a frame does not match its checksum')
}

/**
 * Format 1 has no marks, so a sector of zeros may be one that never reached the disk or one of an entry. A frame that needs a single bit to be
 * right was whole. Damage of more bits in a frame with such a sector cannot be told from a crash.
 */
function diagnoseFirstFormat(bytes: Buffer, at: number, head: FrameHead | undefined, expected: number): Diagnosis {
  if (hasFlippedBit(bytes, at, expected)) return corrupt('one bit of the frame has changed')
  const end = head?.end ?? at + FRAME_HEAD
  if (head === undefined && areZero(bytes, end, bytes.length)) return torn('the file ends within the head of a frame')
  if (end > bytes.length) return torn('the file ends within a frame')
  if (head !== undefined && bytes[end - 1] === 0) return torn('the end of the frame is missing')
  if (hasLostSector(bytes, at, end)) return torn('a part of the frame is missing')
  return corrupt(head === undefined ? 'no frame can be read' : 'the frame does not match its checksums')
}

/** Where a frame with a later number begins. The salt makes its head a proof; without one the frame must be whole. */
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
 * Records up to this size are looked at: what a crash has left of a longer one would be taken for a flipped bit too often. At this size it is one
 * crash in 8 000 that stops in the midst of the record.
 */
const MAX_BYTES = 64 * 1024

/** True when the unreadable frame of format 1 at `at` is whole but for a single bit. */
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
  for (let record = parseRecord(bytes, next, end - 1); record !== undefined; record = parseRecord(bytes, next, end - 1)) {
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

/** How the checksum of a record of this length differs from the one in its head; undefined when there is no room for it. */
function changeOf(bytes: Buffer, at: number, length: number, end: number): number | undefined {
  const body = at + RECORD_HEAD
  if (length > MAX_BYTES || body + length > end - 1) return undefined
  return (crc32(bytes.subarray(body - 1, body + length)) ^ bytes.readUInt32BE(at + 4)) >>> 0
}

function isOfOneBit(change: number, length: number): boolean {
  if (isBit(change)) return true // in the checksum itself
  // What a change of the last byte does to a CRC-32.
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
    const record = parseRecord(bytes, next, end - 1)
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
