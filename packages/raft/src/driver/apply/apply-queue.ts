import { type Clock, sleep } from '@mosaik/core'
import { createFifo } from '@mosaik/core/internal'
import type { Steps } from '../../merging.ts'
import type { BackgroundQueue } from '../node/background-queue.ts'

/**
 * Number of steps that a long task runs synchronously, within `STEP_MS`, before it continues in the background. The
 * number is chosen so that merging a small state from another lineage finishes within these steps, without yielding to
 * the event loop.
 */
const SYNCHRONOUS_STEPS = 4
/** Time after which a step starts no further entry or task, ms. */
export const STEP_MS = 4

/**
 * A task that changes the replicated state. A long-running task returns a generator that performs the rest of its work
 * in steps.
 */
type Task = () => Steps<void> | void

/**
 * Runs the tasks that change a member's state, one at a time and in order.
 *
 * A task normally runs at once. While a long task, such as a merge, a large removal or a long log, runs, further
 * tasks are queued. Replication and elections continue meanwhile.
 *
 * Queued tasks use little memory, since they refer to entries that the log holds anyway.
 */
export class ApplyQueue {
  readonly #background: BackgroundQueue
  readonly #clock: Clock
  readonly #onFailed: (error: Error) => void
  readonly #waiting = createFifo<Task>()
  #busy: { readonly stop: AbortController; readonly done: Promise<void> } | undefined
  #pause: Promise<void> | undefined

  constructor(background: BackgroundQueue, clock: Clock, onFailed: (error: Error) => void) {
    this.#clock = clock
    this.#background = background
    this.#onFailed = onFailed
  }

  /** Runs or queues a task. An error from the synchronous part of the task is thrown to the caller. */
  push(task: Task): void {
    if (this.#busy !== undefined) return this.#waiting.push(task)
    const steps = task()
    if (steps === undefined) return
    const until = this.#clock.monotonic() + STEP_MS
    for (let i = 0; i < SYNCHRONOUS_STEPS && this.#clock.monotonic() < until; i++) if (steps.next().done === true) return
    const stop = new AbortController()
    const done = this.#drain(steps, stop.signal).catch((error: unknown) => {
      if (!stop.signal.aborted) this.#onFailed(error as Error)
    })
    this.#busy = { stop, done }
  }

  /** Returns the steps with which the running task waits for `ms`. */
  *pause(ms: number): Steps<void> {
    this.#pause = sleep(this.#clock, ms)
    while (this.#pause !== undefined) yield
  }

  /** Resolves when the queue is empty. Never rejects. */
  async drained(): Promise<void> {
    await this.#busy?.done
  }

  /** Abandons the running task and all queued ones. Used when a snapshot replaces the state or the member stops. */
  clear(): void {
    this.#busy?.stop.abort()
    this.#busy = undefined
    this.#pause = undefined
    this.#waiting.clear()
  }

  async #drain(first: Steps<void>, signal: AbortSignal): Promise<void> {
    const steps = this.#steps(first)
    do {
      await (this.#pause ?? this.#background.next())
      signal.throwIfAborted()
      this.#pause = undefined
    } while (steps.next().done !== true)
  }

  *#steps(first: Steps<void>): Steps<void> {
    yield* first
    let began = this.#clock.monotonic()
    for (let count = 1, task = this.#waiting.shift(); task !== undefined; count++, task = this.#waiting.shift()) {
      yield* task() ?? []
      if (count % 64 !== 0 && this.#clock.monotonic() - began < STEP_MS) continue
      yield
      began = this.#clock.monotonic()
    }
    this.#busy = undefined
  }
}
