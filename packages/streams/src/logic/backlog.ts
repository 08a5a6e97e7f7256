import { createSlabAllocator } from '@mosaik/core'
import type { SlabAllocator } from '@mosaik/core'
import { RingBuffer } from './ring-buffer.ts'

/**
 * A subscription's items at its producer, in order: first those that were sent and are kept until the consumer node has confirmed
 * them, then those that wait to be sent. Subscriptions share an item, unless it would keep alive a block of the encoder that is mostly filled with other items.
 */
export class Backlog {
  /** Items and their numbers. */
  readonly #ring = new RingBuffer<Uint8Array>()
  readonly #slabs: SlabAllocator | undefined
  #keeps: boolean
  #bytes = 0
  #sent = 0
  #sentBytes = 0

  /** `keeps`: items stay after they were sent. `getsAll`: it receives every item of its producer, which has adopted them already. */
  constructor(keeps: boolean, getsAll: boolean = false) {
    this.#slabs = getsAll ? undefined : createSlabAllocator()
    this.#keeps = keeps
  }

  get keeps(): boolean {
    return this.#keeps
  }

  /** All items. */
  get size(): number {
    return this.#ring.size
  }

  /** Payloads of all items, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Items that wait to be sent. */
  get waiting(): number {
    return this.#ring.size - this.#sent
  }

  /** Items that were sent and are kept. */
  get sent(): number {
    return this.#sent
  }

  /** Payloads of these, in bytes. */
  get sentBytes(): number {
    return this.#sentBytes
  }

  /** Adds an item that waits. */
  push(bytes: Uint8Array, number: number): void {
    this.#ring.push(this.#slabs?.adopt(bytes) ?? bytes, number)
    this.#bytes += bytes.length
  }

  /** Adds an item that was sent without waiting; nothing else may wait. */
  pushSent(bytes: Uint8Array, number: number): void {
    if (!this.#keeps) return
    this.push(bytes, number)
    this.#count(bytes)
  }

  /** The next item to send; there must be one. */
  next(): Uint8Array {
    return this.#ring.at(this.#sent)
  }

  /** The number of the oldest item; there must be one. */
  firstNumber(): number {
    return this.#ring.firstNumber()
  }

  /** The number of that item. */
  nextNumber(): number {
    return this.#ring.numberAt(this.#sent)
  }

  /** The next item, which is sent now. */
  shift(): Uint8Array {
    if (!this.#keeps) return this.#drop()
    const bytes = this.next()
    this.#count(bytes)
    return bytes
  }

  /** The consumer node has every item below this number. */
  confirm(number: number): void {
    while (this.#sent > 0 && this.#ring.firstNumber() < number) {
      this.#sentBytes -= this.#drop().length
      this.#sent -= 1
    }
  }

  /** What was sent and is not confirmed waits again. */
  rewind(): void {
    this.#sent = 0
    this.#sentBytes = 0
  }

  /** Lets go of what was sent, now and from now on. */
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
