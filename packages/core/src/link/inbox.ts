import { unwatchAbort, watchAbort } from '../async/shared-abort.ts'
import type { MosaikError } from '../check/error.ts'
import { createFifo } from '../async/fifo.ts'

/**
 * Keeps a small queued message from holding a large network chunk in memory. The message is copied if its underlying
 * buffer exceeds its own size by more than this factor.
 */
const MAX_WASTE = 8

interface Taker {
  readonly resolve: (message: Uint8Array) => void
  readonly reject: (reason: unknown) => void
}

/**
 * The receive queue of a link. A message waits here until `receive` is called. If the queue is empty, `receive` waits
 * for the next message. The link's flow-control window limits the size of the queue.
 */
export class LinkInbox {
  readonly #messages = createFifo<Uint8Array>()
  readonly #takers = new Set<Taker>()
  readonly #onTaken: (message: Uint8Array) => void
  #ended: MosaikError | undefined

  /** `onTaken` is called for every message that leaves the inbox, whether it is received or discarded. */
  constructor(onTaken: (message: Uint8Array) => void) {
    this.#onTaken = onTaken
  }

  get awaited(): boolean {
    return this.#takers.size > 0
  }

  push(message: Uint8Array): void {
    for (const taker of this.#takers) {
      this.#takers.delete(taker)
      taker.resolve(message)
      this.#onTaken(message)
      return
    }
    const held = message.buffer.byteLength
    this.#messages.push(message.length * MAX_WASTE < held ? message.slice() : message)
  }

  tryTake(): Uint8Array | undefined {
    const message = this.#messages.shift()
    if (message !== undefined) this.#onTaken(message)
    return message
  }

  take(signal: AbortSignal | undefined): Promise<Uint8Array> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    const message = this.tryTake()
    if (message !== undefined) return Promise.resolve(message)
    if (this.#ended !== undefined) return Promise.reject(this.#ended)
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#takers.delete(taker)
        reject(signal?.reason)
      }
      const done = (): void => unwatchAbort(signal, onAbort)
      const taker: Taker = { resolve: (bytes) => (done(), resolve(bytes)), reject: (reason) => (done(), reject(reason)) }
      this.#takers.add(taker)
      watchAbort(signal, onAbort)
    })
  }

  /** Discards all queued messages. */
  clear(): void {
    while (this.tryTake() !== undefined);
  }

  /** Marks the end of the link. Queued messages can still be taken; after them, `take` rejects with `reason`. */
  end(reason: MosaikError): void {
    this.#ended = reason
    for (const taker of this.#takers) taker.reject(reason)
    this.#takers.clear()
  }
}
