import { createFifo } from '@mosaik/core/internal'

/** A function that starts reading items. It is called once, and the items end when the signal aborts. */
export type AsyncSource<T> = (signal: AbortSignal) => AsyncIterable<T>

/** Buffers items from a source in the background, so that the caller never blocks on a source that stalls. */
export class ReadAhead<T> {
  /** Resolves when the first item has been read, or the source has ended or failed. */
  readonly begun: Promise<void>
  readonly #size: number
  readonly #read = createFifo<T>()
  readonly #control = new AbortController()
  #end: { readonly error?: unknown } | undefined
  #goOn = (): void => {}

  /** Starts reading, and buffers at most `size` items. */
  constructor(source: AsyncSource<T>, size: number) {
    this.#size = size
    const { promise, resolve } = Promise.withResolvers<void>()
    this.begun = promise
    void this.#pump(source, resolve)
  }

  /** Returns the next buffered item, or undefined if there is none yet. */
  take(): T | undefined {
    const item = this.#read.shift()
    if (this.#read.length <= this.#size / 2) this.#goOn()
    return item
  }

  /**
   * Returns whether the source has ended and the buffer is empty. If the source failed, throws its error at that point.
   */
  isOver(): boolean {
    if (this.#end === undefined || this.#read.length > 0) return false
    if ('error' in this.#end) throw this.#end.error
    return true
  }

  /** Stops reading from the source. */
  stop(): void {
    this.#control.abort()
    this.#goOn()
  }

  async #pump(source: AsyncSource<T>, onBegun: () => void): Promise<void> {
    const { signal } = this.#control
    try {
      for await (const item of source(signal)) {
        this.#read.push(item)
        onBegun()
        if (signal.aborted) break
        if (this.#read.length === this.#size) await new Promise<void>((resolve) => (this.#goOn = resolve))
      }
      this.#end = {}
    } catch (error) {
      this.#end = { error }
    }
    onBegun()
  }
}
