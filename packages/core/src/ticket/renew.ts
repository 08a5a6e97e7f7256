import { sleep } from '../async/wait.ts'
import { MosaikError } from '../check/error.ts'
import type { Prng } from '../random/prng.ts'
import { backoff } from '../time/backoff.ts'
import type { Clock } from '../time/clock.ts'
import type { HeldTickets } from './held.ts'

/** Longest time between two readings of the wall clock, in ms. Timers do not count the time that a machine sleeps. */
const WALL_CLOCK_MS = 10_000

export interface RenewalSteps {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly prng: Prng
  readonly held: HeldTickets
  /** Obtains the next ticket, and adds it to `held`. */
  renew(): Promise<void>
  /** Reports a failed attempt, which is repeated after `delay` ms. */
  failed(error: unknown, delay: number): void
}

/**
 * Renews a ticket until the signal aborts or a step rejects with `ERR_CLOSED`. Even with the longest delay after a
 * failure, eight attempts fit into half of a ticket's lifetime.
 */
export async function renewTickets(steps: RenewalSteps, signal: AbortSignal): Promise<void> {
  const { clock, prng, held } = steps
  const isOver = (error: unknown): boolean => signal.aborted || MosaikError.is(error, 'ERR_CLOSED')
  try {
    for (;;) {
      await pause(steps, held.dueAt - clock.now(), signal)
      const max = held.retryMs
      for (const interval of backoff({ initial: max / 16, factor: 2, max, jitter: 0.2 }, prng)) {
        const start = clock.now()
        try {
          await steps.renew()
          break
        } catch (error) {
          if (isOver(error)) return
          const delay = Math.max(0, interval - Math.max(0, clock.now() - start))
          steps.failed(error, Math.round(delay))
          await pause(steps, delay, signal)
        }
      }
    }
  } catch (error) {
    if (!isOver(error)) throw error
  }
}

/** Waits until the timers or the wall clock have advanced by `ms`, and removes the tickets that expire meanwhile. */
async function pause({ clock, held }: RenewalSteps, ms: number, signal: AbortSignal): Promise<void> {
  const end = clock.now() + ms
  let left = Math.max(0, ms)
  do {
    const now = clock.now()
    const step = Math.min(left, Math.ceil(held.prune(now) - now), WALL_CLOCK_MS)
    await sleep(clock, step, { signal })
    left = Math.min(left - step, end - clock.now())
  } while (left > 0)
}
