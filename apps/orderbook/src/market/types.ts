/** Whether an order buys or sells the first asset of a pair. */
export type Side = 'buy' | 'sell'

/** The permanent id of an instruction. Each trader numbers its orders and cancels in one sequence, from 1. */
export interface OrderId {
  /** Name of the trader: 1 to 64 ASCII letters, digits and `. _ : @ / -`. */
  readonly trader: string
  /** Sequence number, from 1 to 2⁵³ − 1, without gaps. */
  readonly sequence: number
}

/** A limit order for `quantity` lots at `price` or better. Lots that are not filled at once rest in the book. */
export interface Order extends OrderId {
  readonly type: 'order'
  /** Name of the pair. The same rules apply as for a trader's name. */
  readonly pair: string
  readonly side: Side
  /** Price of one lot in ticks, from 1 to 2⁵³ − 1. */
  readonly price: number
  /** Number of lots, from 1 to 2⁵³ − 1. */
  readonly quantity: number
}

/** An instruction that removes the rest of one of the trader's own orders from the book. */
export interface Cancel extends OrderId {
  readonly type: 'cancel'
  /** Sequence number of the order to cancel. */
  readonly order: number
}

export type TraderInstruction = Order | Cancel

/** A trade between two orders, at the price of the resting one. */
export interface Fill {
  /** Number of the fill, counted from 1 across all pairs. */
  readonly number: number
  readonly pair: string
  readonly price: number
  readonly quantity: number
  readonly buyer: OrderId
  readonly seller: OrderId
  /** The side of the incoming order, which matched the resting one. */
  readonly taker: Side
}

/** An invalid command that a member sent, with the reason. No part of it is executed. */
export interface Refused {
  readonly refused: string
}

/** A list of instructions from any traders, executed in order. It has at most `LIMITS.instructions`. */
export type MarketCommand = readonly TraderInstruction[] | Refused

/**
 * The reason why an instruction was rejected. A rejected instruction still consumes its sequence number and is counted.
 * The exception is `trader-limit`, because that trader has no sequence yet.
 *
 * `no-such-order` is a cancel of an order that is not in the book. All other reasons mean that one of `LIMITS` was
 * reached.
 */
export type Rejection = 'no-such-order' | 'trader-limit' | 'pair-limit' | 'account-limit' | 'open-limit' | 'trader-open-limit'

/**
 * The outcome of one instruction. A `duplicate` is ignored because its sequence was already processed. A `gap` is
 * ignored because an earlier instruction is missing; the trader resends from `expected`.
 */
export type InstructionOutcome =
  | { readonly outcome: 'taken' }
  | { readonly outcome: 'duplicate' }
  | { readonly outcome: 'gap'; readonly expected: number }
  | { readonly outcome: 'rejected'; readonly why: Rejection }

/** An instruction whose outcome was not `taken`. `at` is its index in the command, from 0. */
export type Exception = Exclude<InstructionOutcome, { outcome: 'taken' }> & { readonly at: number }

export interface Executed {
  /** Number of instructions that were taken, which is all but the exceptions. */
  readonly taken: number
  /** The instructions that were not taken, in command order. */
  readonly exceptions: readonly Exception[]
  /** Numbers of the first and last fill that the command produced, or null if it produced none. */
  readonly fills: readonly [first: number, last: number] | null
}

export type MarketReply = Executed | Refused
