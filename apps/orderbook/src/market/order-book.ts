import { check } from '@mosaik/core/internal'
import type { KeyedStateMachine } from '@mosaik/raft'
import type { Checksum } from './checksum.ts'
import { commandCodec } from './command-codec.ts'
import { execute } from './execute.ts'
import { brokenSums } from './invariants.ts'
import { LIMITS, type MarketLimits } from './limits.ts'
import { createMarket } from './market.ts'
import { type FillPage, fillsFrom, type MarketQuery, type QueryResult, type QueryResults, runQuery } from './queries.ts'
import { receiverOf } from './snapshot-install.ts'
import { sourceOf } from './snapshot.ts'
import type { MarketCommand, MarketReply } from './types.ts'

/** The market as a replicated state machine. The voters of its group are called matchers. */
export interface OrderBook extends KeyedStateMachine<MarketCommand, MarketQuery, QueryResult, MarketReply> {
  /** Runs a query against this member's local state. */
  read<Q extends MarketQuery>(query: Q): QueryResults[Q['type']]
  /**
   * Returns the trades (fills) starting at fill `number`, like the `fills` query. A new leader uses this to read trades
   * that its predecessor may not have published.
   */
  fillsFrom(number: number, limit?: number): FillPage
  /** Returns up to `limit` trader names in the order of their first instructions, starting at index `from`. */
  traders(from: number, limit: number): string[]
  /** Returns the checksum of a trader's instructions up to the last one, as far back as this matcher knows them. */
  checksumOf(trader: string): Checksum | undefined
  /** Returns a description of each violated accounting invariant. Takes O(open orders). */
  brokenSums(): string[]
}

/**
 * Creates an empty order book. The limits may not exceed the defaults; an invalid limit throws `ERR_INVALID_OPTION`.
 *
 * Members with different limits form different groups. This is because the limits are part of the state machine's name,
 * which is part of the group's id.
 */
export function createOrderBook(limits: MarketLimits = LIMITS): OrderBook {
  const values = (Object.keys(LIMITS) as (keyof MarketLimits)[]).map((name) =>
    check.integer(name, limits[name], { min: 1, max: LIMITS[name] }),
  )
  let market = createMarket(limits)
  return {
    name: ['mosaik', 'orderbook', ...values].join('.'),
    version: 1,
    rulesVersion: 2,
    codecs: { command: commandCodec(limits.instructions) },
    apply: (command, context) => ('refused' in command ? command : execute(market, command, context.rulesVersion ?? 0)),
    query: (query) => runQuery(market, query),
    source: () => sourceOf(market),
    receiver: () => receiverOf(limits, (other) => void (market = other)),
    read: <Q extends MarketQuery>(query: Q) => runQuery(market, query) as QueryResults[Q['type']],
    fillsFrom: (number, limit) => fillsFrom(market, number, limit),
    traders: (from, limit) => market.traders.slice(from, from + limit).map(({ name }) => name),
    checksumOf: (trader) => market.traderByName.get(trader)?.seen,
    brokenSums: () => brokenSums(market),
  }
}
