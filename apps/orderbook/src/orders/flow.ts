import { check, type Prng, seededPrng } from '@mosaik/core'
import type { TraderInstruction } from '../market/types.ts'

export interface FlowOptions {
  /** Decides everything. */
  readonly seed: string
  readonly traders: readonly string[]
  readonly pairs: readonly string[]
  /** Mean time between two instructions of one trader, logical ms. Default 200. */
  readonly interval?: number
}

export interface FlowStep {
  /** Logical ms, never decreasing. */
  readonly at: number
  readonly instruction: TraderInstruction
}

const CANCELS = 0.16
/** Own orders that a trader thinks of cancelling: its newest. */
const REMEMBERED = 64
/** That a price goes another tick away from the one before. Its mean is 5 ticks. */
const NEARER = 1 / 6
/** Ticks on the other side of the middle where prices begin. */
const EAGER = 2
/** Lots by the number of heads of eight coins: roughly a log-normal distribution, in whole numbers. */
const LOTS = [1, 2, 3, 5, 8, 13, 20, 30, 50] as const

/**
 * What traders send, without end: each decides by itself, so that their flows can be made apart, on any machine, and are those of
 * `flow` put in order. Only whole numbers and comparisons of uniform ones go in, so the same seed is the same flow everywhere.
 *
 * - Time goes in ms; in each of them an instruction comes with the probability 1 / interval (Poisson arrivals, in whole ms).
 * - 16 of 100 instructions cancel one of the newest 64 own orders that were not cancelled yet, each as likely; it may be filled already.
 * - Others are orders in any pair, to buy or to sell, each as likely. The price begins 2 ticks beyond the middle and moves away from there
 *   by a geometric number of ticks with the mean 5; about 3 of 10 find somebody to trade with at once.
 * - The middle of each pair is a random walk, see `MidPrice`.
 * - Lots are those of `LOTS`, and up to as many more.
 */
export function* traderFlow({ seed, pairs, interval = 200 }: FlowOptions, trader: string): Generator<FlowStep, never, undefined> {
  check.integer('interval', interval, { min: 1 })
  const prng = seededPrng(`${seed} trader ${trader}`)
  const mids = pairs.map((pair) => new MidPrice(seed, pair))
  const own: number[] = []
  let at = 0
  for (let sequence = 1; ; sequence++) {
    at += 1 + geometric(prng, 1 / interval)
    if (own.length > 0 && prng.float() < CANCELS) {
      const [order = 0] = own.splice(below(prng, own.length), 1)
      yield { at, instruction: { type: 'cancel', trader, sequence, order } }
      continue
    }
    const which = below(prng, pairs.length)
    const side = below(prng, 2) === 0 ? 'buy' : 'sell'
    const away = geometric(prng, NEARER) - EAGER
    const mid = (mids[which] as MidPrice).at(at)
    const price = Math.max(1, side === 'buy' ? mid - away : mid + away)
    if (own.push(sequence) > REMEMBERED) own.shift()
    yield { at, instruction: { type: 'order', trader, sequence, pair: pairs[which] as string, side, price, quantity: lots(prng) } }
  }
}

/** The flows of all traders, in the order of their times; of the same ms, in the order of `traders`. O(traders) for each. */
export function* flow(options: FlowOptions): Generator<FlowStep, never, undefined> {
  const flows = options.traders.map((trader) => traderFlow(options, trader))
  const next = flows.map((each) => each.next().value)
  for (;;) {
    let first = 0
    for (let i = 1; i < next.length; i++) if ((next[i] as FlowStep).at < (next[first] as FlowStep).at) first = i
    yield next[first] as FlowStep
    next[first] = (flows[first] as (typeof flows)[number]).next().value
  }
}

function lots(prng: Prng): number {
  let heads = 0
  for (let coins = prng.uint32() & 0xff; coins > 0; coins >>= 1) heads += coins & 1
  const least = LOTS[heads] as number
  return least + below(prng, least)
}

/** How often something with this probability does not happen before it does. */
function geometric(prng: Prng, probability: number): number {
  let misses = 0
  while (prng.float() >= probability) misses++
  return misses
}

function below(prng: Prng, end: number): number {
  return Math.floor(prng.float() * end)
}

const STEP = 100
const LOWEST = 100

/**
 * What a pair is worth, in ticks, over logical time: it begins anywhere from 5 000 to 14 999 and every 100 ms goes up or down by one tick
 * with a probability of 1/8 each. It never falls below 100.
 */
export class MidPrice {
  readonly #prng: Prng
  #price: number
  #steps = 0

  constructor(seed: string, pair: string) {
    this.#prng = seededPrng(`${seed} mid ${pair}`)
    this.#price = 5_000 + Math.floor(this.#prng.float() * 10_000)
  }

  /** At a time that is not before the last one asked for, ms. */
  at(time: number): number {
    for (; (this.#steps + 1) * STEP <= time; this.#steps++) {
      const chance = this.#prng.uint32() >>> 29
      if (chance === 0) this.#price++
      else if (chance === 1 && this.#price > LOWEST) this.#price--
    }
    return this.#price
  }
}
