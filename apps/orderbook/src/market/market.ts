import { BookSide, type PriceTime } from './book-side.ts'
import type { MarketLimits } from './limits.ts'
import type { Fill, OrderId, Side } from './types.ts'

export interface Trader {
  /** In the order of their first instructions, from 0. */
  readonly number: number
  readonly name: string
  /** The sequence that is expected. */
  next: number
  rejected: number
  readonly accounts: Map<TradingPair, Account>
  readonly open: OpenOrders
}

export interface TradingPair {
  /** In the order of their first orders, from 0. */
  readonly number: number
  readonly name: string
  readonly buy: BookSide<Resting>
  readonly sell: BookSide<Resting>
}

/** What a trader has done in a pair. Counts are safe integers, sums of lots and ticks bigints. Nothing ever decreases. */
export interface AccountTotals {
  orders: number
  /** Orders without a lot left. */
  filled: number
  /** Orders taken out of the book before that. */
  cancelled: number
  /** Two for a fill with oneself. */
  fills: number
  lotsOrdered: bigint
  lotsBought: bigint
  lotsSold: bigint
  lotsCancelled: bigint
  /** Price times quantity of what was bought. */
  paid: bigint
  received: bigint
}

export interface Account {
  readonly trader: Trader
  readonly pair: TradingPair
  readonly tally: AccountTotals
}

/** An order in the book. How many lots are left of it, its side knows. */
export interface Resting extends PriceTime {
  readonly account: Account
  readonly id: OrderId
  readonly side: Side
}

/** All that a machine knows. */
export interface Market {
  readonly limits: MarketLimits
  readonly traders: Trader[]
  readonly traderByName: Map<string, Trader>
  readonly pairs: TradingPair[]
  readonly pairByName: Map<string, TradingPair>
  /** In the order of their first orders. */
  readonly accounts: Account[]
  readonly fills: FillRing
  /** Orders that were ever taken, those that were filled at once among them: each has its place in time. */
  arrivals: number
  openOrders: number
  duplicates: number
  gaps: number
}

export function createMarket(limits: MarketLimits): Market {
  return {
    limits,
    traders: [],
    traderByName: new Map(),
    pairs: [],
    pairByName: new Map(),
    accounts: [],
    fills: new FillRing(limits.fillsKept),
    arrivals: 0,
    openOrders: 0,
    duplicates: 0,
    gaps: 0,
  }
}

export function addTrader({ traders, traderByName }: Market, name: string): Trader {
  const trader: Trader = { number: traders.length, name, next: 1, rejected: 0, accounts: new Map(), open: new OpenOrders() }
  traders.push(trader)
  traderByName.set(name, trader)
  return trader
}

export function addPair({ pairs, pairByName }: Market, name: string): TradingPair {
  const pair: TradingPair = { number: pairs.length, name, buy: new BookSide('buy'), sell: new BookSide('sell') }
  pairs.push(pair)
  pairByName.set(name, pair)
  return pair
}

export function addAccount({ accounts }: Market, trader: Trader, pair: TradingPair, tally: AccountTotals = emptyTally()): Account {
  const account: Account = { trader, pair, tally }
  accounts.push(account)
  trader.accounts.set(pair, account)
  return account
}

/** Lets an order wait with so many lots. */
export function addResting(market: Market, order: Resting, lots: number): void {
  const { trader, pair } = order.account
  pair[order.side].add(order, lots)
  trader.open.add(order)
  market.openOrders++
}

/** Takes lots from an order that waits, and with the last of them the order. */
export function takeFromResting(market: Market, order: Resting, lots: number, left: number): void {
  const { trader, pair } = order.account
  pair[order.side].take(order, lots, left)
  if (left > 0) return
  trader.open.delete(order.id.sequence)
  market.openOrders--
}

function emptyTally(): AccountTotals {
  return {
    orders: 0,
    filled: 0,
    cancelled: 0,
    fills: 0,
    lotsOrdered: 0n,
    lotsBought: 0n,
    lotsSold: 0n,
    lotsCancelled: 0n,
    paid: 0n,
    received: 0n,
  }
}

/** The orders of one trader that wait, by their sequences. */
export class OpenOrders {
  #bySequence = new Map<number, Resting>()
  /** Above all that were ever added. While orders come as they were sent, the Map is in their order by itself. */
  #next = 0
  #isInOrder = true

  get size(): number {
    return this.#bySequence.size
  }

  get(sequence: number): Resting | undefined {
    return this.#bySequence.get(sequence)
  }

  add(order: Resting): void {
    const { sequence } = order.id
    this.#isInOrder &&= sequence >= this.#next
    this.#next = Math.max(this.#next, sequence + 1)
    this.#bySequence.set(sequence, order)
  }

  delete(sequence: number): void {
    this.#bySequence.delete(sequence)
  }

  /** So many, in the order of their sequences, from one on. */
  from(sequence: number, limit: number): Resting[] {
    if (!this.#isInOrder) this.#sort() // a snapshot has brought them in the order of the book
    return this.#bySequence
      .values()
      .filter(({ id }) => id.sequence >= sequence)
      .take(limit)
      .toArray()
  }

  #sort(): void {
    this.#bySequence = new Map([...this.#bySequence].toSorted(([a], [b]) => a - b))
    this.#isInOrder = true
  }
}

/** The newest fills. */
export class FillRing {
  /** All that were ever made, which is the number of the last one. */
  count = 0
  readonly #fills: Fill[] = []
  readonly #kept: number

  constructor(kept: number) {
    this.#kept = kept
  }

  /** The number of the oldest that is kept; of the next one while there is none. */
  get first(): number {
    return Math.max(1, this.count - this.#kept + 1)
  }

  /** Of the next number. */
  add(fill: Fill): void {
    this.count = fill.number
    this.put(fill)
  }

  /** Of a number that `count` has room for. */
  put(fill: Fill): void {
    this.#fills[(fill.number - 1) % this.#kept] = fill
  }

  /** Up to `limit` that follow each other. O(limit). */
  from(number: number, limit: number): Fill[] {
    const start = Math.max(this.first, number)
    const found: Fill[] = []
    for (let i = start; i <= this.count && found.length < limit; i++) found.push(this.#fills[(i - 1) % this.#kept] as Fill)
    return found
  }
}
