import { canonical } from '@mosaik/core'
import type { SnapshotItem, SnapshotSource } from '@mosaik/raft'
import type { BookSideView } from './book-side.ts'
import type { AccountTotals, Market, Resting, Trader, TradingPair } from './market.ts'
import { KIND, MARKET_KEY, numberedKey, numberOfKey, orderKey, padKey, placeOfKey } from './snapshot-key.ts'
import type { OrderPlace } from './snapshot-key.ts'
import type { Fill, Side } from './types.ts'

/**
 * An immutable view of the market at one moment. Large parts are shared with the live market, and small parts are
 * copied.
 */
interface View {
  readonly head: Uint8Array
  readonly traders: readonly (readonly [name: string, next: number, rejected: number, ...checksum: number[]])[]
  readonly accounts: readonly (readonly [trader: number, pair: number, tally: AccountTotals])[]
  readonly books: readonly Readonly<Record<Side, BookSideView<Resting>>>[]
  readonly fills: readonly Fill[]
  /**
   * A function that returns the index of a trader or pair. It reads the live market rather than a copy, which is safe
   * because indexes never change.
   */
  readonly numberOf: (name: string, of: 'trader' | 'pair') => number
}

// The sides are listed in the order in which their snapshot keys sort.
const SIDES = ['buy', 'sell'] as const

type Items = Iterable<SnapshotItem>

/**
 * Returns the market's state as snapshot items; `KIND` lists their kinds. The cost is O(traders + accounts + fills
 * kept) and does not depend on the number of open orders. It is about 20 ms for a market at its size limits.
 */
export function sourceOf(market: Market): SnapshotSource {
  const view = viewOf(market)
  const orders = view.books.reduce((sum, { buy, sell }) => sum + buy.size + sell.size, 0)
  const count = 1 + view.traders.length + view.accounts.length + orders + view.fills.length
  return { count, items: (from = MARKET_KEY) => itemsFrom(view, from.length === 0 ? MARKET_KEY : from) }
}

function viewOf(market: Market): View {
  const { traders, pairs, accounts, fills, traderByName, pairByName, arrivals, duplicates, gaps } = market
  return {
    head: canonical([pairs.map(({ name }) => name), arrivals, fills.count, duplicates, gaps]),
    traders: traders.map(({ name, next, rejected, saved }) => [
      name,
      next,
      rejected,
      ...(saved === undefined ? [] : [saved.from, saved.crc]),
    ]),
    accounts: accounts.map(({ trader, pair, tally }) => [trader.number, pair.number, { ...tally }]),
    books: pairs.map(({ buy, sell }) => ({ buy: buy.view(), sell: sell.view() })),
    fills: fills.from(fills.first, Number.POSITIVE_INFINITY),
    numberOf: (name, of) => ((of === 'trader' ? traderByName : pairByName).get(name) as Trader | TradingPair).number,
  }
}

function* itemsFrom(view: View, from: Uint8Array): Generator<SnapshotItem, void, undefined> {
  const [first = 0] = from
  const start = padKey(from)
  const sections: Record<number, (start?: Uint8Array) => Items> = {
    [KIND.market]: () => [[MARKET_KEY, view.head]],
    [KIND.trader]: (at) => numbered(KIND.trader, view.traders, 0, at, canonical),
    [KIND.account]: (at) => numbered(KIND.account, view.accounts, 0, at, encodeAccount),
    [KIND.order]: (at) => orderItems(view, at && placeOfKey(at)),
    [KIND.fill]: (at) => numbered(KIND.fill, view.fills, view.fills[0]?.number ?? 0, at, (fill) => encodeFill(fill, view)),
  }
  for (let kind = first; kind <= KIND.fill; kind++) {
    for (const item of sections[kind]?.(kind === first ? start : undefined) ?? []) if (Buffer.compare(item[0], from) >= 0) yield item
  }
}

/**
 * Yields one snapshot item for each element of `list`. Each item's key consists of `kind` and the element's number,
 * counted from `first`. Items with a key below `start` are skipped.
 */
function* numbered<T>(
  kind: number,
  list: readonly T[],
  first: number,
  start: Uint8Array | undefined,
  encode: (item: T) => Uint8Array,
): Items {
  const from = start === undefined ? 0 : Math.max(0, numberOfKey(start) - first)
  for (let i = from; i < list.length; i++) yield [numberedKey(kind, first + i), encode(list[i] as T)]
}

function* orderItems({ books }: View, start: OrderPlace | undefined): Items {
  for (let pair = start?.pair ?? 0; pair < books.length; pair++) {
    for (const side of SIDES) {
      const isFirst = pair === start?.pair
      if (isFirst && start.side === 'sell' && side === 'buy') continue
      const waiting = (books[pair] as View['books'][number])[side].entries(isFirst && start.side === side ? start : undefined)
      for (const [{ price, arrival, id, account }, lots] of waiting) {
        yield [orderKey({ pair, side, price, arrival }), canonical([account.trader.number, id.sequence, lots])]
      }
    }
  }
}

function encodeAccount([trader, pair, tally]: View['accounts'][number]): Uint8Array {
  const { orders, filled, cancelled, fills, lotsOrdered, lotsBought, lotsSold, lotsCancelled, paid, received } = tally
  return canonical([trader, pair, orders, filled, cancelled, fills, lotsOrdered, lotsBought, lotsSold, lotsCancelled, paid, received])
}

function encodeFill({ pair, price, quantity, buyer, seller, taker }: Fill, { numberOf }: View): Uint8Array {
  const [from, to] = [numberOf(seller.trader, 'trader'), numberOf(buyer.trader, 'trader')]
  return canonical([numberOf(pair, 'pair'), price, quantity, to, buyer.sequence, from, seller.sequence, taker])
}
