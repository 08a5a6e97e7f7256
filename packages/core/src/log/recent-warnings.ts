import { format } from 'node:util'
import type { Clock } from '../time/clock.ts'
import { type Logger, silentLogger, aliasLogger } from './logger.ts'

/** Lines of one kind that a logger wrote as warnings or errors: all with the same text before their values were filled in. */
export interface LoggedWarning {
  readonly level: 'warning' | 'error'
  /** The part that logged it, as in `mosaik:discovery`. */
  readonly component: string | undefined
  /** The latest one, its first line, 500 characters at most. */
  readonly text: string
  /** In the last hour, give or take five minutes. */
  readonly count: number
  /** ms since the epoch. */
  readonly lastAt: number
}

const HOUR_MS = 3_600_000
/** Counts are kept for periods of this length, ms. */
const PERIOD_MS = HOUR_MS / 12
/** Kinds that are remembered; the one that is silent for the longest time goes first. */
const MAX_KINDS = 100
const MAX_TEXT = 500

interface Kind {
  readonly level: LoggedWarning['level']
  readonly component: string | undefined
  text: string
  lastAt: number
  /** By number of the period. */
  readonly counts: Map<number, number>
}

/** Remembers what a logger writes as warnings and errors, for an hour. What is below that costs nothing. */
export function rememberWarnings(logger: Logger, clock: Clock): { readonly logger: Logger; warnings(): readonly LoggedWarning[] } {
  const kinds = new Map<string, Kind>()
  const remember = (level: LoggedWarning['level'], component: string | undefined, args: readonly unknown[]): void => {
    const key = `${level} ${component} ${String(args[0])}`
    const now = clock.now()
    const kind = kinds.get(key) ?? { level, component, text: '', lastAt: now, counts: new Map<number, number>() }
    kind.text = firstLine(format(...args))
    kind.lastAt = now
    const period = Math.floor(now / PERIOD_MS)
    kind.counts.set(period, (kind.counts.get(period) ?? 0) + 1)
    forgetOld(kind, now)
    kinds.delete(key)
    kinds.set(key, kind)
    if (kinds.size > MAX_KINDS) kinds.delete(kinds.keys().next().value as string)
  }
  const remembering = (inner: Logger, component: string | undefined): Logger => ({
    debug: inner.debug.bind(inner),
    info: inner.info.bind(inner),
    warn: (...args) => {
      remember('warning', component, args)
      inner.warn(...args)
    },
    error: (...args) => {
      remember('error', component, args)
      inner.error(...args)
    },
    forComponent: (name) => remembering(inner.forComponent?.(name) ?? inner, name),
  })
  const warnings = (): LoggedWarning[] => {
    const now = clock.now()
    for (const [key, kind] of kinds) if (forgetOld(kind, now) === 0) kinds.delete(key)
    return [...kinds.values()].reverse().map(({ counts, ...kind }) => ({
      ...kind,
      count: counts.values().reduce((sum, count) => sum + count, 0),
    }))
  }
  return { logger: logger === silentLogger ? logger : aliasLogger(logger, remembering(logger, undefined)), warnings }
}

/** Returns how many periods are left. Periods in the future were dated by a clock that has been set back since. */
function forgetOld({ counts }: Kind, now: number): number {
  for (const period of counts.keys()) if (Math.abs(period * PERIOD_MS - now) > HOUR_MS) counts.delete(period)
  return counts.size
}

function firstLine(text: string): string {
  return text.slice(0, MAX_TEXT).split('\n', 1)[0] as string
}
