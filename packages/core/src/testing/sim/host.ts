import type { Clock } from '../../time/clock.ts'
import type { Prng } from '../../random/prng.ts'
import { MosaikError } from '../../check/error.ts'
import type { EventOwner, SimEvent } from './event-queue.ts'
import type { Timeline } from './timeline.ts'

export interface HostParts {
  readonly timeline: Timeline
  /** Wall-clock time at the start of the simulation, without any skew, in milliseconds since the epoch. */
  readonly startAt: number
  readonly index: number
  readonly label: string
  readonly address: string
  readonly prng: Prng
  readonly skewMs: number
  /** Speed of the host's clocks relative to virtual time. 1 means no drift. */
  readonly rate: number
}

/** One run of a simulated process. It can be paused or killed, and has its own clock. */
export class SimHost implements EventOwner {
  state: EventOwner['state'] = 'running'
  readonly backlog: SimEvent[] = []
  readonly index: number
  /** Name of the host in traces and logs. */
  readonly label: string
  /** Address of the machine, which stays the same when the process restarts. */
  readonly address: string
  readonly prng: Prng
  readonly clock: Clock
  /** Offset by which the host's wall clock is ahead, in milliseconds. */
  skewMs: number
  readonly #timeline: Timeline

  constructor({ timeline, startAt, index, label, address, prng, skewMs, rate }: HostParts) {
    this.#timeline = timeline
    this.index = index
    this.label = label
    this.address = address
    this.prng = prng
    this.skewMs = skewMs
    this.clock = timelineClock(timeline, this, () => startAt + this.skewMs, rate)
  }

  /** Runs `task` after `ms` milliseconds, unless this process has died by then. */
  after(ms: number, kind: string, task: () => void): SimEvent {
    return this.#timeline.after(ms * 1000, this, kind, task)
  }

  /** Runs `task` after the current simulation step, before virtual time advances. */
  endOfTurn(task: () => void): void {
    this.#timeline.endOfTurn(this, task)
  }

  cancel(event: SimEvent): void {
    this.#timeline.cancel(event)
  }
}

/**
 * Creates a clock that runs on virtual time. Its timers belong to the simulated process `owner`, if one is given.
 * `epochMs` returns the clock's wall-clock time at the start of the simulation. `rate` is its speed relative to virtual
 * time.
 */
export function timelineClock(timeline: Timeline, owner: EventOwner | undefined, epochMs: () => number, rate = 1): Clock {
  return {
    now: () => Math.floor(epochMs() + (timeline.now / 1000) * rate),
    isSimulated: true,
    monotonic: () => (timeline.now / 1000) * rate,
    after: (ms, task) => {
      if (Number.isNaN(ms))
        throw new MosaikError('ERR_INVALID_OPTION', 'the delay passed to clock.after is NaN; it must be a number of milliseconds')
      // A delay that rounded to zero would leave `monotonic` short of the caller's deadline for ever.
      const event = timeline.after(ms > 0 ? Math.max(1, (ms * 1000) / rate) : 0, owner, 'timer', task)
      return () => timeline.cancel(event)
    },
    turn: (task) => timeline.endOfTurn(owner, task),
  }
}
