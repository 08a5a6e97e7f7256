import { type Cutoff, isOver, type Timers } from '../../../machine/time/timers.ts'
import type { ReadableTree } from './tree-map.ts'

/** A view of a Map's tree without the entries whose timers are over. It changes nothing, and costs nothing to create. */
export class UnexpiredTree<V> implements ReadableTree<V> {
  readonly #tree: ReadableTree<V>
  readonly #timers: Timers
  readonly #cutoff: Cutoff

  constructor(tree: ReadableTree<V>, timers: Timers, cutoff: Cutoff) {
    this.#tree = tree
    this.#timers = timers
    this.#cutoff = cutoff
  }

  /** Each timer belongs to one entry. */
  get size(): number {
    return this.#tree.size - this.#timers.countOver(this.#cutoff)
  }

  clone(): UnexpiredTree<V> {
    return new UnexpiredTree(this.#tree.clone(), this.#timers.clone(), this.#cutoff)
  }

  has(text: string): boolean {
    return this.#shows(text) && this.#tree.has(text)
  }

  get(text: string): V | undefined {
    return this.#shows(text) ? this.#tree.get(text) : undefined
  }

  keys(): Iterable<string> {
    return Iterator.from(this.#tree.keys()).filter((text) => this.#shows(text))
  }

  values(): Iterable<V> {
    return Iterator.from(this.entries()).map(([, value]) => value)
  }

  // A range must end at its bound by itself. It would otherwise search all the expired entries behind it for one that is shown.
  *entries(from?: string, to?: string): Iterable<[string, V]> {
    for (const entry of this.#tree.entries(from)) {
      if (to !== undefined && entry[0] >= to) return
      if (this.#shows(entry[0])) yield entry
    }
  }

  *entriesDown(before: string, from: string = ''): Iterable<[string, V]> {
    for (const entry of this.#tree.entriesDown(before)) {
      if (entry[0] < from) return
      if (this.#shows(entry[0])) yield entry
    }
  }

  #shows(text: string): boolean {
    const timer = this.#timers.get(text)
    return timer === undefined || !isOver(timer, this.#cutoff)
  }
}
