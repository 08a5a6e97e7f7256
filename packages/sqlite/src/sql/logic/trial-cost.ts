import { valueBytes } from '../../logic/sizes.ts'
import type { Statement } from '../wire/messages.ts'

/** Gathering time for each changed row, each byte of a statement, and each ms that the writes took. All are far above their cost. */
const GATHER_MS = { perRow: 1 / 4, perByte: 1 / 1_024, perMs: 16 }
/** Reads do not gather for less than `min`, ms. */
const GATHER_RANGE = { min: 8, max: 1_000 }

/**
 * What a member would have to repeat if a read ended its trial. The clock sees work that changes no rows, such as a scan or a new
 * index. The counts hold where no time passes, as in the simulated world.
 */
export class TrialCost {
  #counted = 0
  #measured = 0

  add({ sql, args }: Statement, rows: number, ms: number): void {
    const bytes = Object.values(args).reduce<number>((sum, value) => sum + valueBytes(value), sql.length)
    this.#counted += Math.max(Math.max(1, rows) * GATHER_MS.perRow, bytes * GATHER_MS.perByte)
    this.#measured += ms * GATHER_MS.perMs
  }

  /** Time for which reads gather before they end the trial, ms. */
  get gatherMs(): number {
    const ms = Math.max(this.#counted, this.#measured)
    return ms > GATHER_RANGE.min ? Math.min(ms, GATHER_RANGE.max) : 0
  }
}
