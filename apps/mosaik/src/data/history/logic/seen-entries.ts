import type { Part } from '../wire/rounds.ts'

const MAX_BASES = 8

/** Recognizes the entries of one group that a history has twice. That happens while a new base is copied, and the old one continues. */
export class SeenEntries {
  /** The indexes that each of the latest bases has had: those above `after`, up to `index`. */
  readonly #ranges = new Map<string, Pick<Part, 'after' | 'index'>>()

  /** Records a part, and returns a function that says whether it is the first to have an entry. */
  add({ base, after, index, ended }: Part): (index: number) => boolean {
    const earlier = [...this.#ranges.values()]
    this.#ranges.set(base, { after: this.#ranges.get(base)?.after ?? after, index })
    // Another lineage has other entries at the same indexes.
    if (ended === 'differs') this.#ranges.delete(base)
    if (this.#ranges.size > MAX_BASES) this.#ranges.delete(this.#ranges.keys().next().value as string)
    return (entry) => !earlier.some((range) => range.after < entry && entry <= range.index)
  }
}
