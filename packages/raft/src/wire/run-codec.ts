import type { CommandsData, EntryData } from '../logic/entry.ts'
import type { RunData } from '../logic/run.ts'
import { COMMAND_HEADER_BYTES, encodeEntryData, viewEntryData } from './entry-codec.ts'
import type { SealedCommands } from './entry-codec.ts'

/** A larger entry joins no run: it gains nothing from one, and it is checked against the limits of size on its own. */
const MAX_ENTRY_BYTES = 64 * 1024
/** The fields of a single command's header that follow the session's name: number, low water, count of commands, and the command's length. */
const TAIL_BYTES = 8 + 8 + 4 + COMMAND_HEADER_BYTES

/** How a frame lists its entries. */
export interface ListLayout {
  /** Length of the fields in front of each entry. The last four bytes are the entry's length. */
  readonly prefixBytes: number
  /** Whether the prefix at `at` allows its entry to be element `n` of a run that began with the prefix at `first`. */
  readonly continues: (frame: DataView, first: number, at: number, n: number) => boolean
}

/**
 * Returns the run that begins with `first`, which ends at offset `end` of a frame, and takes up to `more` entries after it. Returns `first` if no
 * entry continues it. A malformed entry only ends the run, so the caller finds it next and refuses it.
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
      countAt(frame, tail) === number + n &&
      countAt(frame, tail + 8) === lowWater &&
      frame.getUint32(tail + 16) === 1 &&
      frame.getUint32(tail + 20) === length - headerBytes
    if (!isNext) break
    bounds.push(at, (prefix = at + length))
  }
  return bounds.length === 2 ? first : { kind: 'run', session, number, lowWater, memory: frame, bounds, headerBytes }
}

/** Reads eight bytes as `FrameWriter.count` writes them. Returns NaN for a number that is no safe integer. */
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

/** Returns the data of sealed batches of one session, in order. Consecutive single commands that lie in the same buffer become a run. */
export function gatherRuns(batches: readonly SealedCommands[]): (CommandsData | RunData)[] {
  const gathered: (CommandsData | RunData)[] = []
  for (let from = 0, to = 1; from < batches.length; from = to++) {
    const first = batches[from] as SealedCommands
    const { session, number, lowWater, encoded } = first
    const { buffer, byteOffset } = encoded
    const bounds = [byteOffset, byteOffset + encoded.length]
    for (; first.count === 1 && to < batches.length; to++) {
      const next = batches[to] as SealedCommands
      if (next.count !== 1 || next.number !== number + to - from || next.lowWater !== lowWater || next.encoded.buffer !== buffer) break
      bounds.push(next.encoded.byteOffset, next.encoded.byteOffset + next.encoded.length)
    }
    if (to - from === 1) gathered.push(viewEntryData(encoded) as CommandsData)
    else {
      const headerBytes = 2 + (encoded[1] as number) + TAIL_BYTES
      gathered.push({ kind: 'run', session, number, lowWater, memory: new DataView(buffer), bounds, headerBytes })
    }
  }
  return gathered
}
