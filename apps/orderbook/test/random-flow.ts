import type { Prng } from '@mosaik/core'
import type { TraderInstruction } from '../src/market/types.ts'

const TRADERS = ['ann', 'bob', 'eve', 'joe']
const PAIRS = ['APPLE/EUR', 'PEAR/EUR']
const PRICES = 6
const LOTS = 9

/**
 * Generates instructions that collide often: few traders, pairs, prices and lots, many cancels, and some sent twice or
 * too early.
 */
export class RandomFlow {
  readonly #prng: Prng
  readonly #next = new Map<string, number>()
  readonly #sent: TraderInstruction[] = []

  constructor(prng: Prng) {
    this.#prng = prng
  }

  /**
   * Returns the next instruction. `faults` is the percentage of duplicates, and also of instructions that come too
   * early.
   */
  instruction(faults: number = 0): TraderInstruction {
    const chance = this.below(100)
    if (chance < faults && this.#sent.length > 0) return this.pick(this.#sent.slice(-50))
    const instruction = this.#fresh()
    if (chance < 2 * faults) return { ...instruction, sequence: instruction.sequence + 1 + this.below(3) }
    this.#next.set(instruction.trader, instruction.sequence + 1)
    this.#sent.push(instruction)
    return instruction
  }

  instructions(count: number, faults: number = 0): TraderInstruction[] {
    return Array.from({ length: count }, () => this.instruction(faults))
  }

  /** Returns a random integer from 0 to `end` − 1. */
  below(end: number): number {
    return Math.floor(this.#prng.float() * end)
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)] as T
  }

  #fresh(): TraderInstruction {
    const trader = this.pick(TRADERS)
    const sequence = this.#next.get(trader) ?? 1
    if (sequence > 1 && this.below(4) === 0) return { type: 'cancel', trader, sequence, order: Math.max(1, sequence - 1 - this.below(8)) }
    const side = this.below(2) === 0 ? 'buy' : 'sell'
    return { type: 'order', trader, sequence, pair: this.pick(PAIRS), side, price: 1 + this.below(PRICES), quantity: 1 + this.below(LOTS) }
  }
}
