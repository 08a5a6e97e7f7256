/** Whether an order buys or sells the first asset of a pair. */
export type Side = 'buy' | 'sell'

/**
 * The permanent id of an instruction (an order or a cancel). Each trader numbers all its instructions consecutively,
 * from 1.
 */
export interface OrderId {
  /** Name of the trader: 1 to 64 ASCII letters, digits and `. _ : @ / -`. */
  readonly trader: string
  /** Sequence number, from 1 to 2⁵³ − 1, without gaps. */
  readonly sequence: number
}

/**
 * A limit order for `quantity` lots (units of the asset) at `price` or better. Any part that is not filled at once
 * stays in the book.
 */
export interface Order extends OrderId {
  readonly type: 'order'
  /** Name of the trading pair. Like a trader's name, it has 1 to 64 ASCII letters, digits and `. _ : @ / -`. */
  readonly pair: string
  readonly side: Side
  /** Price of one lot, as a whole number of ticks (the smallest price unit), from 1 to 2⁵³ − 1. */
  readonly price: number
  /** Number of lots, from 1 to 2⁵³ − 1. */
  readonly quantity: number
}

/** An instruction that cancels the unfilled part of one of the trader's own orders. */
export interface Cancel extends OrderId {
  readonly type: 'cancel'
  /** Sequence number of the order to cancel. */
  readonly order: number
}

export type TraderInstruction = Order | Cancel

/** A trade between an incoming order and an order in the book, at the price of the order in the book. */
export interface Fill {
  /** Number of the fill, counted from 1 across all pairs. */
  readonly number: number
  readonly pair: string
  readonly price: number
  readonly quantity: number
  readonly buyer: OrderId
  readonly seller: OrderId
  /** Whether the incoming order of this trade was the buy or the sell. */
  readonly taker: Side
}

/** A placeholder for an invalid command, with the reason why it is invalid. No part of that command is executed. */
export interface Refused {
  readonly refused: string
}

/**
 * A Raft command of the market: a list of orders and cancels from any traders, executed in order. Its maximum length is
 * `LIMITS.instructions`.
 */
export type MarketCommand = readonly TraderInstruction[] | Refused

/**
 * The reason why an order or cancel was rejected. `no-such-order` means that the order to cancel is not in the book.
 * All other reasons mean that one of `LIMITS` was reached.
 *
 * A rejected instruction still counts in the market's totals, and uses up its sequence number. The exception is
 * `trader-limit`: the market keeps no state for a refused trader, so it records nothing.
 */
export type Rejection = 'no-such-order' | 'trader-limit' | 'pair-limit' | 'account-limit' | 'open-limit' | 'trader-open-limit'

/**
 * The outcome of one instruction. `duplicate` means that it was ignored because its sequence number was already
 * processed. `gap` means that it was ignored because an earlier instruction is missing. The trader must then resend
 * from the sequence number `expected`.
 */
export type InstructionOutcome =
  | { readonly outcome: 'taken' }
  | { readonly outcome: 'duplicate' }
  | { readonly outcome: 'gap'; readonly expected: number }
  | { readonly outcome: 'rejected'; readonly why: Rejection }

/**
 * The outcome of an instruction that was rejected or ignored. `at` is the instruction's index in the command, from 0.
 */
export type Exception = Exclude<InstructionOutcome, { outcome: 'taken' }> & { readonly at: number }

export interface Executed {
  /** Number of the command's instructions that were accepted, that is, all except those in `exceptions`. */
  readonly taken: number
  /** The instructions that were rejected or ignored, in command order. */
  readonly exceptions: readonly Exception[]
  /** Numbers of the first and last fill that the command produced, or null if it produced none. */
  readonly fills: readonly [first: number, last: number] | null
}

export type MarketReply = Executed | Refused
