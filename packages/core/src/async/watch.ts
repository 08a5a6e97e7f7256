import { MosaikError, otherCopyError } from '../check/error.ts'
import { callUser } from '../log/logger.ts'

export interface WaitOptions {
  signal?: AbortSignal
}

/** A value that changes. Readers see the latest one; values in between may be skipped. */
export interface Watch<T> extends AsyncIterable<T> {
  readonly value: T
  /** The next value that is set after this call. Rejects with `ERR_CLOSED` when the owner closes. */
  changed(options?: WaitOptions): Promise<T>
  /** The first value, beginning with the current one, that satisfies `predicate`. */
  until(predicate: (value: T) => boolean, options?: WaitOptions): Promise<T>
}

/** The owner's end of a watch. */
export interface WatchSource<T> extends Watch<T> {
  /** Sets the value and wakes everyone, unless `Object.is` says that nothing changed. */
  set(value: T): void
  /**
   * Calls `listener` synchronously after every change. Returns what removes it. What a listener throws is logged; the others hear the change
   * all the same.
   */
  listen(listener: (value: T) => void): () => void
  /** Ends iterations and rejects waits with `reason` (default `ERR_CLOSED`). The last value stays readable. */
  close(reason?: Error): void
}

/** A watch with this first value. */
export function createWatch<T>(initial: T): WatchSource<T> {
  return new ValueWatch(initial)
}

/**
 * A watch of `f(value)`, recomputed when its source is set and unchanged while `Object.is` says the result is the same.
 * It ends with its source; closing it lets go of the source. When `f` throws, now that is thrown here; later it is logged, and the value stays
 * as it was.
 */
export function mapWatch<T, U>(source: Watch<T>, f: (value: T) => U): WatchSource<U> {
  if (!(source instanceof ValueWatch)) {
    if (typeof (source as Partial<ValueWatch<T>> | undefined)?.subscribe === 'function' && 'until' in source)
      throw otherCopyError('the watch')
    throw new MosaikError('ERR_INVALID_OPTION', 'mapWatch takes watches made by createWatch or mapWatch')
  }
  let stop = (): void => {}
  const mapped = new ValueWatch(f(source.value), () => stop())
  stop = (source as ValueWatch<T>).subscribe({
    next: (value) => callUser('the function of a mapped watch', () => mapped.set(f(value))),
    end: (reason) => mapped.close(reason),
  })
  return mapped
}

/** Someone who follows a watch. `end` comes once, last, and never after the follower has left. */
interface Subscriber<T> {
  next(value: T): void
  end(reason: Error): void
}

class ValueWatch<T> implements WatchSource<T> {
  #value: T
  #version = 0
  #ended: Error | undefined
  readonly #subscribers = new Set<Subscriber<T>>()
  readonly #onClose: (() => void) | undefined

  constructor(initial: T, onClose?: () => void) {
    this.#value = initial
    this.#onClose = onClose
  }

  get value(): T {
    return this.#value
  }

  set(value: T): void {
    if (this.#ended !== undefined || Object.is(this.#value, value)) return
    this.#value = value
    const version = ++this.#version
    for (const subscriber of [...this.#subscribers]) {
      if (this.#version !== version) return // a follower has set a newer value, and everyone has seen that one
      if (this.#subscribers.has(subscriber)) subscriber.next(value)
    }
  }

  listen(listener: (value: T) => void): () => void {
    return this.subscribe({ next: (value) => callUser('a listener of a watch', () => listener(value)), end() {} })
  }

  close(reason: Error = new MosaikError('ERR_CLOSED', 'the watch was closed by its owner')): void {
    if (this.#ended !== undefined) return
    this.#ended = reason
    const subscribers = [...this.#subscribers]
    this.#subscribers.clear()
    this.#onClose?.()
    for (const subscriber of subscribers) subscriber.end(reason)
  }

  changed(options: WaitOptions = {}): Promise<T> {
    return this.#next(() => true, options.signal)
  }

  until(predicate: (value: T) => boolean, options: WaitOptions = {}): Promise<T> {
    return new Promise<T>((resolve) => {
      options.signal?.throwIfAborted()
      resolve(predicate(this.#value) ? this.#value : this.#next(predicate, options.signal))
    })
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
    let seen = -1
    for (;;) {
      if (seen === this.#version) {
        if (this.#ended !== undefined) return
        try {
          await this.changed()
        } catch (error) {
          if (error === this.#ended) return
          throw error
        }
      }
      seen = this.#version
      yield this.#value
    }
  }

  /** Internal to this file: follows changes and the end. */
  subscribe(subscriber: Subscriber<T>): () => void {
    if (this.#ended !== undefined) {
      subscriber.end(this.#ended)
      return () => {}
    }
    this.#subscribers.add(subscriber)
    return () => void this.#subscribers.delete(subscriber)
  }

  #next(predicate: (value: T) => boolean, signal: AbortSignal | undefined): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      signal?.throwIfAborted()
      let leave = (): void => {}
      const onAbort = (): void => (leave(), reject(signal?.reason))
      const settled = (): void => {
        leave()
        signal?.removeEventListener('abort', onAbort)
      }
      leave = this.subscribe({
        next: (value) => {
          try {
            if (!predicate(value)) return
          } catch (error) {
            settled()
            reject(error)
            return
          }
          settled()
          resolve(value)
        },
        end: (reason) => (settled(), reject(reason)),
      })
      if (this.#ended === undefined) signal?.addEventListener('abort', onAbort, { once: true })
    })
  }
}
