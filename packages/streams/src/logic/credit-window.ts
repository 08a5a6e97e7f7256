/** An amount of queue space or credit, in items and in encoded bytes. */
export interface Capacity {
  readonly items: number
  readonly bytes: number
}

/**
 * Tracks a subscription's flow-control credit: how many items and bytes the producer may still send. The consumer node
 * grants credit, and each sent item uses some of it. Both sides use this class. The producer checks whether it may
 * send, and the consumer node decides when to grant more.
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

  /**
   * Whether the producer still has enough credit (items and bytes that it may send), so that the consumer node need not
   * grant more yet. Enough means more than three quarters of `whole`, the maximum credit.
   */
  isAmple(whole: Capacity): boolean {
    return this.#items * 4 > whole.items * 3 && this.#bytes * 4 > whole.bytes * 3
  }

  /**
   * Returns the additional credit (items and bytes that the producer may send) that would let the producer fill `room`,
   * the free space in the consumer's queue. Returns undefined if the producer already has that much. The result is
   * never negative, because credit cannot be taken back.
   */
  missing(room: Capacity): Capacity | undefined {
    const items = Math.max(0, room.items - this.#items)
    const bytes = Math.max(0, room.bytes - this.#bytes)
    return items === 0 && bytes === 0 ? undefined : { items, bytes }
  }
}

/**
 * Returns how much the producer may send on a subscription that several consumers share. `rooms` holds the free queue
 * space of each consumer. If the producer waits for slow consumers (`waits`), the result is the smallest free space.
 * Otherwise it is the largest.
 */
export function commonCapacity(rooms: readonly Capacity[], waits: boolean): Capacity {
  const pick = waits ? Math.min : Math.max
  if (rooms.length === 0) return { items: 0, bytes: 0 }
  return { items: pick(...rooms.map((room) => room.items)), bytes: pick(...rooms.map((room) => room.bytes)) }
}
