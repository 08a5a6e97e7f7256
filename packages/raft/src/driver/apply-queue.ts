import { createFifo } from '@mosaik/core'
import type { Steps } from '../merging.ts'
import type { BackgroundQueue } from './background-queue.ts'

/** Steps of long work that run at once. A small state is merged without a pause. */
const SYNCHRONOUS_STEPS = 4

/** A task returns the steps that remain of it, if it is long work. */
type Task = () => Steps<void> | void

/**
 * Keeps the order of what a member does to its state. Tasks run at once, unless long work such as a merge is under way: then they wait for it,
 * while replication and elections continue. The waiting tasks refer to entries that the log holds anyway.
 */
export class ApplyQueue {
  readonly #background: BackgroundQueue
  readonly #onFailed: (error: Error) => void
  readonly #waiting = createFifo<Task>()
  #busy: { readonly stop: AbortController; readonly done: Promise<void> } | undefined

  constructor(background: BackgroundQueue, onFailed: (error: Error) => void) {
    this.#background = background
    this.#onFailed = onFailed
  }

  /** Throws what a task throws while it runs at once. */
  push(task: Task): void {
    if (this.#busy !== undefined) return this.#waiting.push(task)
    const steps = task()
    if (steps === undefined) return
    for (let i = 0; i < SYNCHRONOUS_STEPS; i++) if (steps.next().done === true) return
    const stop = new AbortController()
    const done = this.#drain(steps, stop.signal).catch((error: unknown) => {
      if (!stop.signal.aborted) this.#onFailed(error as Error)
    })
    this.#busy = { stop, done }
  }

  /** Resolves when no task waits. Never rejects. */
  async drained(): Promise<void> {
    await this.#busy?.done
  }

  /** Abandons the long work and the waiting tasks: a snapshot has replaced the state, or the member has ended. */
  clear(): void {
    this.#busy?.stop.abort()
    this.#busy = undefined
    this.#waiting.clear()
  }

  async #drain(first: Steps<void>, signal: AbortSignal): Promise<void> {
    await this.#background.next()
    await this.#background.run(this.#steps(first), signal)
  }

  *#steps(first: Steps<void>): Steps<void> {
    yield* first
    for (let count = 1, task = this.#waiting.shift(); task !== undefined; count++, task = this.#waiting.shift()) {
      yield* task() ?? []
      if (count % 64 === 0) yield
    }
    this.#busy = undefined
  }
}
