import { sleep } from '../async/wait.ts'
import { MosaikError } from '../check/error.ts'
import type { Prng } from '../random/prng.ts'
import { backoff } from '../time/backoff.ts'
import type { Clock } from '../time/clock.ts'

export interface RenewalSteps {
  readonly clock: Pick<Clock, 'after'>
  readonly prng: Prng
  /** Lifetime of each ticket, in ms. */
  readonly lifetime: number
  /** Resolves when the current ticket is due for renewal. Default: after half of its lifetime. */
  due?(): Promise<void>
  /** Obtains and publishes the next ticket. */
  renew(): Promise<void>
  /** Reports a failed attempt, which is repeated after `delay` ms. */
  failed(error: unknown, delay: number): void
}

/**
 * Renews a ticket until the signal aborts or a step rejects with `ERR_CLOSED`. Even with the longest delay after a
 * failure, eight attempts fit into the second half of a ticket's lifetime.
 */
export async function renewTickets(steps: RenewalSteps, signal: AbortSignal): Promise<void> {
  const { clock, prng, lifetime } = steps
  const isOver = (error: unknown): boolean => signal.aborted || MosaikError.is(error, 'ERR_CLOSED')
  try {
    for (;;) {
      await (steps.due?.() ?? sleep(clock, lifetime / 2, { signal }))
      for (const delay of backoff({ initial: lifetime / 256, factor: 2, max: lifetime / 16, jitter: 0.2 }, prng)) {
        try {
          await steps.renew()
          break
        } catch (error) {
          if (isOver(error)) return
          steps.failed(error, Math.round(delay))
          await sleep(clock, delay, { signal })
        }
      }
    }
  } catch (error) {
    if (!isOver(error)) throw error
  }
}
