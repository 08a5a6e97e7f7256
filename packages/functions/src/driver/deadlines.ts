import type { Clock } from '@mosaik/core'
import { Alarm } from '@mosaik/core/internal'

/** Each scan of the calls is followed by a pause of 1 ms for this many calls, up to `MAX_PAUSE_MS`. */
const CALLS_PER_MS = 100
const MAX_PAUSE_MS = 100

/** A call that `CallDeadlines` wakes at a certain time. */
export interface DueCall {
  /** Monotonic time at which `onDue` is called. */
  dueAt: number
  /** Position in the list of `CallDeadlines`, or -1 if the call is not in it. */
  slot: number
  onDue(now: number): void
}

/** Serves the deadlines of all calls of a node with one timer. Adding and removing a call take constant time. */
export class CallDeadlines {
  readonly #clock: Clock
  readonly #calls: DueCall[] = []
  readonly #closed = new AbortController()
  readonly #alarm: Alarm
  #pausedUntil = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
    this.#alarm = new Alarm(clock, this.#closed.signal, this.#scan)
  }

  /** Schedules `call.onDue` for the time `at`, in place of any earlier schedule. `Infinity` cancels it. */
  set(call: DueCall, at: number): void {
    call.dueAt = at
    if (at === Infinity) return this.#remove(call)
    if (call.slot < 0) call.slot = this.#calls.push(call) - 1
    this.#arm(at)
  }

  close(): void {
    this.#closed.abort()
  }

  #remove(call: DueCall): void {
    if (call.slot < 0) return
    const last = this.#calls.pop() as DueCall
    if (last !== call) this.#calls[(last.slot = call.slot)] = last
    call.slot = -1
  }

  #arm(at: number): void {
    this.#alarm.ringBy(Math.max(at, this.#pausedUntil))
  }

  readonly #scan = (): void => {
    const now = this.#clock.monotonic()
    this.#pausedUntil = now + Math.min(this.#calls.length / CALLS_PER_MS, MAX_PAUSE_MS)
    for (const call of this.#calls.filter(({ dueAt }) => dueAt <= now)) {
      if (call.dueAt > now) continue // an earlier callback of this scan has ended or rescheduled the call
      this.set(call, Infinity)
      call.onDue(now)
    }
    this.#arm(this.#calls.reduce((earliest, { dueAt }) => Math.min(earliest, dueAt), Infinity))
  }
}
