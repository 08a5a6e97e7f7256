import { MosaikError } from '../check/error.ts'

/** A number of milliseconds, or a string with a unit: `'250ms'`, `'15s'`, `'5m'`, `'12h'`, `'7d'`. Fractions are allowed (`'1.5s'`). */
export type Duration = number | `${number}ms` | `${number}s` | `${number}m` | `${number}h` | `${number}d`

const TEXT = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/
const MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const

/** Converts a duration to milliseconds. Throws `ERR_INVALID_OPTION` if it is negative, infinite or malformed. */
export function toMs(duration: Duration): number {
  const ms = parseMs(duration)
  if (ms === undefined) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `${String(duration)} is not a duration; pass a number of milliseconds, or a string like '250ms', '15s' or '5m'`,
    )
  }
  return ms
}

/** Like `toMs`, but returns undefined for an invalid duration instead of throwing. */
export function parseMs(duration: unknown): number | undefined {
  if (typeof duration === 'number') return Number.isFinite(duration) && duration >= 0 ? duration : undefined
  const match = typeof duration === 'string' ? TEXT.exec(duration) : null
  if (match === null) return undefined
  const ms = Number(match[1]) * MS[match[2] as keyof typeof MS]
  return Number.isFinite(ms) ? ms : undefined
}
