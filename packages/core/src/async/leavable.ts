import { MosaikError } from '../check/error.ts'

const END: IteratorReturnResult<undefined> = Object.freeze({ done: true, value: undefined })

/**
 * Returns an async generator that ends as soon as its reader leaves, even while a `next()` is pending. Wrap every async generator of
 * the public API in it. A plain one queues `return()` behind the pending `next()`, so its reader would hang until another value arrives.
 *
 * `generate` must pass the signal `left` to its waits, so that it releases its resources too. The signal aborts with `ERR_CLOSED`
 * if the reader leaves during a `next()`. Whatever the generator yields or throws after that is discarded.
 */
export function leavable<T>(generate: (left: AbortSignal) => AsyncGenerator<T, void, undefined>): AsyncGenerator<T, void, undefined> {
  return new LeavableGenerator(generate)
}

class LeavableGenerator<T> implements AsyncGenerator<T, void, undefined> {
  readonly #leaving = new AbortController()
  readonly #source: AsyncGenerator<T, void, undefined>
  /** The functions that resolve the pending calls of `next()`, oldest first. The source settles its calls in the same order. */
  readonly #pending: ((result: IteratorResult<T, void>) => void)[] = []

  constructor(generate: (left: AbortSignal) => AsyncGenerator<T, void, undefined>) {
    this.#source = generate(this.#leaving.signal)
  }

  next(): Promise<IteratorResult<T, void>> {
    if (this.#leaving.signal.aborted) return Promise.resolve(END)
    return new Promise((resolve, reject) => {
      this.#pending.push(resolve)
      this.#source.next().then(
        (result) => this.#pending.shift()?.(result),
        (error: unknown) => {
          if (this.#pending.shift() !== undefined) reject(error)
        },
      )
    })
  }

  return(value?: void | PromiseLike<void>): Promise<IteratorResult<T, void>> {
    const ended = async (): Promise<IteratorReturnResult<void>> => ({ done: true, value: await value })
    if (this.#leaving.signal.aborted) return ended()
    // The source is idle, as at a `break`, so its `finally` blocks run before the reader continues.
    if (this.#pending.length === 0) return this.#source.return(value)
    for (const resolve of this.#pending.splice(0)) resolve(END)
    this.#leaving.abort(new MosaikError('ERR_CLOSED', 'the reader has left the iteration'))
    this.#source.return().catch(() => {}) // nobody is left to receive an error
    return ended()
  }

  async throw(error: unknown): Promise<never> {
    await this.return()
    throw error
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }
}
