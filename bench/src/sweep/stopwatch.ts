/** Measures CPU time. All figures are in µs, unless their names say otherwise. */
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises'
import { collectGarbage } from '../roles/garbage.ts'
import { cpuSeconds, threadCpuSeconds } from '../roles/role.ts'

const ROUNDS = 3
const ROUND_US = 4_000
/** A call that takes longer gets only two rounds. One would not do, since a collection of garbage may have slowed it. */
const SLOW_US = 60_000
const TIMER_MS = 10
/** The process counts as idle if it uses less CPU time than this during `TIMER_MS`. */
const IDLE_US = 3_000
const MAX_SETTLE_MS = 1_000

export interface Timing {
  /** CPU time of the whole process. */
  readonly us: number
  /** The longest CPU time of the main thread between two firings of a timer. */
  readonly stallMs: number
}

const cpuUs = (): number => 1e6 * cpuSeconds()

/** Ends what earlier rows have left: their garbage, and work in the background such as a snapshot. It would count for the next row. */
export async function settle(): Promise<void> {
  collectGarbage()
  for (let waited = 0; waited < MAX_SETTLE_MS; waited += TIMER_MS) {
    const began = cpuUs()
    await delay(TIMER_MS)
    if (cpuUs() - began < IDLE_US) return
  }
}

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
