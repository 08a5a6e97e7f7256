import type { PeerId } from '@mosaik/core'
import type { ItemPosition } from '../wire/messages.ts'

/** Maximum number of producers with a bookmark. Beyond it, the oldest is forgotten. */
const MAX_BOOKMARKS = 1_024

/** Remembers where a consumer was cut off from each producer, so that a later position tells how many items it has missed. */
export class Bookmarks {
  readonly #positions = new Map<PeerId, ItemPosition>()

  has(producer: PeerId): boolean {
    return this.#positions.has(producer)
  }

  set(producer: PeerId, position: ItemPosition): void {
    if (this.#positions.set(producer, position).size > MAX_BOOKMARKS) this.delete(this.#positions.keys().next().value as PeerId)
  }

  delete(producer: PeerId): void {
    this.#positions.delete(producer)
  }

  /** Moves a bookmark forward, and returns the number of items that it has passed. */
  advance(producer: PeerId, to: ItemPosition): number {
    const from = this.#positions.get(producer)
    if (from?.series !== to.series || to.index <= from.index) return 0
    this.#positions.set(producer, to)
    return to.index - from.index
  }
}
