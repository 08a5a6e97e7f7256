import { isDeepStrictEqual } from 'node:util'
import { type Clock, MosaikError, sleep } from '@mosaik/core'
import type { Network, WriterOf } from '@mosaik/node'
import type { OrderBook } from '../market/order-book.ts'
import { type MarketAdmission, defineViews, type Emit, type Prices, type ViewDefinitions } from './protocol.ts'

/**
 * The views: collections that summarize the order book, so that any node can read them without replicating the book.
 */
export interface Views extends AsyncDisposable {
  readonly positions: WriterOf<ViewDefinitions['Positions']>
  readonly open: WriterOf<ViewDefinitions['Open']>
  readonly prices: WriterOf<ViewDefinitions['LastPrices']>
}

export interface UpdateViewsOptions {
  readonly clock: Clock
  readonly book: OrderBook
  readonly views: Views
  readonly emit: Emit
}

const EVERY_MS = 100
/**
 * Maximum number of traders that one update round checks for outdated entries in the views. A view is a collection
 * derived from the order book, such as the traders' positions. The round compares each of these traders' entries with
 * the order book.
 */
const TRADERS = 256
/** Maximum number of open orders listed per trader. */
const SHOWN = 16

/**
 * Opens the views (collections derived from the order book) as a writer. The matchers are the voters of these
 * collections, so every matcher keeps them open, not just the leader.
 */
export function openViews({ collections }: Network, admission?: MarketAdmission): Views {
  const { Positions, Open, LastPrices } = defineViews(admission)
  const [positions, open, prices] = [collections.writer(Positions), collections.writer(Open), collections.writer(LastPrices)]
  return {
    positions,
    open,
    prices,
    [Symbol.asyncDispose]: async () => void (await Promise.all([positions.close(), open.close(), prices.close()])),
  }
}

/**
 * Keeps the views (collections derived from the order book) up to date until the signal aborts. It works in rounds, and
 * each round compares the views with the book for the next 256 traders.
 *
 * Where a view differs from the book, this function writes the full correct value, never a delta. This repairs errors:
 * a previous leader's delayed write may put an outdated value into a view, and a later round then overwrites it.
 */
export async function updateViews({ clock, book, views, emit }: UpdateViewsOptions, signal: AbortSignal): Promise<void> {
  const prices = new PricesSoFar(book)
  let from = 0
  for (;;) {
    const traders = book.traders(from, TRADERS)
    from = traders.length < TRADERS ? 0 : from + TRADERS
    const writes = await Promise.allSettled([
      ...readOr([], () => positionsOf(book, views, traders, signal)),
      ...readOr([], () => openOf(book, views, traders, signal)),
      ...readOr([], () => pricesOf(prices, views, signal)),
    ])
    signal.throwIfAborted()
    const failed = writes.find((write) => write.status === 'rejected')
    if (failed !== undefined) emit('view-late', { reason: MosaikError.is(failed.reason) ? failed.reason.code : String(failed.reason) })
    await sleep(clock, EVERY_MS, { signal })
  }
}

/** Returns `fallback` while a view refuses reads, as it does until enough matchers have it open with the same settings. */
export function readOr<T>(fallback: T, read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (MosaikError.is(error, 'ERR_OFFLINE')) return fallback
    throw error
  }
}

type Writes = readonly Promise<unknown>[]

function positionsOf(book: OrderBook, { positions }: Views, traders: readonly string[], signal: AbortSignal): Writes {
  const entries = traders.flatMap((trader) =>
    book.read({ type: 'positions', trader }).map(({ pair, base, quote }) => [[trader, pair], { base, quote }] as const),
  )
  const changed = entries.filter(([key, value]) => !isDeepStrictEqual(positions.get(key), value))
  return changed.length === 0 ? [] : [positions.extend(changed, { signal })]
}

function openOf(book: OrderBook, { open }: Views, traders: readonly string[], signal: AbortSignal): Writes {
  const entries = traders.map((trader) => {
    const count = book.read({ type: 'trader', trader })?.ordersOpen ?? 0
    return [trader, { count, oldest: book.read({ type: 'open', trader, limit: SHOWN }) }] as const
  })
  const changed = entries.filter(([trader, value]) => !isDeepStrictEqual(open.get(trader), value))
  return changed.length === 0 ? [] : [open.extend(changed, { signal })]
}

/**
 * Returns the writes that update the latest trade prices. They use compare-and-exchange, so that a deposed leader
 * cannot overwrite the new leader's prices with stale ones.
 */
function pricesOf(prices: PricesSoFar, views: Views, signal: AbortSignal): Writes {
  const before = views.prices.get()
  const now = prices.with(before)
  return isDeepStrictEqual(before, now) ? [] : [views.prices.compareExchange(before, now, { signal })]
}

/**
 * Tracks the latest trade price of each trading pair, in order to update the replicated collection of prices. The
 * prices come from the trades (fills) in the order book, which keeps only recent ones. A pair with no recent trade
 * keeps the price that the collection already has.
 */
class PricesSoFar {
  readonly #book: OrderBook
  readonly #prices = new Map<string, Prices[string]>()
  #next = 1

  constructor(book: OrderBook) {
    this.#book = book
  }

  with(before: Prices = {}): Prices {
    for (let { fills } = this.#book.fillsFrom(this.#next); fills.length > 0; { fills } = this.#book.fillsFrom(this.#next)) {
      for (const { number, pair, price } of fills) {
        this.#prices.set(pair, { price, fill: number })
        this.#next = number + 1
      }
    }
    const now = new Map(Object.entries(before))
    for (const [pair, price] of this.#prices) if (price.fill >= (now.get(pair)?.fill ?? 0)) now.set(pair, price)
    return Object.fromEntries(now) // `fromEntries` is safe for any pair name, even '__proto__'
  }
}
