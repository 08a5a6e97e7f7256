import type { Clock } from '../time/clock.ts'

/** What Mosaik writes to. libp2p's component loggers and pino fit through a few lines. Arguments: a format text with `%s %d %o`, then values. */
export interface Logger {
  debug(...args: unknown[]): void
  info(...args: unknown[]): void
  warn(...args: unknown[]): void
  error(...args: unknown[]): void
  /** A logger for a part, named like `mosaik:discovery`. Without it all parts share one. */
  forComponent?(name: string): Logger
}

/** Writes nothing. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {}, forComponent: () => silentLogger }

/** Texts of which each logger remembers that it has written them. */
const MAX_REMEMBERED_WARNINGS = 1_000
const warned = new WeakMap<Logger, Set<string>>()
/** Loggers that add something to another one, and that one. */
const origins = new WeakMap<Logger, Logger>()

/** `logger` writes to `origin`: what was told to one is not told again by the other. */
export function aliasLogger(origin: Logger, logger: Logger): Logger {
  origins.set(logger, origins.get(origin) ?? origin)
  return logger
}

/** Writes a warning, unless this logger has had the same one. */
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

/** Of those that parts have been made loggers from, the last one that writes. Most processes have one. */
function newestLogger(): Logger | undefined {
  return newest
}

/** The logger of a part (`mosaik:discovery`): the part's own where `logger` can make one, else `logger` itself. */
export function componentLogger(logger: Logger, name: string): Logger {
  if (logger !== silentLogger) newest = logger
  return logger.forComponent?.(name) ?? logger
}

/**
 * Runs a function of the user's that the library calls on its way, where no caller could make sense of its failure. What it throws, or
 * rejects with, is logged: by the newest logger in use, since there is none at hand, or on stderr if none is in use.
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

/** After so long people wonder why nothing happens. */
const LATE_MS = 10_000
const NO_PEERS_WARNING =
  'no other node of this network has been found for 10 s; others need the same network name, and a way to here: the address of any node (discovery.bootstrap), or zeroConfig on all of them'

export interface LateWarningOptions {
  readonly clock: Pick<Clock, 'after'>
  /** The node's, which tells once for everything that waits that the node is alone. */
  readonly logger: Logger
  readonly isAlone: () => boolean
  /** What is waited for, and what to do; undefined: nothing any more. */
  readonly what: () => string | undefined
}

/** Warns once when something is waited for in vain. Returns what ends that. */
export function warnWhenLate({ clock, logger, isAlone, what }: LateWarningOptions): () => void {
  return clock.after(LATE_MS, () => {
    const text = what()
    if (text !== undefined) warnOnce(logger, isAlone() ? NO_PEERS_WARNING : text)
  })
}
