import type { PriceLevel } from './book-side.ts'
import type { Market } from './market.ts'
import { marketTotals, type MarketTotals, type Position, positionOf, traderTotals, type TradingTotals } from './totals.ts'
import type { Fill, Side } from './types.ts'

/** Maximum number of items in the result of a query. */
const MAX_RESULT_ITEMS = 4_096

/**
 * A query of the order book. `limit` and `levels` default to `MAX_RESULT_ITEMS`, which is also their maximum. An
 * unknown pair or trader is treated as empty.
 */
export type MarketQuery =
  | { readonly type: 'top'; readonly pair: string; readonly levels?: number }
  /** A trader's open orders in sequence order, starting at the sequence `from` (default 1). */
  | { readonly type: 'open'; readonly trader: string; readonly from?: number; readonly limit?: number }
  | { readonly type: 'positions'; readonly trader: string }
  /** The totals of the whole book. */
  | { readonly type: 'totals' }
  /** The totals of one trader. */
  | { readonly type: 'trader'; readonly trader: string }
  /** A trader's next expected sequence number, and how many of the trader's instructions were rejected. */
  | { readonly type: 'standing'; readonly trader: string }
  /** Trades (fills), starting at the fill number `from`, or at the oldest fill that is still kept. */
  | { readonly type: 'fills'; readonly from: number; readonly limit?: number }

/** The best price levels of a pair, the best first. */
export interface Top {
  readonly bids: readonly PriceLevel[]
  readonly asks: readonly PriceLevel[]
}

export interface TraderProgress {
  /**
   * The sequence number that the market expects next from the trader. Every lower number has been processed exactly
   * once.
   */
  readonly expected: number
  /** Number of the trader's instructions that were rejected. */
  readonly rejected: number
}

export interface OpenOrder {
  readonly sequence: number
  readonly pair: string
  readonly side: Side
  readonly price: number
  /** Unfilled quantity of the order, in lots. */
  readonly left: number
}

export interface FillPage {
  readonly fills: readonly Fill[]
  /** Number of the oldest fill that is kept. Earlier fills can no longer be read. */
  readonly first: number
  /** Number that the next fill will have. */
  readonly next: number
}

/** The result type of each query. */
export interface QueryResults {
  readonly top: Top
  readonly open: readonly OpenOrder[]
  readonly positions: readonly Position[]
  readonly totals: MarketTotals
  /** The trader's totals, or null for an unknown trader. */
  readonly trader: TradingTotals | null
  readonly standing: TraderProgress
  readonly fills: FillPage
}

export type QueryResult = QueryResults[keyof QueryResults]

export function runQuery(market: Market, query: MarketQuery): QueryResult {
  switch (query.type) {
    case 'top':
      return topOf(market, query.pair, query.levels)
    case 'open':
      return openOrdersOf(market, query.trader, query.from, query.limit)
    case 'positions':
      return positionsOf(market, query.trader)
    case 'totals':
      return marketTotals(market)
    case 'trader':
      return totalsOfTrader(market, query.trader)
    case 'standing':
      return standingOf(market, query.trader)
    case 'fills':
      return fillsFrom(market, query.from, query.limit)
  }
}

export function fillsFrom({ fills }: Market, from: number, limit: number = MAX_RESULT_ITEMS): FillPage {
  return { fills: fills.from(from, Math.min(limit, MAX_RESULT_ITEMS)), first: fills.first, next: fills.count + 1 }
}

function topOf({ pairByName }: Market, name: string, levels: number = MAX_RESULT_ITEMS): Top {
  const pair = pairByName.get(name)
  const most = Math.min(levels, MAX_RESULT_ITEMS)
  return { bids: pair?.buy.levels(most) ?? [], asks: pair?.sell.levels(most) ?? [] }
}

function openOrdersOf({ traderByName }: Market, name: string, from: number = 1, limit: number = MAX_RESULT_ITEMS): OpenOrder[] {
  const open = traderByName.get(name)?.open.from(from, Math.min(limit, MAX_RESULT_ITEMS)) ?? []
  return open.map((order) => {
    const { account: { pair }, id: { sequence }, side, price } = order // prettier-ignore
    return { sequence, pair: pair.name, side, price, left: pair[side].lotsOf(order) }
  })
}

function standingOf({ traderByName }: Market, name: string): TraderProgress {
  const { next, rejected } = traderByName.get(name) ?? { next: 1, rejected: 0 }
  return { expected: next, rejected }
}

function positionsOf({ traderByName }: Market, name: string): Position[] {
  return Array.from(traderByName.get(name)?.accounts.values() ?? [], positionOf)
}

function totalsOfTrader({ traderByName }: Market, name: string): TradingTotals | null {
  const trader = traderByName.get(name)
  return trader === undefined ? null : traderTotals(trader)
}
