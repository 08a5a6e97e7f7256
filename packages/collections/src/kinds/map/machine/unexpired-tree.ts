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

  entries(from?: string): Iterable<[string, V]> {
    return Iterator.from(this.#tree.entries(from)).filter(([text]) => this.#shows(text))
  }

  entriesDown(before: string): Iterable<[string, V]> {
    return Iterator.from(this.#tree.entriesDown(before)).filter(([text]) => this.#shows(text))
  }

  #shows(text: string): boolean {
    const timer = this.#timers.get(text)
    return timer === undefined || !isOver(timer, this.#cutoff)
  }
}
