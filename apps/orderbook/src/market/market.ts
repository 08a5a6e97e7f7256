import { BookSide, type PriceTime } from './book-side.ts'
import type { Checksum } from './checksum.ts'
import type { MarketLimits } from './limits.ts'
import type { Fill, OrderId, Side } from './types.ts'

export interface Trader {
  /** Index of the trader. Traders are numbered from 0 in the order in which they first appear. */
  readonly number: number
  readonly name: string
  /** The next sequence number expected from this trader. */
  next: number
  rejected: number
  /** Checksum of the instructions since the rules of version 2. It is part of the replicated state. */
  saved: Checksum | undefined
  /** Like `saved`, but it also covers the earlier instructions that this matcher has executed itself. It is not replicated. */
  seen: Checksum | undefined
  readonly accounts: Map<TradingPair, Account>
  readonly open: OpenOrders
}

export interface TradingPair {
  /** Index of the trading pair. Pairs are numbered from 0 in the order in which they first appear. */
  readonly number: number
  readonly name: string
  readonly buy: BookSide<Resting>
  readonly sell: BookSide<Resting>
}

/**
 * Running totals of one trader in one trading pair. Counts are safe integers. Sums of quantities (lots) and of money
 * (price ticks) are bigints. No total ever decreases.
 */
export interface AccountTotals {
  orders: number
  /** Number of orders that were filled completely. */
  filled: number
  /** Number of orders that were cancelled before they were filled completely. */
  cancelled: number
  /** Number of trades (fills). A trade between two of the trader's own orders counts twice. */
  fills: number
  lotsOrdered: bigint
  lotsBought: bigint
  lotsSold: bigint
  lotsCancelled: bigint
  /** Sum of price times quantity over all purchases, in ticks. */
  paid: bigint
  received: bigint
}

export interface Account {
  readonly trader: Trader
  readonly pair: TradingPair
  readonly tally: AccountTotals
}

/** An open order that waits ("rests") in the book. Its unfilled quantity is stored in its `BookSide`. */
export interface Resting extends PriceTime {
  readonly account: Account
  readonly id: OrderId
  readonly side: Side
}

/** The complete state of the order book's state machine. */
export interface Market {
  readonly limits: MarketLimits
  readonly traders: Trader[]
  readonly traderByName: Map<string, Trader>
  readonly pairs: TradingPair[]
  readonly pairByName: Map<string, TradingPair>
  /** All accounts, in the order of their first orders. */
  readonly accounts: Account[]
  readonly fills: FillRing
  /**
   * Number of orders ever accepted, including those filled at once. This counter gives each new order its `arrival`
   * number, which breaks ties between equal prices.
   */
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
  const trader: Trader = {
    number: traders.length,
    name,
    next: 1,
    rejected: 0,
    saved: undefined,
    seen: undefined,
    accounts: new Map(),
    open: new OpenOrders(),
  }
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

/** Adds an order to the book with `lots` remaining. */
export function addResting(market: Market, order: Resting, lots: number): void {
  const { trader, pair } = order.account
  pair[order.side].add(order, lots)
  trader.open.add(order)
  market.openOrders++
}

/**
 * Reduces an open order's unfilled quantity by `lots`; `left` is the quantity that remains. Removes the order if `left`
 * is 0.
 */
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

/** One trader's orders that are waiting in the book to be filled, by sequence number. */
class OpenOrders {
  #bySequence = new Map<number, Resting>()
  /**
   * One more than the highest sequence number ever added. `add` uses it to detect an order that arrives out of
   * sequence. `#bySequence` then no longer iterates in ascending order, which `add` records by setting `#isInOrder` to
   * false.
   */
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

  /** Returns up to `limit` orders in sequence order, starting at `sequence`. */
  from(sequence: number, limit: number): Resting[] {
    // The orders may not be sorted by sequence number yet, because a snapshot restores them in price order.
    if (!this.#isInOrder) this.#sort()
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

/** A ring buffer of the most recent trades (fills). */
class FillRing {
  /** Number of fills ever made, which is also the number of the latest fill. */
  count = 0
  readonly #fills: Fill[] = []
  readonly #kept: number

  constructor(kept: number) {
    this.#kept = kept
  }

  /** Number of the oldest fill that is kept, or of the next fill if there is none yet. */
  get first(): number {
    return Math.max(1, this.count - this.#kept + 1)
  }

  /** Appends a new fill, which must have the next number. */
  add(fill: Fill): void {
    this.count = fill.number
    this.put(fill)
  }

  /**
   * Stores a fill (a trade) in the ring buffer, at the slot for the fill's number. Unlike `add`, it does not change
   * `count`, the total number of fills. The fill's number must lie within the range that the buffer currently keeps.
   */
  put(fill: Fill): void {
    this.#fills[(fill.number - 1) % this.#kept] = fill
  }

  /** Returns up to `limit` consecutive fills, starting at `number` or the oldest one kept. Takes O(limit). */
  from(number: number, limit: number): Fill[] {
    const start = Math.max(this.first, number)
    const found: Fill[] = []
    for (let i = start; i <= this.count && found.length < limit; i++) found.push(this.#fills[(i - 1) % this.#kept] as Fill)
    return found
  }
}
