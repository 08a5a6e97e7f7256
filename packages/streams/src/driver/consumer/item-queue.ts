import type { Clock } from '@mosaik/core'
import { ReaderPace, unwatchAbort, watchAbort } from '@mosaik/core/internal'
import { RingBuffer } from '../../logic/ring-buffer.ts'
import type { Upstream } from './upstream.ts'

/** A pending read. */
interface Waiter {
  /** The async iterator that made this read, if any. */
  readonly iteration?: object
  /** Called when an item is available. The waiter may take it or leave it in the queue. */
  onItem(): void
  onClose(reason?: Error): void
}

/** The result that a finished iterator returns. */
export const END: IteratorResult<unknown, undefined> = Object.freeze({ done: true, value: undefined })

/**
 * A consumer's queue of received items that the application has not yet read. It holds the items of all producers, in
 * order of arrival. The queue has no limit of its own; each producer's `Upstream` limits how many items it adds.
 */
export class ItemQueue {
  /** The decoded items, each with its encoded size. */
  readonly #values = new RingBuffer<unknown>()
  readonly #upstreams = new RingBuffer<Upstream>()
  readonly #waiters = new Set<Waiter>()
  readonly #onTaken: (bytes: number) => void
  readonly #pace: ReaderPace
  /** True while reads wait for the next time slice. */
  #isPaused = false
  #closed: Error | undefined

  constructor(clock: Clock, onTaken: (bytes: number) => void) {
    this.#pace = new ReaderPace(clock)
    this.#onTaken = onTaken
  }

  get size(): number {
    return this.#values.size
  }

  /** Whether a read would get an item at once. */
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
    if (this.#waiters.size > 0 && !this.#isPaused) this.#serve()
  }

  /** Removes and returns the oldest item. The queue must not be empty. */
  take(): unknown {
    const bytes = this.#values.firstNumber()
    const upstream = this.#upstreams.shift()
    const value = this.#values.shift()
    this.#onTaken(bytes)
    upstream.taken(bytes)
    return value
  }

  /** Resolves to the next item. If the wait is aborted, no item is removed. */
  next(signal: AbortSignal | undefined): Promise<unknown> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.#hasTime() && this.isServable) return Promise.resolve(this.take())
    return this.#wait(() => this.take(), signal)
  }

  /**
   * Implements `next()` for an async iterator over this queue. `iteration` is an object that identifies that iterator.
   *
   * Resolves to the next item. Resolves to `END` instead if the queue is closed, or if `leave(iteration)` is called
   * during the wait.
   *
   * Use `leave` to cancel a wait. This method takes no abort signal, because it would have to add a listener to the
   * signal for every wait.
   */
  step(iteration: object): Promise<IteratorResult<unknown, undefined>> {
    if (this.#closed !== undefined) return Promise.resolve(END)
    if (this.#hasTime() && this.isServable) return Promise.resolve({ done: false, value: this.take() })
    return new Promise((resolve) => {
      this.#waiters.add({ iteration, onItem: () => resolve({ done: false, value: this.take() }), onClose: () => resolve(END) })
    })
  }

  /**
   * Called when the application stops iterating. Resolves that iterator's pending `next()` calls as done. Otherwise
   * they would take later items from the queue, and nobody would read those items.
   */
  leave(iteration: object): void {
    for (const waiter of this.#waiters) {
      if (waiter.iteration !== iteration) continue
      this.#waiters.delete(waiter)
      waiter.onClose()
    }
  }

  /** Resolves when an item is available, without removing it. */
  ready(signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    if (this.#closed !== undefined) return Promise.reject(this.#closed)
    if (this.#hasTime() && this.#values.size > 0) return Promise.resolve()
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

  /** Returns false if a read must let timers and the network run first. Waiting reads are served after that. */
  #hasTime(): boolean {
    if (this.#isPaused) return false
    const pause = this.#pace.pause(this.#values.size > 0)
    if (pause === undefined) return true
    this.#isPaused = true
    void pause.then(() => {
      this.#isPaused = false
      this.#serve()
    })
    return false
  }

  #wait<R>(result: () => R, signal: AbortSignal | undefined): Promise<R> {
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#waiters.delete(waiter)
        reject(signal?.reason)
      }
      const done = (): void => unwatchAbort(signal, onAbort)
      const waiter: Waiter = {
        onItem: () => (done(), resolve(result())),
        onClose: (reason) => (done(), reject(reason)),
      }
      watchAbort(signal, onAbort)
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
