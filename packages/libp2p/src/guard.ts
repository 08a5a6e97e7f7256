import type { Clock, Logger } from '@mosaik/core'

// No caller can catch an exception in a timer, an event listener or a background task, so it would end the process.

/** Returns a handler for the rejection of a background task. `what` names the task in the log. */
export const logFailure =
  (logger: Logger, what: string) =>
  (error: unknown): void =>
    logger.error('%s failed: %s', what, error instanceof Error ? (error.stack ?? error.message) : error)

/** Returns a version of `handler` that logs its exceptions. */
export function guarded<Args extends unknown[]>(logger: Logger, what: string, handler: (...args: Args) => void): (...args: Args) => void {
  return (...args) => {
    try {
      handler(...args)
    } catch (error) {
      logFailure(logger, what)(error)
    }
  }
}

/** Returns a clock that logs the exceptions of its tasks. A periodic task must schedule its next run first. */
export function guardedClock(clock: Clock, logger: Logger): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    after: (ms, task) => clock.after(ms, guarded(logger, 'a timer', task)),
    turn: (task) => clock.turn(guarded(logger, 'a timer', task)),
  }
}
