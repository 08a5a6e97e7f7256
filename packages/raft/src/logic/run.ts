import type { CommandsData, Entry, EntryData } from './entry.ts'
import type { Index, Term } from './types.ts'

/**
 * Single commands of one session with consecutive numbers, such as the calls that a member has made in one turn of the event loop. Each command is
 * an entry with its own index, on the wire and on disk. In memory they share this object, so that a log keeps no objects for each of them.
 */
export interface RunData {
  readonly kind: 'run'
  readonly session: string
  /** Number of the first command. */
  readonly number: number
  readonly lowWater: number
  /** Contains the encoded entries, with equally many other bytes between each two of them. */
  readonly memory: DataView
  /** For each entry, the offsets in `memory` of its start and its end. */
  readonly bounds: readonly number[]
  /** Length of the part of each encoded entry that precedes the command. */
  readonly headerBytes: number
}

/** The entries of a run in a log. They have the same term, and `index` is that of the first. */
export interface Run {
  readonly index: Index
  readonly term: Term
  readonly data: RunData
}

/** One entry, or a run of entries. */
export type Span = Entry | Run

export function isRun(span: Span): span is Run {
  return span.data.kind === 'run'
}

/** Returns the number of entries that `data` stands for. */
export function countOf(data: EntryData | RunData): number {
  return data.kind === 'run' ? data.bounds.length / 2 : 1
}

export function lastIndexOf({ index, data }: Span): Index {
  return index + countOf(data) - 1
}

/** Returns a view of command `i` of a run, or of its whole encoded entry with `skip` 0. */
export function bytesAt({ memory, bounds, headerBytes }: RunData, i: number, skip: number = headerBytes): Uint8Array {
  const start = (bounds[2 * i] as number) + skip
  return new Uint8Array(memory.buffer, memory.byteOffset + start, (bounds[2 * i + 1] as number) - start)
}

/** Returns the data of entry `i` of a run. */
export function commandAt(run: RunData, i: number): CommandsData {
  return { kind: 'commands', session: run.session, number: run.number + i, lowWater: run.lowWater, payloads: [bytesAt(run, i)] }
}

/** Returns the part of a span that lies between two indexes, both included. The span must have an entry there. */
export function trim(span: Span, from: Index, to: Index): Span {
  if (!isRun(span) || (from <= span.index && to >= lastIndexOf(span))) return span
  const { index, term, data } = span
  const skipped = Math.max(0, from - index)
  const bounds = data.bounds.slice(2 * skipped, 2 * (to - index + 1))
  return { index: index + skipped, term, data: { ...data, number: data.number + skipped, bounds } }
}

/** Returns the entries of a span one by one. */
export function entriesOf(span: Span): Entry[] {
  if (!isRun(span)) return [span]
  const { index, term, data } = span
  return Array.from({ length: countOf(data) }, (_, i) => ({ index: index + i, term, data: commandAt(data, i) }))
}
