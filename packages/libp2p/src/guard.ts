import { type ApplicationLogger, type Clock, createMetrics, type Logger, type Metrics, noMetrics, silentLogger } from '@mosaik/core'
import { loggerFor } from '@mosaik/core/internal'
import { systemLogger } from '@mosaik/core/system'

// Helpers that log the exceptions of timers, event listeners and background tasks. No caller can catch such an
// exception, so it would otherwise end the process.

/** Returns a handler for the rejection of a background task. `what` names the task in the log. */
export const logFailure =
  (logger: Logger, what: string) =>
  (error: unknown): void =>
    logger.error('%s failed: %o', what, error)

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

/**
 * Returns a clock that catches and logs the exceptions of its tasks. A task that throws is not run again. So a periodic
 * task must schedule its next run before it does its work; otherwise one exception would stop it for good.
 */
export function guardedClock(clock: Clock, logger: Logger): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    uptime: () => clock.uptime?.(),
    after: (ms, task) => clock.after(ms, guarded(logger, 'a timer callback', task)),
    turn: (task) => clock.turn(guarded(logger, 'a timer callback', task)),
  }
}

// The code below wraps the user's logger and metrics registry, so that they never throw. The library calls them in many
// places that could not handle an exception. The first exception from the logger, and the first from the registry, is
// emitted as a process warning. Later ones are ignored.

type Attempt = <T>(run: () => T, instead: T) => T

function attempts(what: string): Attempt {
  let isKnown = false
  return (run, instead) => {
    try {
      return run()
    } catch (error) {
      if (!isKnown)
        process.emitWarning(
          `${what} threw an exception (reported only once): ${error instanceof Error ? (error.stack ?? error.message) : error}`,
        )
      isKnown = true
      return instead
    }
  }
}

/** Returns a logger that never throws. `undefined` selects the system's logger, and `false` a silent one. */
export function loggerOf(given: ApplicationLogger | false | undefined): Logger {
  if (given === false) return silentLogger
  const logger = given === undefined ? systemLogger : loggerFor(given)
  return logger === systemLogger || logger === silentLogger ? logger : guardedLogger(logger, attempts('the logger'))
}

function guardedLogger(logger: Logger, attempt: Attempt): Logger {
  const line =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (...args: unknown[]): void =>
      attempt(() => logger[level](...args), undefined)
  const guarded: Logger = { debug: line('debug'), info: line('info'), warn: line('warn'), error: line('error') }
  if (logger.forComponent !== undefined) {
    guarded.forComponent = (name) =>
      guardedLogger(
        attempt(() => logger.forComponent?.(name) ?? logger, logger),
        attempt,
      )
  }
  return guarded
}

const OURS: unknown = Object.getPrototypeOf(createMetrics())

/**
 * Wraps a metrics registry so that recording a value never throws. For `undefined`, returns a registry that records
 * nothing.
 */
export function metricsOf(given: Metrics | undefined): Metrics {
  if (given === undefined || given === noMetrics || Object.getPrototypeOf(given) === OURS) return given ?? noMetrics
  return guardedMetrics(given, attempts('the metrics'))
}

function guardedMetrics(given: Metrics, attempt: Attempt): Metrics {
  const { beforeText, scope } = given
  return {
    counter: (...args) => {
      const counter = attempt(() => given.counter(...args), noMetrics.counter(''))
      return { add: (n) => attempt(() => counter.add(n), undefined) }
    },
    gauge: (...args) => {
      const gauge = attempt(() => given.gauge(...args), noMetrics.gauge(''))
      return { set: (value) => attempt(() => gauge.set(value), undefined), add: (n) => attempt(() => gauge.add(n), undefined) }
    },
    histogram: (...args) => {
      const histogram = attempt(() => given.histogram(...args), noMetrics.histogram(''))
      return { observe: (value) => attempt(() => histogram.observe(value), undefined) }
    },
    text: (options) => given.text(options),
    ...(beforeText !== undefined && { beforeText: (task) => beforeText.call(given, task) }),
    ...(scope !== undefined && {
      scope: () => {
        const scoped = scope.call(given)
        return { ...guardedMetrics(scoped, attempt), close: () => attempt(() => scoped.close(), undefined) }
      },
    }),
  }
}
