import type { Clock, Logger } from '@mosaik/core'

const CHECK_EVERY_MS = 1_000
/**
 * Number of consecutive failed checks before an outage is reported. Shorter outages, such as an election, need no
 * attention.
 */
const FAILED_CHECKS = 3

export interface Watched {
  isUp(): boolean
  /** The warnings to log when an outage starts (`down`) and when it ends (`up`). */
  readonly down: string
  readonly up: string
}

/**
 * Logs a warning when an outage starts and ends. Commands that wait indefinitely need this, because a lost network
 * would otherwise look like an idle one.
 */
export function reportOutages(clock: Clock, logger: Logger, watched: Watched): Disposable {
  let misses = 0
  const look = (): void => {
    const isUp = watched.isUp()
    if (isUp && misses >= FAILED_CHECKS) logger.warn('%s', watched.up)
    misses = isUp ? 0 : misses + 1
    if (misses === FAILED_CHECKS) logger.warn('%s; still waiting. Run "mosaik ls" to list the running nodes', watched.down)
    cancel = clock.after(CHECK_EVERY_MS, look)
  }
  let cancel = clock.after(CHECK_EVERY_MS, look)
  return { [Symbol.dispose]: () => cancel() }
}
