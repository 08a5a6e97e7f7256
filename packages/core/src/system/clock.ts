import { uptime } from 'node:os'
import { withoutContext } from '../async/context.ts'
import type { Clock } from '../time/clock.ts'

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
