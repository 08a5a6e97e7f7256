import type { Clock, Logger } from '@mosaik/core'

const CHECK_EVERY_MS = 1_000
/** Looks in a row before an outage is reported: shorter ones, such as an election, need nobody's attention. */
const FAILED_CHECKS = 3

export interface Watched {
  isUp(): boolean
  /** Warnings at the beginning and at the end of an outage. */
  readonly down: string
  readonly up: string
}

/** For verbs that wait without end: on a silent screen, a network that has gone looks like one in which nothing happens. */
export function reportOutages(clock: Clock, logger: Logger, watched: Watched): Disposable {
  let misses = 0
  const look = (): void => {
    const isUp = watched.isUp()
    if (isUp && misses >= FAILED_CHECKS) logger.warn('%s', watched.up)
    misses = isUp ? 0 : misses + 1
    if (misses === FAILED_CHECKS) logger.warn('%s; still waiting, and mosaik ls shows who is there', watched.down)
    cancel = clock.after(CHECK_EVERY_MS, look)
  }
  let cancel = clock.after(CHECK_EVERY_MS, look)
  return { [Symbol.dispose]: () => cancel() }
}
