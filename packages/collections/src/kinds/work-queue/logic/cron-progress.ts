import type { Schedule } from './job.ts'

// Decides where a cron schedule continues when the leader's wall clock is behind the time up to which the schedule was handled.
// That happens after a clock that was ahead has been corrected, and after a leader with such a clock has been replaced.

/** A schedule waits for a clock that is behind by up to this many ms, so that a small step or a new leader repeats no time. */
const MAX_CLOCK_WAIT_MS = 60_000

/** Whether neither the minute nor the hour has a wildcard. Vixie cron makes the same distinction for steps of the clock. */
export function hasFixedTime(cron: string): boolean {
  return !cron.trim().split(/\s+/, 2).join().includes('*')
}

/** Whether the wall-clock time `now` is so far behind a schedule that the schedule does not simply wait. */
export function isFarAhead({ handledUntil = -Infinity }: Schedule, now: number): boolean {
  return handledUntil - now > MAX_CLOCK_WAIT_MS
}

/**
 * Returns the wall-clock time after which a schedule's next time lies. A schedule that is far ahead continues from `now`. If its
 * time of day is fixed, it does not go back beyond its last job, because it must never run twice for one time.
 */
export function continuesAfter(schedule: Schedule, cron: string, now: number): number {
  const { handledUntil = now } = schedule
  if (!isFarAhead(schedule, now)) return handledUntil
  return hasFixedTime(cron) ? Math.min(handledUntil, Math.max(now, timeOfLastJob(schedule))) : now
}

/** Returns the id of a schedule's job. `number` is a cron schedule's time, or the job's order. */
export function scheduledJobId(name: string, number: number): string {
  return `${name}@${number}`
}

function timeOfLastJob({ name, lastJob }: Schedule): number {
  return lastJob === undefined ? -Infinity : Number(lastJob.slice(name.length + 1))
}
