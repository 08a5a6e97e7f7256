import type { Index } from '../logic/types.ts'

const COMPACT_ABOVE = 64

/**
 * A list addressed by log index. It grows at the end and can be cut at both ends, each in amortized constant time per
 * item.
 */
export class LogWindow<T> {
  #items: (T | undefined)[] = []
  /** Number of dropped items that still occupy slots at the front of the array. */
  #gone = 0
  #before: Index

  constructor(before: Index = 0) {
    this.#before = before
  }

  /** Index just before the first item. */
  get before(): Index {
    return this.#before
  }

  /** Index of the last item, or `before` if the list is empty. */
  get last(): Index {
    return this.#before + this.#items.length - this.#gone
  }

  push(item: T): void {
    this.#items.push(item)
  }

  get(index: Index): T | undefined {
    return index <= this.#before ? undefined : this.#items[index - this.#before - 1 + this.#gone]
  }

  /** Yields the items with indexes `from` to `to`, inclusive, skipping indexes outside the list. */
  *range(from: Index, to: Index): Generator<T, void, undefined> {
    for (let index = Math.max(from, this.#before + 1); index <= Math.min(to, this.last); index++) yield this.get(index) as T
  }

  /** Drops the item at `from` and all later ones, calling `onDrop` for each. */
  cutFrom(from: Index, onDrop: (item: T, index: Index) => void): void {
    const keep = Math.max(0, from - this.#before - 1)
    while (this.#items.length - this.#gone > keep) onDrop(this.#items.pop() as T, this.last + 1)
  }

  /** Drops the item at `upTo` and all earlier ones, calling `onDrop` for each. */
  dropThrough(upTo: Index, onDrop: (item: T, index: Index) => void): void {
    const until = Math.min(upTo, this.last)
    for (; this.#before < until; this.#before++) {
      onDrop(this.#items[this.#gone] as T, this.#before + 1)
      this.#items[this.#gone++] = undefined // Clear the slot, so that the dropped item can be garbage-collected.
    }
    if (this.#gone < COMPACT_ABOVE || this.#gone * 2 < this.#items.length) return
    this.#items = this.#items.slice(this.#gone)
    this.#gone = 0
  }

  /** Drops all items. The next item gets the index `before + 1`. */
  restart(before: Index, onDrop: (item: T, index: Index) => void): void {
    this.cutFrom(0, onDrop)
    this.#items = []
    this.#gone = 0
    this.#before = before
  }
}
