import { keyText } from '../../logic/keys/key-text.ts'
import { createKeyTree, type KeyTree } from '../../logic/structures/key-tree.ts'

/**
 * Items that are removed when they reach an age, such as the entries of a topic. Each item has a position, a number
 * that grows from item to item and is never used twice. Positions may have gaps.
 */
export interface Aging {
  /** Position of the oldest item that is kept, or `end()` if there is none. */
  start(): number
  /** Position of the next item. */
  end(): number
  /** Age at which an item is removed, ms. `Infinity` for never. */
  maxAge(): number
  /** Removes the items below `position`, which a tick has found to be too old. */
  dropBefore(position: number): void
}

/** The record that all items below the position `end` existed at the replicated time `at`. */
export interface AgeMark {
  readonly end: number
  readonly at: number
}

/** Tracks the ages of items with one mark per tick, which costs far less than one timer per item. */
export class Ages {
  marks: KeyTree<AgeMark> = createKeyTree()
  readonly #items: Aging

  constructor(items: Aging) {
    this.#items = items
  }

  get end(): number {
    return this.#items.end()
  }

  /** Whether some items wait for a tick to record their age. */
  get hasUnmarked(): boolean {
    return this.#items.maxAge() !== Infinity && this.#items.end() > this.#markedEnd()
  }

  /** Replicated time at which the oldest item must go, or `Infinity`. */
  get nextDue(): number {
    return (this.#oldest()?.at ?? Infinity) + this.#items.maxAge() + 1
  }

  /** Marks the items below `seen`, and removes at most `limit` items that are too old. */
  tick(now: number, seen: number, limit: number): void {
    const items = this.#items
    const end = Math.min(seen, items.end())
    if (items.maxAge() !== Infinity && end > this.#markedEnd()) this.marks.set(keyText(end), { end, at: now }, 0)
    for (let left = limit; left > 0 && this.nextDue <= now;) {
      const start = items.start()
      const count = Math.min(left, (this.#oldest() as AgeMark).end - start)
      items.dropBefore(start + count)
      left -= count
    }
    for (let left = limit, mark = this.marks.first(); left > 0 && mark !== undefined && mark.end <= items.start(); left--) {
      this.marks.delete(keyText(mark.end))
      mark = this.marks.first()
    }
  }

  /** Forgets all ages. A kind calls this when it starts to use its positions again. */
  clear(): void {
    this.marks = createKeyTree()
  }

  #markedEnd(): number {
    return Math.max(this.#items.start(), this.marks.last()?.end ?? 0)
  }

  /** Returns the mark of the oldest item that is kept. */
  #oldest(): AgeMark | undefined {
    const [first, start] = [this.marks.first(), this.#items.start()]
    if (start >= this.#items.end()) return undefined
    return first === undefined || first.end > start ? first : this.marks.entries(keyText(start + 1)).next().value?.[1]
  }
}
