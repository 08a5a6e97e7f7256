import type { Build } from '../builds.ts'
import type { NatsServer } from '../nats-server.ts'
import type { Figures } from '../rows/alternate.ts'

/** The earlier release that some rows compare against, and the commit from which it is built. */
export const RELEASE = '0.2.0'
export const RELEASE_COMMIT = '5ff6c4d'
/** Likewise for the previous release. */
export const PREVIOUS = 'release 0.5.1'
export const PREVIOUS_COMMIT = 'ab42982'

/** One line of the table. `ours` and `peer` name the trials whose figures it compares. */
export interface Row {
  readonly name: string
  readonly ours: string
  /** Without a peer, `floor` and `goal` apply to our figure instead of the ratio. */
  readonly peer?: string
  /** More is better for a rate, and less for every other unit. */
  readonly unit: '/s' | 's' | 'ms' | 'µs' | 'ns' | 'B' | 'MiB' | '%' | ''
  readonly floor?: number
  readonly goal?: number
}

/** Rows that share their processes. */
export interface Section {
  readonly title: string
  readonly rows: readonly Row[]
  run(context: Context): Promise<Figures>
}

export interface Context {
  readonly runs: number
  /** Length of one measurement of a rate. */
  readonly ms: number
  /** Names of the trials that the selected rows need, in the order of the rows. */
  readonly wanted: readonly string[]
  readonly current: Build
  /** Undefined if no selected row needs it, or if it could not be built. */
  readonly release: Build | undefined
  readonly nats: NatsServer | undefined
}

/** Returns the wanted trials in their order. A trial that is `false` or missing cannot run on this machine. */
export function select<T>({ wanted }: Context, trials: Readonly<Record<string, T | false>>): Record<string, T> {
  return Object.fromEntries(wanted.flatMap((name) => (trials[name] ? [[name, trials[name]]] : [])))
}

/** The number of runs for trials that are short or noisy: 5 instead of 3. */
export const moreRuns = ({ runs }: Context): number => 2 * runs - 1

/** Gives a section more runs. */
export function repeated(section: Section): Section {
  return { ...section, run: (context) => section.run({ ...context, runs: moreRuns(context) }) }
}

/** Lengthens a section's turns. Snapshots and full garbage collections take much of its time, and a short turn may miss them. */
export function atLength(section: Section): Section {
  return { ...section, run: (context) => section.run({ ...context, ms: 2.5 * context.ms }) }
}

/**
 * Divides a section's time into more and shorter turns. A shared machine changes its speed within seconds, and short
 * turns let both sides of a ratio see the same speed.
 */
export function finely(section: Section): Section {
  return { ...section, run: (context) => section.run({ ...context, runs: 2 * context.runs + 1, ms: context.ms / 2 }) }
}

/** Shortens a section's turns, so that the whole run stays under 8 minutes. Its ratios become less precise. */
export function briefly(section: Section): Section {
  return { ...section, run: (context) => section.run({ ...context, ms: 0.6 * context.ms }) }
}
