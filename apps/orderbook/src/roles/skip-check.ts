import { MosaikError } from '@mosaik/core'
import { type Checksum, extended } from '../market/checksum.ts'
import type { TraderInstruction } from '../market/types.ts'
import type { TraderStanding } from './protocol.ts'

const REMEDY =
  'Each file is renumbered from 1, so append new instructions to the file that was sent before and send that, or use another trader name'

interface Comparison {
  /** What the market had of the trader before this process sent anything. */
  readonly standing: TraderStanding
  /** Checksum of the skipped instructions that the market's checksum covers. */
  own: Checksum | undefined
  /** Sequence number of the last skipped instruction, or 0. */
  last: number
}

/** Compares the instructions that a process skips as already taken with those that the market has taken. */
export class SkipCheck {
  readonly #traders = new Map<string, Comparison>()
  #difference: string | undefined
  /** Number of skipped instructions that the market's checksums do not cover. */
  unchecked = 0

  /** Notes a trader's first standing. Later ones include what this process has sent. */
  learn(standing: TraderStanding): void {
    if (!this.#traders.has(standing.trader)) this.#traders.set(standing.trader, { standing, own: undefined, last: 0 })
  }

  /** Must be called with each skipped instruction, in the order of its trader. */
  skip(instruction: TraderInstruction): void {
    const { trader, sequence } = instruction
    const comparison = this.#traders.get(trader) as Comparison
    const { expected, checksum } = comparison.standing
    comparison.last = sequence
    if (checksum === undefined || sequence < checksum.from || sequence >= expected) {
      this.unchecked++
      return
    }
    comparison.own = extended(comparison.own, instruction)
    if (sequence === expected - 1 && comparison.own.crc !== checksum.crc)
      this.#difference ??= `the market has taken ${sequence} instructions of the trader ${trader}, which are not the first ${sequence} of this source`
  }

  /** Throws `ERR_OTHER_ORDERS` if a trader's skipped instructions differ from those that the market has taken. */
  assertSame(): void {
    if (this.#difference !== undefined)
      throw new MosaikError('ERR_OTHER_ORDERS', `${this.#difference}, so nothing was sent for that trader. ${REMEDY}`)
  }

  /** Like `assertSame`, at the end of the source. A source that is shorter than the earlier one cannot be compared with it. */
  assertComplete(): void {
    for (const [trader, { standing, last }] of this.#traders) {
      if (standing.checksum === undefined || last === 0 || last >= standing.expected - 1) continue
      this.#difference ??= `the market has taken ${standing.expected - 1} instructions of the trader ${trader}, and this source has only ${last}`
    }
    this.assertSame()
  }
}
