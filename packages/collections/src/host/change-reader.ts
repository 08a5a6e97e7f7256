import type { WaitOptions } from '@mosaik/core'
import type { Change } from '../types/index.ts'
import type { LocalCopy } from './local-copy.ts'

/**
 * An iterator over a handle's changes. It ends when the handle closes, even if other handles keep the replica running.
 */
export class ChangeReader implements AsyncIterableIterator<Change> {
  readonly #replica: LocalCopy<unknown>
  readonly #source: ReturnType<LocalCopy<unknown>['changes']>
  readonly #signal: AbortSignal | undefined
  readonly #onLeft: () => void
  readonly #left = new AbortController()

  constructor(replica: LocalCopy<unknown>, wait: WaitOptions, onLeft: () => void) {
    this.#replica = replica
    this.#source = replica.changes(wait)
    this.#signal = wait.signal
    this.#onLeft = onLeft
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async next(): Promise<IteratorResult<Change, undefined>> {
    try {
      const step = await this.#source.changes.next()
      if (step.done !== true && (!this.#replica.isLoading || (await this.#hasLoaded())))
        return { done: false, value: typeof step.value === 'function' ? step.value() : step.value }
      return await this.return()
    } catch (error) {
      await this.return()
      throw error
    }
  }

  async return(): Promise<IteratorResult<Change, undefined>> {
    if (!this.#left.signal.aborted) {
      this.#left.abort(null)
      this.#source.left()
      this.#onLeft()
    }
    await this.#source.changes.return?.()
    return { done: true, value: undefined }
  }

  /** Holds a change back until the loop can read the collection. Resolves with false if the loop or the replica ends first. */
  async #hasLoaded(): Promise<boolean> {
    const signal = AbortSignal.any([this.#left.signal, ...(this.#signal === undefined ? [] : [this.#signal])])
    try {
      await this.#replica.untilLoaded({ signal })
      return true
    } catch {
      this.#signal?.throwIfAborted()
      return false
    }
  }
}
