import type { Clock } from '@mosaik/core'

/** Longest time that one sleep or pause of the process counts for, ms. */
const STEP_MS = 1_000

/**
 * Like `clock.after`, but counts only the time in which this process runs. An ordinary timer would fire as soon as a
 * machine wakes, before any consumer has had the chance to read.
 */
export function afterAwake(clock: Clock, ms: number, task: () => void): () => void {
  let cancel: () => void
  const wait = (left: number): void => {
    cancel = clock.after(Math.min(left, STEP_MS), left <= STEP_MS ? task : () => wait(left - STEP_MS))
  }
  wait(ms)
  return () => cancel()
}
