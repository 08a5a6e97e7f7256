/** The size limits of an order book. An instruction that would exceed one is rejected; see `Rejection`. */
export interface MarketLimits {
  /** Maximum number of traders. A trader that has sent an instruction is remembered forever. */
  readonly traders: number
  /** Maximum number of pairs that have ever had an order. */
  readonly pairs: number
  /** Maximum number of accounts. A trader has one account for each pair in which it has ever had an order. */
  readonly accounts: number
  readonly openOrders: number
  /**
   * Maximum number of open orders per trader. At this limit, even an order that would be filled at once is rejected.
   */
  readonly openOrdersOfTrader: number
  /** Number of the newest fills that are kept so that they can be read again. */
  readonly fillsKept: number
  /** Maximum number of instructions in one command. */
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
