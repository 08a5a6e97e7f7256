import { uptime } from 'node:os'
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import { withoutContext } from '../async/context.ts'
import type { Clock } from '../time/clock.ts'

// A test's fake timers must not take a node's timers. Those would be lost with the fake clock, and never be armed again.
const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers

/** Longest delay that `setTimeout` supports. Node fires longer timers immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

/** The real clock. Its pending timers keep the process alive. Tasks run in no async context. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  uptime: () => {
    try {
      return uptime() * 1_000
    } catch {
      return undefined // some sandboxes deny it
    }
  },
  after: (ms, task) => {
    if (ms <= 0) {
      const immediate = withoutContext(() => setImmediate(task))
      return () => clearImmediate(immediate)
    }
    let timer: NodeJS.Timeout
    const arm = (left: number): void => {
      const step = Math.min(left, LONGEST_TIMER_MS)
      timer = setTimeout(() => (left > step ? arm(left - step) : task()), step)
    }
    withoutContext(arm, ms)
    return () => clearTimeout(timer)
  },
  turn: (task) => {
    withoutContext(() => setImmediate(task))
  },
}
