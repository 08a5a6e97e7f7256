import { extended } from './checksum.ts'
import { addAccount, addPair, addResting, addTrader, takeFromResting } from './market.ts'
import type { Account, Market, Resting, Trader } from './market.ts'
import type { Cancel, Exception, Executed, InstructionOutcome, Order, OrderId, Rejection, TraderInstruction } from './types.ts'

const TAKEN: InstructionOutcome = { outcome: 'taken' }

/**
 * Executes instructions (orders and cancels) in order. Never throws for instructions that passed `checkInstruction`.
 * `rulesVersion` is the version of the rules that the group had at this command.
 */
export function execute(market: Market, instructions: readonly TraderInstruction[], rulesVersion: number): Executed {
  const first = market.fills.count + 1
  const exceptions: Exception[] = []
  for (const [at, instruction] of instructions.entries()) {
    const outcome = take(market, instruction, rulesVersion)
    if (outcome.outcome !== 'taken') exceptions.push({ at, ...outcome })
  }
  const last = market.fills.count
  return { taken: instructions.length - exceptions.length, exceptions, fills: last < first ? null : [first, last] }
}

/**
 * Executes one order or cancel. A trader's instructions are processed exactly once, in the order of their sequence
 * numbers. A rejected instruction still uses up its number.
 */
function take(market: Market, instruction: TraderInstruction, rulesVersion: number): InstructionOutcome {
  const { sequence } = instruction
  const known = market.traderByName.get(instruction.trader)
  const expected = known?.next ?? 1
  if (sequence < expected) {
    market.duplicates++
    return { outcome: 'duplicate' }
  }
  if (sequence > expected) {
    market.gaps++
    return { outcome: 'gap', expected }
  }
  if (known === undefined && market.traders.length >= market.limits.traders) return { outcome: 'rejected', why: 'trader-limit' }
  const trader = known ?? addTrader(market, instruction.trader)
  trader.next++
  addToChecksums(trader, instruction, rulesVersion)
  const why = instruction.type === 'cancel' ? cancel(market, trader, instruction) : place(market, trader, instruction, rulesVersion)
  if (why === undefined) return TAKEN
  trader.rejected++
  return { outcome: 'rejected', why }
}

/** Matchers with earlier rules would take other snapshots, so the checksum is saved only from version 2 on. */
function addToChecksums(trader: Trader, instruction: TraderInstruction, rulesVersion: number): void {
  const { saved, seen } = trader
  trader.seen = extended(seen, instruction)
  if (rulesVersion >= 2) trader.saved = saved === seen ? trader.seen : extended(saved, instruction)
}

function cancel(market: Market, trader: Trader, { order: sequence }: Cancel): Rejection | undefined {
  const order = trader.open.get(sequence)
  if (order === undefined) return 'no-such-order'
  const { pair, tally } = order.account
  const left = pair[order.side].lotsOf(order)
  takeFromResting(market, order, left, 0)
  tally.cancelled++
  tally.lotsCancelled += BigInt(left)
  return undefined
}

function place(market: Market, trader: Trader, order: Order, rulesVersion: number): Rejection | undefined {
  const { limits } = market
  // Under the rules of version 0, a full book rejects every order, so that nobody can trade until an order is cancelled.
  if (market.openOrders >= limits.openOrders && !(rulesVersion >= 1 && trades(market, order))) return 'open-limit'
  if (trader.open.size >= limits.openOrdersOfTrader) return 'trader-open-limit'
  const account = accountFor(market, trader, order.pair)
  if (typeof account === 'string') return account
  const { side, price, quantity } = order
  const id: OrderId = { trader: trader.name, sequence: order.sequence }
  const incoming: Resting = { account, id, side, price, arrival: ++market.arrivals }
  const { tally } = account
  tally.orders++
  tally.lotsOrdered += BigInt(quantity)
  const left = match(market, incoming, quantity)
  if (left > 0) addResting(market, incoming, left)
  else tally.filled++
  return undefined
}

/** Whether an order trades at once. It then does not enlarge the book: a rest remains only if it has used up another order. */
function trades({ pairByName }: Market, order: Order): boolean {
  const best = pairByName.get(order.pair)?.[order.side === 'buy' ? 'sell' : 'buy'].best()
  return best !== undefined && accepts(order, best.price)
}

function accountFor(market: Market, trader: Trader, name: string): Account | Rejection {
  const { limits, pairs, accounts } = market
  const known = market.pairByName.get(name)
  const account = known && trader.accounts.get(known)
  if (account !== undefined) return account
  if (known === undefined && pairs.length >= limits.pairs) return 'pair-limit'
  if (accounts.length >= limits.accounts) return 'account-limit'
  return addAccount(market, trader, known ?? addPair(market, name))
}

/**
 * Matches an incoming order against the open orders on the opposite side, the best price first. A trader's own orders
 * can match too. Returns the quantity that remains unfilled.
 */
function match(market: Market, taker: Resting, quantity: number): number {
  const others = taker.account.pair[taker.side === 'buy' ? 'sell' : 'buy']
  let left = quantity
  while (left > 0) {
    const maker = others.best()
    if (maker === undefined || !accepts(taker, maker.price)) break
    const offered = others.lotsOf(maker)
    const lots = Math.min(left, offered)
    left -= lots
    takeFromResting(market, maker, lots, offered - lots)
    if (lots === offered) maker.account.tally.filled++
    settle(market, maker, taker, lots)
  }
  return left
}

function accepts({ side, price: limit }: Order | Resting, price: number): boolean {
  return side === 'buy' ? price <= limit : price >= limit
}

/**
 * Records a trade (fill) between the incoming order `taker` and the order `maker`, which was already in the book. The
 * trade uses the maker's price.
 */
function settle({ fills }: Market, maker: Resting, taker: Resting, quantity: number): void {
  const { price } = maker
  const [buyer, seller] = taker.side === 'buy' ? [taker, maker] : [maker, taker]
  const lots = BigInt(quantity)
  const value = BigInt(price) * lots
  const [bought, sold] = [buyer.account.tally, seller.account.tally]
  bought.fills++
  bought.lotsBought += lots
  bought.paid += value
  sold.fills++
  sold.lotsSold += lots
  sold.received += value
  const { pair } = taker.account
  fills.add({ number: fills.count + 1, pair: pair.name, price, quantity, buyer: buyer.id, seller: seller.id, taker: taker.side })
}
