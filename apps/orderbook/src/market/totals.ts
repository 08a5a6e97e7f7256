import type { Account, Market, Trader } from './market.ts'

/** The totals of one trader or of the whole market. Lots and values are bigints, because they can exceed 2⁵³. */
export interface TradingTotals {
  /** Number of instructions processed: orders, cancels and rejected ones. */
  readonly instructions: number
  readonly orders: number
  /**
   * Numbers of orders that are open, completely filled, and cancelled. Each successful cancel instruction removes one
   * order, so `ordersCancelled` is also the number of those instructions.
   */
  readonly ordersOpen: number
  readonly ordersFilled: number
  readonly ordersCancelled: number
  readonly rejected: number
  readonly lotsOrdered: bigint
  readonly lotsOpen: bigint
  readonly lotsBought: bigint
  readonly lotsSold: bigint
  readonly lotsCancelled: bigint
  /**
   * Number of trades (fills). In one trader's totals, a trade with itself counts twice: once as the buyer and once as
   * the seller. In the market's totals, each trade counts once.
   */
  readonly fills: number
  /** Total value of the fills: the sum of price times quantity, in price ticks. */
  readonly notional: bigint
}

/** The totals of the whole book since it was created. */
export interface MarketTotals extends TradingTotals {
  /**
   * Number of instructions that were ignored as repeats. The next field, `gaps`, counts instructions that were ignored
   * because they skipped a sequence number.
   */
  readonly duplicates: number
  readonly gaps: number
  readonly traders: number
  readonly pairs: number
}

/** A trader's net position in a pair. Over all traders, both `base` and `quote` add up to 0. */
export interface Position {
  readonly pair: string
  /** Quantity bought minus quantity sold, in lots. */
  readonly base: bigint
  /** Money received minus money paid, in price ticks. */
  readonly quote: bigint
}

/** Computes the totals of the whole market, in O(accounts). */
export function marketTotals({ traders, accounts, pairs, fills, openOrders, duplicates, gaps }: Market): MarketTotals {
  const sums = totalsOf(traders, accounts)
  const both = { ordersOpen: openOrders, fills: fills.count, notional: sums.notional / 2n }
  return { ...sums, ...both, duplicates, gaps, traders: traders.length, pairs: pairs.length }
}

export function traderTotals(trader: Trader): TradingTotals {
  return totalsOf([trader], trader.accounts.values())
}

export function positionOf({ pair, tally }: Account): Position {
  return { pair: pair.name, base: tally.lotsBought - tally.lotsSold, quote: tally.received - tally.paid }
}

/**
 * Adds up the totals of the given traders and accounts. A trade counts towards `fills` and `notional` once for the
 * buyer and once for the seller.
 */
export function totalsOf(traders: Iterable<Trader>, accounts: Iterable<Account>): TradingTotals {
  let [instructions, rejected, orders, filled, cancelled, fills] = [0, 0, 0, 0, 0, 0]
  let [ordered, bought, sold, lotsCancelled, notional] = [0n, 0n, 0n, 0n, 0n]
  for (const trader of traders) {
    instructions += trader.next - 1
    rejected += trader.rejected
  }
  for (const { tally } of accounts) {
    orders += tally.orders
    filled += tally.filled
    cancelled += tally.cancelled
    fills += tally.fills
    ordered += tally.lotsOrdered
    bought += tally.lotsBought
    sold += tally.lotsSold
    lotsCancelled += tally.lotsCancelled
    notional += tally.paid + tally.received
  }
  return {
    instructions,
    orders,
    ordersOpen: orders - filled - cancelled,
    ordersFilled: filled,
    ordersCancelled: cancelled,
    rejected,
    lotsOrdered: ordered,
    lotsOpen: ordered - bought - sold - lotsCancelled,
    lotsBought: bought,
    lotsSold: sold,
    lotsCancelled,
    fills,
    notional,
  }
}
