/** Measures CPU time. All figures are in µs, unless their names say otherwise. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { cpuSeconds, threadCpuSeconds } from '../roles/role.ts'

const ROUNDS = 3
const ROUND_US = 4_000
/** A call that takes longer gets only two rounds. One would not do, since a collection of garbage may have slowed it. */
const SLOW_US = 60_000
const TIMER_MS = 10

export interface Timing {
  /** CPU time of the whole process. */
  readonly us: number
  /** The longest CPU time of the main thread between two firings of a timer. */
  readonly stallMs: number
}

const cpuUs = (): number => 1e6 * cpuSeconds()

export async function timeOnce(work: () => unknown): Promise<Timing> {
  await nextTurn()
  let last = threadCpuSeconds()
  let stall = 0
  const look = (): void => {
    const now = threadCpuSeconds()
    stall = Math.max(stall, now - last)
    last = now
  }
  const timer = setInterval(look, TIMER_MS)
  const began = cpuUs()
  try {
    await work()
    look()
    return { us: cpuUs() - began, stallMs: 1_000 * stall }
  } finally {
    clearInterval(timer)
  }
}

/** Repeats `work` for some rounds, and returns the time of one call in the best round. */
export async function timeBest(work: (i: number) => unknown): Promise<number> {
  let least = Infinity
  let i = 0
  for (let round = 0; round < ROUNDS; round++) {
    const began = cpuUs()
    const first = i
    // Reading the time costs more than the quickest calls, so it is read after ever more of them.
    for (let step = 1; cpuUs() - began < ROUND_US; step *= 2) {
      for (const end = i + step; i < end; i++) {
        const result = work(i)
        if (result instanceof Promise) await result
      }
    }
    least = Math.min(least, (cpuUs() - began) / (i - first))
    if (round > 0 && least > SLOW_US) break
  }
  return least
}
