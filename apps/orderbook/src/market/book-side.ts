import sorted from 'sorted-btree'
import type { Side } from './types.ts'

/** What decides who is served first: the price, then who came first. */
export interface PriceTime {
  readonly price: number
  /** No two orders of a book have the same. */
  readonly arrival: number
}

/** All that waits at one price. */
export interface PriceLevel {
  readonly price: number
  readonly lots: bigint
  readonly orders: number
}

/** Orders with their lots as they were, best first, whatever becomes of the book. */
export interface BookSideView<O extends PriceTime> {
  readonly size: number
  /** From a place on, or from the best. */
  entries(from?: PriceTime): IterableIterator<[order: O, lots: number]>
}

/** One side of a pair's book: orders that wait, with the lots that are left of each, best first. Everything takes O(log n). */
export class BookSide<O extends PriceTime> {
  readonly #orders: SortedMap<PriceTime, number>
  readonly #levels = new Map<number, { lots: bigint; orders: number }>()

  constructor(side: Side) {
    this.#orders = createSortedMap<PriceTime, number>(side === 'buy' ? highestFirst : lowestFirst)
  }

  /** Who is served next. */
  best(): O | undefined {
    return this.#orders.minKey() as O | undefined
  }

  /** Lots that are left of an order that is there. */
  lotsOf(order: O): number {
    return this.#orders.get(order) ?? 0
  }

  add(order: O, lots: number): void {
    this.#orders.set(order, lots)
    const level = this.#levels.get(order.price)
    if (level === undefined) {
      this.#levels.set(order.price, { lots: BigInt(lots), orders: 1 })
    } else {
      level.lots += BigInt(lots)
      level.orders++
    }
  }

  /** Takes lots from an order, and with the last of them the order. */
  take(order: O, lots: number, left: number): void {
    const level = this.#levels.get(order.price) as { lots: bigint; orders: number }
    level.lots -= BigInt(lots)
    if (left > 0) {
      this.#orders.set(order, left)
      return
    }
    this.#orders.delete(order)
    if (--level.orders === 0) this.#levels.delete(order.price)
  }

  /** O(1). */
  view(): BookSideView<O> {
    const orders = this.#orders.clone()
    return { size: orders.size, entries: (from) => orders.entries(from) as IterableIterator<[O, number]> }
  }

  /** The best prices. O(count · log n), however many orders wait there. */
  levels(count: number): PriceLevel[] {
    const levels: PriceLevel[] = []
    let place = this.#orders.minKey()
    while (place !== undefined && levels.length < count) {
      const { price } = place
      const { lots, orders } = this.#levels.get(price) as { lots: bigint; orders: number }
      levels.push({ price, lots, orders })
      place = this.#orders.nextHigherKey({ price, arrival: Number.POSITIVE_INFINITY })
    }
    return levels
  }
}

function lowestFirst(a: PriceTime, b: PriceTime): number {
  return a.price - b.price || a.arrival - b.arrival
}

function highestFirst(a: PriceTime, b: PriceTime): number {
  return b.price - a.price || a.arrival - b.arrival
}

/** A clone costs nothing: what is changed later is copied then. */
export type SortedMap<K, V> = sorted.default<K, V>

/** It is published as CommonJS: Node hands out all exports as the default one, some bundlers and test runners the default of them. */
const { default: BTree = sorted as unknown as typeof sorted.default } = sorted as Partial<typeof sorted>
const NODE_SIZE = 64

export function createSortedMap<K, V>(compare: (a: K, b: K) => number): SortedMap<K, V> {
  return new BTree<K, V>(undefined, compare, NODE_SIZE)
}
