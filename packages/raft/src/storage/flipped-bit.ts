import { crc32 } from 'node:zlib'
import { END_BYTE, FRAME_HEAD, readHead } from './frame-head.ts'
import { RECORD_HEAD, readRecord } from './record.ts'

/**
 * Records up to this size are looked at: what a crash has left of a longer one would be taken for a flipped bit too often. At this size it is one
 * crash in 8 000 that stops in the midst of the record.
 */
const MAX_BYTES = 64 * 1024

/** True when the unreadable frame of format 1 at `at` is whole but for a single bit. */
export function flippedBit(bytes: Buffer, at: number, expected: number): boolean {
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
  for (let record = readRecord(bytes, next, end - 1); record !== undefined; record = readRecord(bytes, next, end - 1)) {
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
    const record = readRecord(bytes, next, end - 1)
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
