/** Interval at which a quiet connection is looked at, ms. */
export const QUIET_MS = 1000
/** Shortest interval, ms. All intervals divide `QUIET_MS`, so that connections share their timers. */
const BUSY_MS = QUIET_MS / 64
/** Reads and writes in one interval from which it is halved, and below which it is doubled. */
const [MANY, FEW] = [16, 4]

/** How long a peer may be silent before it is asked for a sign of life: the time of several messages, so that asking adds little traffic. */
export function nextInterval(interval: number, traffic: number): number {
  if (traffic < FEW) return Math.min(QUIET_MS, interval * 2)
  return traffic < MANY || interval <= BUSY_MS ? interval : nextInterval(interval / 2, traffic / 2)
}
