import type { Clock } from '../time/clock.ts'

/**
 * The logger interface that Mosaik writes to. Each method takes a format string with `%s`, `%d` or `%o`, followed by
 * the values. libp2p's component loggers and pino need only a small adapter.
 */
export interface Logger {
  debug(...args: unknown[]): void
  info(...args: unknown[]): void
  warn(...args: unknown[]): void
  error(...args: unknown[]): void
  /**
   * Returns the logger for a component, such as `mosaik:discovery`. Without this method, all components share this
   * logger.
   */
  forComponent?(name: string): Logger
}

/** A logger that discards everything. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {}, forComponent: () => silentLogger }

/** Maximum number of distinct warnings that `warnOnce` remembers per logger. */
const MAX_REMEMBERED_WARNINGS = 1_000
const warned = new WeakMap<Logger, Set<string>>()
/** Maps each wrapping logger to the logger that it wraps. */
const origins = new WeakMap<Logger, Logger>()

/** Registers `logger` as a wrapper of `origin`, so that `warnOnce` treats both as one logger. Returns `logger`. */
export function aliasLogger(origin: Logger, logger: Logger): Logger {
  origins.set(logger, origins.get(origin) ?? origin)
  return logger
}

/** Logs a warning unless the same text has already been logged to this logger. */
export function warnOnce(logger: Logger, text: string): void {
  const origin = origins.get(logger) ?? logger
  const texts = warned.get(origin) ?? new Set<string>()
  warned.set(origin, texts)
  if (texts.has(text)) return
  if (texts.size >= MAX_REMEMBERED_WARNINGS) texts.delete(texts.values().next().value as string)
  texts.add(text)
  logger.warn('%s', text)
}

let newest: Logger | undefined

/**
 * Returns a fallback logger for code that has none of its own. This is the last logger passed to `componentLogger`,
 * other than `silentLogger`. Most processes have only one logger.
 */
function newestLogger(): Logger | undefined {
  return newest
}

/**
 * Returns the logger for a component, such as `mosaik:discovery`, or `logger` itself if it has no `forComponent`.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function componentLogger(logger: Logger, name: string): Logger {
  if (logger !== silentLogger) newest = logger
  return logger.forComponent?.(name) ?? logger
}

/**
 * Runs a user's callback and logs the error if it throws or rejects. Use it where no caller could handle that error.
 * `what` names the callback in the log.
 *
 * This function takes no logger, because its callers have none. It uses the logger that was most recently passed to
 * `componentLogger`. If there is none, the error goes to stderr.
 */
export function callUser(what: string, run: () => unknown): void {
  const report = (error: unknown): void => {
    const logger = newestLogger()
    // oxlint-disable-next-line no-console -- nobody has given a logger, and an error must not vanish
    if (logger === undefined) console.error(`mosaik: ${what} threw:`, error)
    else componentLogger(logger, 'mosaik:callbacks').error('%s threw: %o', what, error)
  }
  try {
    const result = run()
    if (result instanceof Promise) result.catch(report)
  } catch (error) {
    report(error)
  }
}

/** Time in milliseconds after which an operation that is still waiting logs a warning. */
const LATE_MS = 10_000
const NO_PEERS_WARNING =
  'no other node of this network has been found for 10 s; all nodes need the same network name, and either the address of any node (discovery.bootstrap) or zeroConfig on all of them'

export interface LateWarningOptions {
  readonly clock: Pick<Clock, 'after'>
  /**
   * The node's logger. Each distinct warning text is logged only once per logger. For example, a node without peers
   * logs only one warning, however many operations are waiting, because they all use the same text.
   */
  readonly logger: Logger
  readonly isAlone: () => boolean
  /** Returns the warning: what is being waited for and what to do. Returns undefined if the wait is over. */
  readonly what: () => string | undefined
}

/**
 * Warns if an operation is still waiting after 10 s. Returns a function that cancels the timer.
 *
 * The warning is the text from `what()`, and is logged once. If `isAlone` reports that the node has no peers at all,
 * the warning says that instead.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function warnWhenLate({ clock, logger, isAlone, what }: LateWarningOptions): () => void {
  return clock.after(LATE_MS, () => {
    const text = what()
    if (text !== undefined) warnOnce(logger, isAlone() ? NO_PEERS_WARNING : text)
  })
}
