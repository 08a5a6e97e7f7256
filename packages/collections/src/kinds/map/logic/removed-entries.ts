import type { KeyInterval } from './key-range.ts'
import type { RecordPage } from './record-page.ts'

/** The entries that one command has removed from a `RecordTree`, in key order. They stay in their pages until they are read. */
export class RemovedEntries<V> {
  readonly size: number
  /** Total size of the entries' records. After `within`, it is an estimate. */
  readonly bytes: number
  /** Ordered by their bounds. No tree modifies them. */
  readonly #pages: readonly RecordPage[]

  constructor(pages: readonly RecordPage[], size: number, bytes: number) {
    this.#pages = pages
    this.size = size
    this.bytes = bytes
  }

  /** Returns the entries of an interval. It takes time for the pages in the interval, but not for the others. */
  within({ from, to }: KeyInterval): RemovedEntries<V> {
    const pages = this.#pages.slice(this.#pageAt(from), this.#pageAt(to) + 1)
    for (const at of new Set(pages.length === 0 ? [] : [0, pages.length - 1])) {
      const page = pages[at] as RecordPage
      pages[at] = page.slice(page.owner, page.bound, page.lowerBound(from), page.lowerBound(to))
    }
    const size = pages.reduce((sum, page) => sum + page.size, 0)
    return size === this.size ? this : new RemovedEntries(pages, size, Math.ceil((this.bytes * size) / this.size))
  }

  /** The lowest and the highest key, or undefined if there are no entries. */
  get span(): readonly [first: string, last: string] | undefined {
    const first = this.#pages.find(({ size }) => size > 0)
    const last = this.#pages.findLast(({ size }) => size > 0)
    return first && last && [first.keyAt(0), last.keyAt(last.size - 1)]
  }

  *keys(): Generator<string, undefined> {
    for (const page of this.#pages) for (let i = 0; i < page.size; i++) yield page.keyAt(i)
  }

  /** Yields the entries without the first `skipped`. */
  *entries(skipped: number = 0): Generator<[key: string, value: V], undefined> {
    let first = skipped
    for (const page of this.#pages) {
      for (let i = first; i < page.size; i++) yield [page.keyAt(i), page.valueAt(i) as V]
      first = Math.max(0, first - page.size)
    }
  }

  /** Returns the index of the first page whose bound is not below `key`. */
  #pageAt(key: string): number {
    let [low, high] = [0, this.#pages.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#pages[middle] as RecordPage).bound < key) low = middle + 1
      else high = middle
    }
    return low
  }
}
