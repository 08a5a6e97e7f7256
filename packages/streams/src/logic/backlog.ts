import { createSlabAllocator, type SlabAllocator } from '@mosaik/core/internal'
import { RingBuffer } from './ring-buffer.ts'

/**
 * A producer's queue for one subscription. It holds the sent items that the consumer node has not yet acknowledged,
 * followed by the unsent items.
 *
 * The queues of all subscriptions normally refer to the same bytes of an item, without copying them. The exception is
 * an item whose bytes are a small view into a large buffer of the encoder. The queue copies such an item, because the
 * view would keep the whole buffer in memory.
 */
export class Backlog {
  /** The items, each with its sequence number. */
  readonly #ring = new RingBuffer<Uint8Array>()
  readonly #slabs: SlabAllocator | undefined
  #keeps: boolean
  #bytes = 0
  #sent = 0
  #sentBytes = 0

  /**
   * If `keeps` is true, sent items are retained until the consumer acknowledges them.
   *
   * If `getsAll` is true, the backlog stores items as they are. Otherwise it may copy them into its own buffers, to
   * store them compactly. Pass true if the items are compact already, which is the case when both of these hold:
   * - The producer has packed the items into shared buffers.
   * - This subscription has no filter, so it receives every item in those buffers.
   */
  constructor(keeps: boolean, getsAll: boolean = false) {
    this.#slabs = getsAll ? undefined : createSlabAllocator()
    this.#keeps = keeps
  }

  get keeps(): boolean {
    return this.#keeps
  }

  /** Number of items, sent and unsent. */
  get size(): number {
    return this.#ring.size
  }

  /** Total payload size of all items, sent and unsent, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Total payload size of the unsent items, in bytes. */
  get waitingBytes(): number {
    return this.#bytes - this.#sentBytes
  }

  /** Number of unsent items. */
  get waiting(): number {
    return this.#ring.size - this.#sent
  }

  /** Number of items that were sent and are not yet confirmed. */
  get sent(): number {
    return this.#sent
  }

  /** Total payload of the sent, unconfirmed items, in bytes. */
  get sentBytes(): number {
    return this.#sentBytes
  }

  /** Adds an unsent item. */
  push(bytes: Uint8Array, number: number): void {
    this.#ring.push(this.#slabs?.adopt(bytes) ?? bytes, number)
    this.#bytes += bytes.length
  }

  /**
   * Adds an item that has already been sent directly, without being queued first. Does nothing unless this backlog
   * keeps sent items until they are acknowledged. The backlog must have no unsent items.
   */
  pushSent(bytes: Uint8Array, number: number): void {
    if (!this.#keeps) return
    this.push(bytes, number)
    this.#count(bytes)
  }

  /** Returns the next unsent item, which must exist. */
  next(): Uint8Array {
    return this.#ring.at(this.#sent)
  }

  /** Returns the sequence number of the oldest item, which must exist. */
  firstNumber(): number {
    return this.#ring.firstNumber()
  }

  /** Returns the sequence number of the next unsent item. */
  nextNumber(): number {
    return this.#ring.numberAt(this.#sent)
  }

  /** Marks the next unsent item as sent, and returns it. */
  shift(): Uint8Array {
    if (!this.#keeps) return this.#drop()
    const bytes = this.next()
    this.#count(bytes)
    return bytes
  }

  /**
   * Releases the sent items whose sequence number is below `number`, because the consumer node has acknowledged them.
   */
  confirm(number: number): void {
    while (this.#sent > 0 && this.#ring.firstNumber() < number) {
      this.#sentBytes -= this.#drop().length
      this.#sent -= 1
    }
  }

  /** Marks all unacknowledged items as unsent, so that they are sent again. */
  rewind(): void {
    this.#sent = 0
    this.#sentBytes = 0
  }

  /** Releases all sent items, and stops retaining sent items from now on. */
  stopKeeping(): void {
    this.confirm(Number.POSITIVE_INFINITY)
    this.#keeps = false
  }

  clear(): void {
    this.#ring.clear()
    this.#bytes = 0
    this.rewind()
  }

  #drop(): Uint8Array {
    const bytes = this.#ring.shift()
    this.#bytes -= bytes.length
    return bytes
  }

  #count(bytes: Uint8Array): void {
    this.#sent += 1
    this.#sentBytes += bytes.length
  }
}
