/** An amount of queue space or credit, in items and in encoded bytes. */
export interface Capacity {
  readonly items: number
  readonly bytes: number
}

/**
 * The credit that a producer has left. The consumer node grants it, and each item spends some. Both ends keep the same
 * account; the consumer node uses it to decide when a new grant is worth a message.
 */
export class CreditWindow {
  #items = 0
  #bytes = 0

  get items(): number {
    return this.#items
  }

  get bytes(): number {
    return this.#bytes
  }

  grant(more: Capacity): void {
    this.#items += more.items
    this.#bytes += more.bytes
  }

  allows(size: number): boolean {
    return this.#items > 0 && this.#bytes >= size
  }

  spend(size: number): void {
    this.#items -= 1
    this.#bytes -= size
  }

  /** Whether the producer still has more than three quarters of `whole` as credit, so that no grant is needed yet. */
  isAmple(whole: Capacity): boolean {
    return this.#items * 4 > whole.items * 3 && this.#bytes * 4 > whole.bytes * 3
  }

  /** Returns the grant that raises the credit to `room`, or undefined if none is needed. Credit is never taken back. */
  missing(room: Capacity): Capacity | undefined {
    const items = Math.max(0, room.items - this.#items)
    const bytes = Math.max(0, room.bytes - this.#bytes)
    return items === 0 && bytes === 0 ? undefined : { items, bytes }
  }
}

/**
 * Returns the capacity of a subscription that several consumers share: the smallest of theirs if the producer waits for
 * all, otherwise the largest.
 */
export function commonCapacity(rooms: readonly Capacity[], waits: boolean): Capacity {
  const pick = waits ? Math.min : Math.max
  if (rooms.length === 0) return { items: 0, bytes: 0 }
  return { items: pick(...rooms.map((room) => room.items)), bytes: pick(...rooms.map((room) => room.bytes)) }
}
