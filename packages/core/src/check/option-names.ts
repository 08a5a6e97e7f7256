import type { WaitOptions } from '../async/watch.ts'
import { type Logger, warnOnce } from '../log/logger.ts'
import { editDistance } from './edit-distance.ts'

/** The names of one kind of options object. */
export interface OptionNames {
  /** What takes these options, as a warning names it: `createNetwork`, `discovery.dht`. */
  readonly of: string
  /** Each with the names of the object within it, if it is one. */
  readonly names: ReadonlyMap<string, OptionNames | undefined>
  /** What to write in place of a name that people expect here. */
  readonly instead: Readonly<Record<string, string>>
}

/** Every kind there is: finds out where a misplaced option belongs. Filled while modules load, and read only. */
const kinds: OptionNames[] = []
/** Misspelt by at most so many letters that are missing, added or wrong. */
const MAX_TYPOS = 2

/** Declares the names of an options object, for `warnUnknownOptions`. The type makes sure that none is missing or wrong. */
export function optionNames<O extends object>(
  of: string,
  names: { readonly [K in keyof Required<O>]: true | OptionNames },
  instead: Readonly<Record<string, string>> = {},
): OptionNames {
  const entries = Object.entries<true | OptionNames>(names).map(([name, within]) => [name, within === true ? undefined : within] as const)
  const kind: OptionNames = { of, names: new Map(entries), instead }
  kinds.push(kind)
  return kind
}

/**
 * Warns of each option in `given` that does not exist, once for each logger, and names the likely right one. Such an option is ignored, and
 * not an error: programs may share an object between several calls.
 */
export function warnUnknownOptions(logger: Logger, kind: OptionNames, given: unknown): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) return // refused, or not an options object
  for (const name in given) {
    const value = (given as Record<string, unknown>)[name]
    if (value === undefined) continue
    const within = kind.names.get(name)
    if (within !== undefined) warnUnknownOptions(logger, within, value)
    else if (!kind.names.has(name))
      warnOnce(logger, `${kind.of} has no option ${JSON.stringify(name)}, which is ignored; ${advice(kind, name)}`)
  }
}

/** Of everything that waits. */
export const waitNames: OptionNames = optionNames<WaitOptions>('a wait', { signal: true }, { timeout: 'signal: AbortSignal.timeout(ms)' })

function advice(kind: OptionNames, name: string): string {
  if (Object.hasOwn(kind.instead, name)) return `write ${kind.instead[name]}`
  const known = [...kind.names.keys()]
  const similar = known.find((other) => isSimilar(name, other))
  if (similar !== undefined) return `did you mean ${similar}?`
  const owners = kinds.filter(({ names }) => names.has(name)).map(({ of }) => of)
  if (owners.length > 0) return `${name} is an option of ${owners.toReversed().join(', ')}`
  for (const { of, names } of kinds) for (const other of names.keys()) if (isSimilar(name, other)) return `did you mean ${other} of ${of}?`
  return `it has ${known.length === 0 ? 'none' : known.join(', ')}`
}

/** Equal but for letter case and a few typos, or one with more words than the other: `onLagging` for `lagging`. */
function isSimilar(given: string, known: string): boolean {
  const [a, b] = [given.toLowerCase(), known.toLowerCase()]
  const shorter = Math.min(a.length, b.length)
  if (shorter > MAX_TYPOS && (a.includes(b) || b.includes(a))) return true
  return Math.abs(a.length - b.length) <= MAX_TYPOS && editDistance(a, b) <= Math.min(MAX_TYPOS, Math.floor(shorter / 3))
}
