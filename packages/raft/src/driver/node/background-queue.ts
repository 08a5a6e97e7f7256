import type { Clock } from '@mosaik/core'
import type { Steps } from '../../merging.ts'

/**
 * Keeps long jobs from blocking the event loop, by running only one step per event-loop iteration. All jobs of the node
 * share the queue, and their steps run in first-come order.
 */
export class BackgroundQueue {
  readonly #clock: Clock
  readonly #waiting: (() => void)[] = []
  #isArmed = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Resolves when it is the caller's turn to run the next step of its job. Each waiting caller gets an event-loop
   * iteration of its own.
   */
  next(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.push(resolve)
    this.#arm()
    return promise
  }

  /**
   * Runs the first step synchronously and each later step in its own event-loop iteration. Rejects with a step's error,
   * or with the signal's reason.
   */
  async run<Result>(steps: Steps<Result>, signal?: AbortSignal): Promise<Result> {
    for (;;) {
      signal?.throwIfAborted()
      const step = steps.next()
      if (step.done === true) return step.value
      await this.next()
    }
  }

  #arm(): void {
    if (this.#isArmed || this.#waiting.length === 0) return
    this.#isArmed = true
    this.#clock.after(0, () => {
      this.#isArmed = false
      this.#waiting.shift()?.()
      this.#arm()
    })
  }
}
