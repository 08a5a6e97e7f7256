import { NO_STAMP, type PackedStamp, type StampColumns } from '../stamps/stamp-table.ts'

/** The entries of one leaf of a tree or sequence, as parallel arrays. */
export interface Columns<V> extends StampColumns {
  /** The entries' keys. Undefined in a Vec's `Sequence`, which has no keys. */
  readonly keys?: readonly string[] | undefined
  readonly values: readonly V[]
}

/** Columns whose keys and values are listed on first use. */
export class LazyColumns<V> implements Columns<V> {
  readonly stamps: readonly PackedStamp[]
  #keys: string[] | (() => string[])
  #values: V[] | (() => V[])

  constructor(stamps: readonly PackedStamp[], listKeys: () => string[], listValues: () => V[]) {
    this.stamps = stamps
    this.#keys = listKeys
    this.#values = listValues
  }

  get keys(): readonly string[] {
    if (typeof this.#keys === 'function') this.#keys = this.#keys()
    return this.#keys
  }

  get values(): readonly V[] {
    if (typeof this.#values === 'function') this.#values = this.#values()
    return this.#values
  }
}

const END: Columns<never> = { values: [], stamps: [] }

/**
 * Iterates over the entries of a series of tree leaves, without allocating per entry. The leaves must not change during
 * the iteration.
 */
export class LeafCursor<V> {
  readonly #leaves: Iterator<Columns<V>, undefined>
  #leaf: Columns<V> = END
  #at: number

  /** Starts at the entry with index `first`. */
  constructor(leaves: Iterable<Columns<V>, undefined>, first: number = 0) {
    this.#leaves = leaves[Symbol.iterator]()
    this.#at = first
    this.#settle()
  }

  get isDone(): boolean {
    return this.#leaf === END
  }

  get key(): string {
    return this.#leaf.keys?.[this.#at] as string
  }

  get value(): V {
    return this.#leaf.values[this.#at] as V
  }

  get stamp(): PackedStamp {
    return this.#leaf.stamps[this.#at] as PackedStamp
  }

  get swap(): PackedStamp {
    return this.#leaf.swaps?.[this.#at] ?? NO_STAMP
  }

  next(): void {
    if (++this.#at >= this.#leaf.stamps.length) this.#settle()
  }

  #settle(): void {
    do {
      this.#at -= this.#leaf.stamps.length
      this.#leaf = this.#leaves.next().value ?? END
    } while (this.#leaf !== END && this.#at >= this.#leaf.stamps.length)
  }
}
