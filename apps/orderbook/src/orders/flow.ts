import { type Prng, seededPrng } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { TraderInstruction } from '../market/types.ts'

export interface FlowOptions {
  /** The random seed. The same seed always generates the same orders. */
  readonly seed: string
  readonly traders: readonly string[]
  readonly pairs: readonly string[]
  /** Mean time between two instructions of one trader, in ms of simulated time. Default 200. */
  readonly interval?: number
}

export interface FlowStep {
  /** Simulated time of the instruction, ms. It never decreases. */
  readonly at: number
  readonly instruction: TraderInstruction
}

const CANCELS = 0.16
/** Number of a trader's newest orders that are candidates for a cancel. */
const REMEMBERED = 64
/**
 * Parameter of the geometric distribution from which a generated order's price offset is drawn. With this value, the
 * mean offset is 5 ticks. The offset lowers a buy price and raises a sell price, which makes an immediate trade less
 * likely.
 */
const NEARER = 1 / 6
/**
 * Initial distance of a generated order's price from the market's mid price, in ticks (price steps). A buy starts this
 * far above the mid price, and a sell this far below it, which makes an immediate trade likely.
 *
 * A random offset (see `NEARER`) then moves the price the other way: it lowers a buy price, and raises a sell price.
 */
const EAGER = 2
/**
 * Base quantities of generated orders. The generator flips eight coins, and uses the number of heads as the index into
 * this list. The result approximates a log-normal distribution, using only integers.
 */
const LOTS = [1, 2, 3, 5, 8, 13, 20, 30, 50] as const

/**
 * Generates an endless sequence of one trader's instructions (orders and cancels). The function `flow` merges the
 * sequences of all traders into one.
 *
 * Each trader's sequence can be generated on a separate machine, because traders do not depend on each other. A seed
 * gives the same sequence on every machine, because the generator uses only integers and comparisons of uniform random
 * numbers.
 *
 * The instructions follow this model:
 * - In each logical ms, an instruction arrives with probability 1 / `interval` (Poisson arrivals).
 * - 16 % of instructions cancel one of the trader's newest 64 uncancelled orders, chosen uniformly. That order may
 *   already be filled.
 * - The rest are orders with a uniformly chosen pair and side. About 30 % of them trade at once.
 * - Each pair has a mid price, which follows a random walk; see `MidPrice`.
 * - A buy price starts 2 ticks above the mid price, and is then lowered by a random number of ticks (geometric, with
 *   mean 5). A sell price starts 2 ticks below, and is raised in the same way.
 * - The quantity is a value of `LOTS`, plus a random amount below that value.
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

/**
 * Generates the orders and cancels of all traders, merged by time. Ties follow the order of `traders`. Each step takes
 * O(traders).
 */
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

/** Draws from a geometric distribution: the number of failures before the first success. */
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
 * The mid price of a pair in ticks, as a random walk over logical time. It starts between 5 000 and 14 999. Every 100
 * ms it moves up or down by one tick, with probability 1/8 each. It never falls below 100.
 */
class MidPrice {
  readonly #prng: Prng
  #price: number
  #steps = 0

  constructor(seed: string, pair: string) {
    this.#prng = seededPrng(`${seed} mid ${pair}`)
    this.#price = 5_000 + Math.floor(this.#prng.float() * 10_000)
  }

  /** Returns the price at a logical time in ms. The time must not decrease between calls. */
  at(time: number): number {
    for (; (this.#steps + 1) * STEP <= time; this.#steps++) {
      const chance = this.#prng.uint32() >>> 29
      if (chance === 0) this.#price++
      else if (chance === 1 && this.#price > LOWEST) this.#price--
    }
    return this.#price
  }
}
