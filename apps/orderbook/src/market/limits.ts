/** The size limits of an order book. An instruction that would exceed one is rejected; see `Rejection`. */
export interface MarketLimits {
  /** Maximum number of traders. A trader is never forgotten once it has sent an order or cancel. */
  readonly traders: number
  /** Maximum number of trading pairs. Once a pair has had an order, it counts towards this limit permanently. */
  readonly pairs: number
  /**
   * Maximum number of accounts. A trader gets a permanent account for each trading pair, with its first order in that
   * pair.
   */
  readonly accounts: number
  /** Maximum number of open orders. From version 1 of the rules, an order that trades at once is accepted at this limit. */
  readonly openOrders: number
  /**
   * Maximum number of open orders per trader. At this limit, even an order that would be filled at once is rejected.
   */
  readonly openOrdersOfTrader: number
  /** Maximum number of recent trades (fills) that are kept for queries. Older ones are dropped. */
  readonly fillsKept: number
  /** Maximum number of instructions (orders and cancels) in one Raft command. */
  readonly instructions: number
}

export const LIMITS: MarketLimits = {
  traders: 65_536,
  pairs: 1_024,
  accounts: 131_072,
  openOrders: 1_048_576,
  openOrdersOfTrader: 16_384,
  fillsKept: 65_536,
  instructions: 4_096,
}
