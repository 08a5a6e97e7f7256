import { check } from '@mosaik/core'
import type { KeyedStateMachine } from '@mosaik/raft'
import { commandCodec } from './command-codec.ts'
import { execute } from './execute.ts'
import { brokenSums } from './invariants.ts'
import { LIMITS, type MarketLimits } from './limits.ts'
import { createMarket } from './market.ts'
import { type FillPage, fillsFrom, type MarketQuery, type QueryResult, type QueryResults, runQuery } from './queries.ts'
import { receiverOf } from './snapshot-install.ts'
import { sourceOf } from './snapshot.ts'
import type { MarketCommand, MarketReply } from './types.ts'

/** The market as a state machine: what a group of matchers replicates. */
export interface OrderBook extends KeyedStateMachine<MarketCommand, MarketQuery, QueryResult, MarketReply> {
  /** As a query, of what has been applied here. */
  read<Q extends MarketQuery>(query: Q): QueryResults[Q['type']]
  /** Fills from a number on, as the query `fills`. Who publishes reads here what a leader before it may not have published. */
  fillsFrom(number: number, limit?: number): FillPage
  /** Names of traders in the order of their first instructions, from a place on, from 0. */
  traders(from: number, limit: number): string[]
  /** Sums that must hold and do not, in words. O(open orders). */
  brokenSums(): string[]
}

/**
 * Limits, up to the default ones, are a part of the machine's name, and so of the group's id: members with others never meet. Throws `ERR_INVALID_OPTION` for
 * limits that are none.
 */
export function createOrderBook(limits: MarketLimits = LIMITS): OrderBook {
  const values = (Object.keys(LIMITS) as (keyof MarketLimits)[]).map((name) =>
    check.integer(name, limits[name], { min: 1, max: LIMITS[name] }),
  )
  let market = createMarket(limits)
  return {
    name: ['mosaik', 'orderbook', ...values].join('.'),
    version: 1,
    codecs: { command: commandCodec(limits.instructions) },
    apply: (command) => ('refused' in command ? command : execute(market, command)),
    query: (query) => runQuery(market, query),
    source: () => sourceOf(market),
    receiver: () => receiverOf(limits, (other) => void (market = other)),
    read: <Q extends MarketQuery>(query: Q) => runQuery(market, query) as QueryResults[Q['type']],
    fillsFrom: (number, limit) => fillsFrom(market, number, limit),
    traders: (from, limit) => market.traders.slice(from, from + limit).map(({ name }) => name),
    brokenSums: () => brokenSums(market),
  }
}
