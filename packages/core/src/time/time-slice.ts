import { createFifo } from '../async/fifo.ts'
import type { Clock } from './clock.ts'

/** Time in milliseconds for which user code may be started back to back. */
const SLICE_MS = 10
/** Maximum number of waiting loops that continue in one slice. */
const MAX_RESUMED = 256

/** The time budget of all loops that start user code. Before each start, a loop does `if (slice.isOver) await slice.next()`. */
export interface TimeSlice {
  /** True if the budget is used up. The first read in an event-loop iteration starts the slice. */
  readonly isOver: boolean
  /**
   * Resolves after timers and the network have run, in a slice that has time left. Waiting loops continue one at a time,
   * in the order of their calls.
   */
  next(): Promise<void>
}

const slices = new WeakMap<Clock, TimeSlice>()

/** Returns the one time slice of `clock`. */
export function timeSlice(clock: Clock): TimeSlice {
  let slice = slices.get(clock)
  if (slice === undefined) slices.set(clock, (slice = new SharedSlice(clock)))
  return slice
}

class SharedSlice implements TimeSlice {
  readonly #clock: Clock
  readonly #waiting = createFifo<() => void>()
  /** End of the current slice on the monotonic clock, or undefined between slices. */
  #endsAt: number | undefined
  #isResuming = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isOver(): boolean {
    if (this.#endsAt !== undefined) return this.#clock.monotonic() >= this.#endsAt
    this.#start()
    return false
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      if (!this.#isResuming) this.#resumeLater()
    })
  }

  #start(): void {
    if (this.#endsAt === undefined) this.#clock.after(0, () => (this.#endsAt = undefined))
    this.#endsAt = this.#clock.monotonic() + SLICE_MS
  }

  /** Takes two steps, because a single one may end in the current event-loop iteration, before any timer has run. */
  #resumeLater(): void {
    this.#isResuming = this.#waiting.length > 0
    if (!this.#isResuming) return
    this.#clock.after(0, () => {
      // Each loop continues in a task of its own, so that the next task sees how much time it has used.
      const count = Math.min(this.#waiting.length, MAX_RESUMED)
      for (let i = 0; i < count; i++) {
        this.#clock.after(0, () => {
          if (i === 0) this.#start()
          if (!this.isOver) this.#waiting.shift()?.()
        })
      }
      this.#clock.after(0, () => this.#resumeLater())
    })
  }
}
