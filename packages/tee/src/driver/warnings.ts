import type { ApplicationLogger, Clock, Logger } from '@mosaik/core'
import { componentLogger, loggerFor } from '@mosaik/core/internal'
import { systemLogger } from '@mosaik/core/system'
import { formatTimestamp } from '../wire/timestamps.ts'

const COMPONENT = 'mosaik:tee'
const REPEAT_MS = 3_600_000

/** Returns the logger for attestation: the given one, or else one that writes warnings to stderr. */
export function teeLogger(given: ApplicationLogger | undefined): Logger {
  if (given !== undefined && given !== null) return componentLogger(loggerFor(given), COMPONENT)
  // `componentLogger` would make this logger the process's fallback, in place of the one that a node was given.
  return systemLogger.forComponent?.(COMPONENT) ?? systemLogger
}

/** Logs a failure of one kind, with a format string and its values. */
export type Warn<Kind> = (kind: Kind, ...args: unknown[]) => void

/** Returns a function that warns of each kind at most hourly, and logs the failures in between for debugging. It starts no timer. */
export function hourlyWarnings<Kind>(logger: Logger, clock: Pick<Clock, 'now'>): Warn<Kind> {
  const warnedAt = new Map<Kind, number>()
  return (kind, ...args) => {
    const now = clock.now()
    // A clock that is set back must not silence the warnings.
    if (Math.abs(now - (warnedAt.get(kind) ?? -Infinity)) < REPEAT_MS) return logger.debug(...args)
    warnedAt.set(kind, now)
    logger.warn(...args)
  }
}

/** Returns "expires at …" or "expired at …". */
export function expiryText(ends: number, now: number): string {
  return `${now < ends ? 'expires' : 'expired'} at ${formatTimestamp(ends)}`
}
