import type { Caller, CommandsData, EntryData, RunData } from '../logic/entry.ts'
import { PackedEntries } from '../packed-entries.ts'
import {
  COMMAND_HEADER_BYTES,
  COMMANDS,
  COUNT_AT,
  encodeEntryData,
  LOW_WATER_AT,
  NAME_AT,
  NUMBER_AT,
  PAYLOADS_AT,
  viewEntryData,
} from './entry-codec.ts'

/** Maximum size of an entry in a {@link RunData run}, bytes. A larger one must be checked against the size limits. */
const MAX_ENTRY_BYTES = 64 * 1024
/** In an entry with a single command, the number of bytes between the session name and the command. */
const TAIL_BYTES = PAYLOADS_AT + COMMAND_HEADER_BYTES
/** Size of the prefix of each entry in an append: term and length. */
export const ENTRY_HEADER_BYTES: number = 8 + 4
/**
 * Maximum size in bytes of an encoded batch that shares a buffer with other batches. A larger batch gets a buffer of
 * its own.
 */
const MAX_SHARED_BYTES = 4 * 1024
const MAX_SLAB_BYTES = 32 * 1024

/** Describes the prefix that precedes each entry in a frame. */
export interface ListLayout {
  /**
   * Size in bytes of the prefix that precedes each entry in a frame. The last four bytes of the prefix hold the entry's
   * length.
   */
  readonly prefixBytes: number
  /** Whether the prefix at offset `at` fits entry `n` of the run whose first prefix is at offset `first`. */
  readonly continues: (frame: DataView, first: number, at: number, n: number) => boolean
}

/**
 * Decodes the log entries that follow `first` in `frame`, for as long as they form a run with it. Returns the run, or
 * `first` itself if the next entry does not continue it.
 *
 * The caller has already decoded `first`, which ends at offset `end`. At most `more` entries are added after it.
 *
 * A malformed entry just ends the run, and this function does not throw. The caller gets the error when it decodes that
 * entry itself.
 */
export function viewRun(first: EntryData, frame: DataView, end: number, more: number, layout: ListLayout): EntryData | RunData {
  if (first.kind !== 'commands' || first.payloads.length !== 1 || first.caller !== undefined) return first
  const { session, number, lowWater } = first
  const start = end - encodeEntryData(first).length
  const headerBytes = end - start - (first.payloads[0] as Uint8Array).length
  const nameBytes = headerBytes - TAIL_BYTES
  const bounds = [start, end]
  for (let n = 1, prefix = end; n <= more && prefix + layout.prefixBytes + headerBytes <= frame.byteLength; n++) {
    const at = prefix + layout.prefixBytes
    const length = frame.getUint32(at - 4)
    const tail = at + nameBytes
    const isNext =
      length <= Math.min(MAX_ENTRY_BYTES, frame.byteLength - at) &&
      layout.continues(frame, start - layout.prefixBytes, prefix, n) &&
      areEqual(frame, start, at, nameBytes) &&
      countAt(frame, tail + NUMBER_AT) === number + n &&
      countAt(frame, tail + LOW_WATER_AT) === lowWater &&
      frame.getUint32(tail + COUNT_AT) === 1 &&
      frame.getUint32(tail + PAYLOADS_AT) === length - headerBytes
    if (!isNext) break
    bounds.push(at, (prefix = at + length))
  }
  return bounds.length === 2 ? first : { kind: 'run', session, number, lowWater, packed: new PackedEntries(frame, bounds, headerBytes) }
}

/** Reads an integer as written by `FieldWriter.count`. Returns NaN if the value is not a safe integer. */
export function countAt(frame: DataView, at: number): number {
  const high = frame.getUint32(at)
  return high < 2 ** 21 ? high * 2 ** 32 + frame.getUint32(at + 4) : NaN
}

function areEqual(frame: DataView, a: number, b: number, length: number): boolean {
  let i = 0
  for (; i + 4 <= length; i += 4) if (frame.getInt32(a + i) !== frame.getInt32(b + i)) return false
  for (; i < length; i++) if (frame.getUint8(a + i) !== frame.getUint8(b + i)) return false
  return true
}

/** Writes a safe integer as eight bytes, in the same format as `FieldWriter.count`. */
export function setCount(frame: DataView, at: number, value: number): void {
  frame.setUint32(at, Math.floor(value / 2 ** 32))
  frame.setUint32(at + 4, value >>> 0)
}

/** An encoded batch of this member's commands. It lies between `start` and `end` in `memory`. */
export class SealedCommands {
  readonly session: string
  readonly number: number
  readonly lowWater: number
  readonly count: number
  readonly memory: DataView
  readonly start: number
  readonly end: number

  constructor({ session, number, lowWater }: Caller, count: number, memory: DataView, start: number, end: number) {
    this.session = session
    this.number = number
    this.lowWater = lowWater
    this.count = count
    this.memory = memory
    this.start = start
    this.end = end
  }

  /** Decodes the batch. Its payloads are views of the encoded bytes. */
  open(): CommandsData {
    return viewEntryData(new Uint8Array(this.memory.buffer, this.start, this.end - this.start)) as CommandsData
  }
}

/**
 * Encodes this member's batches of commands as log entries, in a way that makes them cheap to send.
 *
 * Consecutive batches are written back to back into one buffer, in the layout that they will have in an append message.
 * The leader can then copy many of them into a frame at once. Only batches that are adjacent in the log share a buffer.
 * New buffers get larger as the load grows.
 */
export class CommandSealer {
  #bytes = new Uint8Array(0)
  #memory = new DataView(this.#bytes.buffer)
  #used = 0
  #session = ''
  /** The bytes with which each encoded log entry starts: the entry kind and the session name. */
  #name = new Uint8Array(0)

  /**
   * Encodes a batch of commands as a log entry. `payloads` are the encoded commands. They are copied, so the result
   * does not keep their buffers alive.
   */
  seal(session: string, number: number, lowWater: number, payloads: readonly Uint8Array[]): SealedCommands {
    if (session !== this.#session) {
      this.#session = session
      this.#name = Uint8Array.of(COMMANDS, Buffer.byteLength(session), ...Buffer.from(session))
    }
    let size = this.#name.length + PAYLOADS_AT
    for (const payload of payloads) size += COMMAND_HEADER_BYTES + payload.length
    const isShared = size <= MAX_SHARED_BYTES
    const start = isShared ? this.#reserve(ENTRY_HEADER_BYTES + size) + ENTRY_HEADER_BYTES : 0
    const bytes = isShared ? this.#bytes : Buffer.allocUnsafeSlow(size)
    const memory = isShared ? this.#memory : new DataView(bytes.buffer)
    bytes.set(this.#name, start)
    let at = start + this.#name.length
    setCount(memory, at + NUMBER_AT, number)
    setCount(memory, at + LOW_WATER_AT, lowWater)
    memory.setUint32(at + COUNT_AT, payloads.length)
    at += PAYLOADS_AT
    for (const payload of payloads) {
      memory.setUint32(at, payload.length)
      bytes.set(payload, at + COMMAND_HEADER_BYTES)
      at += COMMAND_HEADER_BYTES + payload.length
    }
    return new SealedCommands({ session, number, lowWater }, payloads.length, memory, start, at)
  }

  #reserve(length: number): number {
    if (this.#used + length > this.#bytes.length) {
      // The new buffer need not be zeroed, because every byte is written before it is sent. The caller writes the
      // entries, and leaves a gap before each one. That gap is filled with the entry's header when the entry is sent.
      const { buffer } = Buffer.allocUnsafeSlow(Math.min(MAX_SLAB_BYTES, 2 * Math.max(length, this.#bytes.length)))
      this.#bytes = new Uint8Array(buffer)
      this.#memory = new DataView(buffer)
      this.#used = 0
    }
    this.#used += length
    return this.#used - length
  }
}

/** Converts the batches of one client session into the data of log entries, in order, and into runs where it can. */
export function gatherRuns(batches: readonly SealedCommands[]): (CommandsData | RunData)[] {
  const gathered: (CommandsData | RunData)[] = []
  for (let from = 0, to = 1; from < batches.length; from = to++) {
    const first = batches[from] as SealedCommands
    const { session, number, lowWater, memory } = first
    const bounds = [first.start, first.end]
    for (; first.count === 1 && to < batches.length; to++) {
      const next = batches[to] as SealedCommands
      const isAdjacent = next.memory === memory && next.start === (bounds.at(-1) as number) + ENTRY_HEADER_BYTES
      if (!isAdjacent || next.count !== 1 || next.number !== number + to - from || next.lowWater !== lowWater) break
      bounds.push(next.start, next.end)
    }
    const headerBytes = NAME_AT + memory.getUint8(first.start + 1) + TAIL_BYTES
    gathered.push(
      to - from === 1 ? first.open() : { kind: 'run', session, number, lowWater, packed: new PackedEntries(memory, bounds, headerBytes) },
    )
  }
  return gathered
}
