import type { Clock } from '@mosaik/core'
import { GivenUp } from './calls.ts'
import type { CallConditions } from './calls.ts'
import type { Draw } from './draw.ts'

/** The ways in which one call in a burst (many simultaneous calls) can differ from the ordinary calls. */
const ODDITIES = [
  'aborted',
  'aborts at once',
  'aborts after the burst',
  'aborts in flight',
  'short timeout',
  'unencodable',
  'large',
] as const
/** Maximum number of large commands in one burst of simultaneous calls. */
const MAX_LARGE = 3

export interface Burst {
  readonly draw: Draw
  readonly size: number
  /** The clock of the calling process. */
  readonly clock: Clock
  /** Timeout of the burst's ordinary calls, ms. An ordinary call is one that the simulator gives no reason to fail. */
  readonly timeout: number
  /** Approximate duration of one call, in ms. */
  readonly flightMs: number
  /** The sizes of large commands to choose from, in bytes. */
  readonly largeBytes: readonly number[]
  /**
   * Makes one call under the conditions `limits`, and resolves when it has ended. `isOrdinary` is true if those
   * conditions give the call no reason to fail.
   */
  readonly call: (limits: CallConditions, isOrdinary: boolean) => Promise<unknown>
}

/**
 * Picks a random number of calls to make at once. Most bursts are small, to keep simulations fast. The largest do not
 * fit into one network frame.
 */
export function drawBurstSize(draw: Draw): number {
  const share = draw.float(0, 1)
  if (share < 0.55) return draw.int(2, 8)
  if (share < 0.9) return draw.int(9, 40)
  return share < 0.99 ? draw.int(41, 300) : draw.int(1_025, 1_300)
}

/** Makes the calls of a burst in one event-loop iteration. Resolves when all have ended. */
export async function playBurst({ draw, size, clock, timeout, flightMs, largeBytes, call }: Burst): Promise<void> {
  const oddShare = draw.pick([0, 0.05, 0.4])
  const plain: CallConditions = { timeout, signal: draw.chance(0.3) ? new AbortController().signal : undefined }
  const abort = (controller: AbortController): void => controller.abort(new GivenUp(clock.monotonic()))
  // Several calls share each of these two abort signals.
  const [afterBurst, inFlight] = [new AbortController(), new AbortController()]
  let large = 0
  const next = (): Promise<unknown> => {
    const oddity = draw.chance(oddShare) ? draw.pick(ODDITIES) : undefined
    if (oddity === 'aborted') return call({ timeout, signal: AbortSignal.abort(new GivenUp(clock.monotonic())), flaw: oddity }, false)
    if (oddity === 'aborts after the burst') return call({ timeout, signal: afterBurst.signal }, false)
    if (oddity === 'aborts in flight') return call({ timeout, signal: inFlight.signal }, false)
    if (oddity === 'short timeout') return call({ ...plain, timeout: draw.int(1, Math.ceil(flightMs)) }, false)
    if (oddity === 'unencodable') return call({ ...plain, flaw: oddity }, false)
    if (oddity === 'large' && large++ < MAX_LARGE) return call({ ...plain, padding: draw.pick(largeBytes) }, true)
    if (oddity !== 'aborts at once') return call(plain, true)
    const own = new AbortController()
    const made = call({ timeout, signal: own.signal }, false)
    abort(own)
    return made
  }
  const calls: Promise<unknown>[] = []
  while (calls.length < size) {
    calls.push(next())
    if (draw.chance(0.05)) await Promise.resolve() // yield to other microtasks; this stays within the same event-loop iteration
  }
  abort(afterBurst)
  clock.after(draw.float(0, flightMs), () => abort(inFlight))
  await Promise.all(calls)
}
