import sorted from 'sorted-btree'
import type { Side } from './types.ts'

/** The priority of an order: the better price first, then the earlier arrival. */
export interface PriceTime {
  readonly price: number
  /** The order's position in the sequence in which orders arrived. It is unique within an order book. */
  readonly arrival: number
}

/** The combined size of all open orders at one price. */
export interface PriceLevel {
  readonly price: number
  readonly lots: bigint
  readonly orders: number
}

/**
 * An immutable snapshot of one side (buy or sell) of a trading pair. It lists the open orders with their unfilled
 * quantities (lots), the best price first.
 */
export interface BookSideView<O extends PriceTime> {
  readonly size: number
  /** Iterates over the orders, the best first. Starts at the price and arrival position `from`, if given. */
  entries(from?: PriceTime): IterableIterator<[order: O, lots: number]>
}

/**
 * The buy or sell side of one trading pair: its open orders with their unfilled quantities (lots), the best price
 * first. Operations take O(log n).
 */
export class BookSide<O extends PriceTime> {
  readonly #orders: SortedMap<PriceTime, number>
  readonly #levels = new Map<number, { lots: bigint; orders: number }>()

  constructor(side: Side) {
    this.#orders = createSortedMap<PriceTime, number>(side === 'buy' ? highestFirst : lowestFirst)
  }

  /** Returns the order that is matched next. */
  best(): O | undefined {
    return this.#orders.minKey() as O | undefined
  }

  /** Returns the unfilled quantity of an open order, in lots. */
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

  /**
   * Reduces an order's unfilled quantity by `lots`; `left` is the quantity that remains. Removes the order if `left` is
   * 0.
   */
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

  /** Takes a snapshot of this side in O(1). */
  view(): BookSideView<O> {
    const orders = this.#orders.clone()
    return { size: orders.size, entries: (from) => orders.entries(from) as IterableIterator<[O, number]> }
  }

  /** Returns the `count` best price levels. Takes O(count · log n), however many orders each level has. */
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

/** A copy-on-write B-tree, so cloning it takes constant time. */
export type SortedMap<K, V> = sorted.default<K, V>

/**
 * The B-tree class from `sorted-btree`, a CommonJS package. What its default import yields depends on the environment.
 * In Node, it is the whole exports object, with the class under `default`. With some bundlers and test runners, it is
 * the class itself. This line handles both.
 */
const { default: BTree = sorted as unknown as typeof sorted.default } = sorted as Partial<typeof sorted>
const NODE_SIZE = 64

function createSortedMap<K, V>(compare: (a: K, b: K) => number): SortedMap<K, V> {
  return new BTree<K, V>(undefined, compare, NODE_SIZE)
}
