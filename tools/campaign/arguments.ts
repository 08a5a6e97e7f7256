import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { PARTS } from './parts.ts'
import type { Part } from './parts.ts'
import { plan } from './plan.ts'
import { minutesOf } from './summary.ts'

export const HELP = `pnpm campaign [--minutes 128] [--only PART,…] [--seed N]\nparts: ${PARTS.map(({ name }) => name).join(', ')}`
/** fast-check takes a signed 32-bit seed. */
const MAX_SEED = 2 ** 31 - 1
/** This maximum keeps the timeout for a hanging part within the range of a timer. */
const MAX_MINUTES = 7 * 24 * 60

export interface Wanted {
  readonly seconds: number
  readonly seed: number
  readonly parts: readonly Part[]
}

/** Throws if an argument is invalid, or if no part fits into the time. */
export function readArguments(args: readonly string[]): Wanted {
  const { values } = parseArgs({
    args: [...args],
    options: { minutes: { type: 'string', default: '128' }, only: { type: 'string', multiple: true }, seed: { type: 'string' } },
  })
  const minutes = Number(values.minutes)
  if (!(minutes > 0 && minutes <= MAX_MINUTES))
    throw new TypeError(`--minutes is ${values.minutes}; it must be a number above 0 and at most ${MAX_MINUTES}`)
  if (values.seed !== undefined && !(/^\d+$/.test(values.seed) && Number(values.seed) <= MAX_SEED))
    throw new TypeError(`--seed is ${values.seed}; it must be a whole number from 0 to ${MAX_SEED}`)
  const only = values.only?.flatMap((list) => list.split(','))
  const unknown = only?.find((name) => !PARTS.some((part) => part.name === name))
  if (unknown !== undefined) throw new TypeError(`--only names "${unknown}", which is not a part`)
  const parts = PARTS.filter(({ name }) => only?.includes(name) ?? true)
  const seconds = minutes * 60
  if (plan(parts, seconds).length === 0) {
    const least = Math.min(...parts.map((part) => part.least))
    throw new TypeError(`--minutes is ${values.minutes}; the shortest of these parts needs ${minutesOf(least)}`)
  }
  return { seconds, parts, seed: values.seed === undefined ? randomInt(1_000_000, MAX_SEED) : Number(values.seed) }
}
