import { getHeapStatistics } from 'node:v8'
import { MosaikError } from '@mosaik/core'
import { rowHeapBytes, rowSentBytes } from '../logic/row-sizes.ts'
import { commandRowBytes } from '../logic/sizes.ts'
import type { Traits } from '../logic/traits.ts'

const MIB = 2 ** 20
// oxlint-disable-next-line no-restricted-globals -- Bun's heap has no limit, and Bun reports a multiple of the memory in use
const HEAP_BYTES = 'bun' in process.versions ? Infinity : getHeapStatistics().heap_size_limit
/** Memory that the rows of a call may take on this member alone. */
const MAX_LOCAL_BYTES = Math.min(1_024 * MIB, HEAP_BYTES / 4)
/** The most that V8's limit includes for new objects. Objects that live on cannot use it. */
const YOUNG_BYTES = 192 * MIB
/** Memory of a statement and its result beside the rows, which adds up in a call of many small reads. */
const RESULT_BYTES = 600
/** The limit in a command, which must be the same on every member. */
const MAX_COMMAND_BYTES = 128 * MIB

/** Counts the `nth` row of a statement, and returns whether to keep it. Throws `ERR_TOO_LARGE` at a limit, which may span several statements. */
export type RowTally = (row: object, nth: number) => boolean

function tallyUpTo(limit: number, sizeOf: (row: object, nth: number) => number): RowTally {
  let bytes = 0
  return (row, nth) => {
    bytes += sizeOf(row, nth)
    if (bytes <= limit) return true
    const message = `the first ${nth} rows of a statement take over ${Math.round(limit / MIB)} MiB; add a LIMIT, or read them with iterate() in a sqliteMachine`
    throw new MosaikError('ERR_TOO_LARGE', message)
  }
}

export const commandTally = (): RowTally => tallyUpTo(MAX_COMMAND_BYTES, commandRowBytes)

/** Returns the tally of a query or a trial. Rows that go to a client must also fit into `maxSent` bytes. */
export function localTally(maxSent?: number): RowTally {
  const heap = tallyUpTo(MAX_LOCAL_BYTES, (row, nth) => rowHeapBytes(row) + (nth === 1 ? RESULT_BYTES : 0))
  if (maxSent === undefined) return heap
  const sent = tallyUpTo(maxSent, rowSentBytes)
  return (row, nth) => sent(row, nth) && heap(row, nth)
}

/** Whether `bytes` may be taken beside rows of `rowBytes`. Beyond the limit for rows, they must leave a fifth of the free heap. */
export function hasRoomFor(bytes: number, rowBytes: number): boolean {
  return rowBytes + bytes <= MAX_LOCAL_BYTES || bytes <= 0.8 * (HEAP_BYTES - YOUNG_BYTES - getHeapStatistics().used_heap_size)
}

export function tallyFor({ isQuery, limitsRows }: Traits): RowTally {
  if (isQuery) return localTally()
  return limitsRows ? commandTally() : () => true
}

/** Reads all rows, and returns those that `tally` keeps. */
export function collectRows(rows: Iterable<unknown>, tally: RowTally): unknown[] {
  const kept: unknown[] = []
  let count = 0
  for (const row of rows) if (tally(row as object, ++count)) kept.push(row)
  return kept
}

/** The rows of a statement, which are read on demand. */
export class OpenRows implements Iterator<unknown> {
  hasStarted = false
  #rows: IterableIterator<unknown>

  constructor(rows: Generator) {
    this.#rows = rows
  }

  next(): IteratorResult<unknown> {
    return this.#rows.next()
  }

  return(): IteratorResult<unknown> {
    this.#rows.return?.()
    this.#rows = [].values()
    return { done: true, value: undefined }
  }

  /** Reads the remaining rows at once, so that the statement no longer runs. */
  readAhead(traits: Traits): void {
    if (this.hasStarted) this.#rows = collectRows(this.#rows, tallyFor(traits)).values()
  }
}
