import { getHeapStatistics } from 'node:v8'
import { MosaikError } from '@mosaik/core'
import { rowHeapBytes } from '../logic/sizes.ts'
import type { Traits } from '../logic/traits.ts'

const MIB = 2 ** 20
// oxlint-disable-next-line no-restricted-globals -- Bun's heap has no limit, and Bun reports a multiple of the memory in use
const HEAP_BYTES = 'bun' in process.versions ? Infinity : getHeapStatistics().heap_size_limit
/** Heap that the rows of one statement may take. In a command, the limit must be the same on every member. */
function maxBytes({ isQuery, limitsRows }: Traits): number {
  if (isQuery) return Math.min(1_024 * MIB, HEAP_BYTES / 4)
  return limitsRows ? 128 * MIB : Infinity
}

/** Heap that the rows of a call's statements have taken. */
export interface RowTally {
  bytes: number
}

/** Reads all rows. Throws `ERR_TOO_LARGE` before they fill the heap. */
export function collectRows(rows: Iterable<unknown>, traits: Traits, tally: RowTally = { bytes: 0 }): unknown[] {
  const limit = maxBytes(traits)
  const all: unknown[] = []
  for (const row of rows) {
    tally.bytes += rowHeapBytes(row as object)
    all.push(row)
    if (tally.bytes <= limit) continue
    const message = `the first ${all.length} rows of a statement take over ${Math.round(limit / MIB)} MiB; add a LIMIT, or read them with iterate() in a sqliteMachine`
    throw new MosaikError('ERR_TOO_LARGE', message)
  }
  return all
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
    if (this.hasStarted) this.#rows = collectRows(this.#rows, traits).values()
  }
}
