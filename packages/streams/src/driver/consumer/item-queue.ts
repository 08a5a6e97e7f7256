import { RingBuffer } from '../../logic/ring-buffer.ts'
import type { Upstream } from './upstream.ts'

/** Someone who waits for an item. */
interface Waiter {
  /** The iteration that it is a step of. */
  readonly iteration?: object
  /** There is one: take it, or leave it. */
  onItem(): void
  onClose(reason?: Error): void
}

/** What an iteration that is over answers. */
export const END: IteratorResult<unknown, undefined> = Object.freeze({ done: true, value: undefined })

/** What has arrived for a consumer and its application has not taken, of all producers in the order of arrival. Bounded by the lanes. */
export class ItemQueue {
  /** Values, and their encoded sizes. */
  readonly #values = new RingBuffer<unknown>()
  readonly #upstreams = new RingBuffer<Upstream>()
  readonly #waiters = new Set<Waiter>()
  readonly #onTaken: (bytes: number) => void
  #closed: Error | undefined

  constructor(onTaken: (bytes: number) => void) {
    this.#onTaken = onTaken
  }

  get size(): number {
    return this.#values.size
  }

  /** Whoever asks now gets an item now. */
  get isServable(): boolean {
    return this.#values.size > 0 && this.#waiters.size === 0
  }

  get closed(): Error | undefined {
    return this.#closed
  }

  push(value: unknown, bytes: number, upstream: Upstream): void {
    if (this.#closed !== undefined) return
    this.#values.push(value, bytes)
    this.#upstreams.push(upstream, 0)
    if (this.#waiters.size > 0) this.#serve()
  }

  /** The oldest item; there must be one. */
  take(): unknown {
    const bytes = this.#values.firstNumber()
    const upstream = this.#upstreams.shift()
    const value = this.#values.shift()
    this.#onTaken(bytes)
    upstream.taken(bytes)
    return value
  }

  /** The next item, unless that is cut short; then nothing was taken. */
  next(signal: AbortSignal | undefined): Promise<unknown> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.isServable) return Promise.resolve(this.take())
    return this.#wait(() => this.take(), signal)
  }

  /** The next item for an iteration, or the end: of the queue, or of the iteration by `leave`. A signal would cost a listener for each wait. */
  step(iteration: object): Promise<IteratorResult<unknown, undefined>> {
    if (this.#closed !== undefined) return Promise.resolve(END)
    if (this.isServable) return Promise.resolve({ done: false, value: this.take() })
    return new Promise((resolve) => {
      this.#waiters.add({ iteration, onItem: () => resolve({ done: false, value: this.take() }), onClose: () => resolve(END) })
    })
  }

  /** Ends the steps of an iteration that wait, so that they swallow no item. */
  leave(iteration: object): void {
    for (const waiter of this.#waiters) {
      if (waiter.iteration !== iteration) continue
      this.#waiters.delete(waiter)
      waiter.onClose()
    }
  }

  /** Resolves when there is an item, which stays where it is. */
  ready(signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.#values.size > 0) return Promise.resolve()
    return this.#wait(() => {}, signal)
  }

  close(reason: Error): void {
    if (this.#closed !== undefined) return
    this.#closed = reason
    this.#values.clear()
    this.#upstreams.clear()
    for (const waiter of this.#waiters) waiter.onClose(reason)
    this.#waiters.clear()
  }

  #wait<R>(result: () => R, signal: AbortSignal | undefined): Promise<R> {
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#waiters.delete(waiter)
        reject(signal?.reason)
      }
      const done = (): void => signal?.removeEventListener('abort', onAbort)
      const waiter: Waiter = {
        onItem: () => (done(), resolve(result())),
        onClose: (reason) => (done(), reject(reason)),
      }
      signal?.addEventListener('abort', onAbort, { once: true })
      this.#waiters.add(waiter)
    })
  }

  #serve(): void {
    for (const waiter of this.#waiters) {
      if (this.#values.size === 0) return
      this.#waiters.delete(waiter)
      waiter.onItem()
    }
  }
}
