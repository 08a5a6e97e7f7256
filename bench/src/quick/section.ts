import type { Build } from '../builds.ts'
import type { NatsServer } from '../nats-server.ts'
import type { Figures } from '../rows/alternate.ts'

/** One line of the table. `ours` and `peer` name the trials whose figures it compares. */
export interface Row {
  readonly name: string
  readonly ours: string
  /** Without a peer, `goal` applies to our figure instead of the ratio. */
  readonly peer?: string
  /** More is better for a rate, and less for every other unit. */
  readonly unit: '/s' | 's' | 'ms' | 'µs' | 'ns' | 'B' | 'MiB' | '%' | ''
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
  readonly nats: NatsServer | undefined
}

/** Returns the wanted trials in their order. A trial that is `false` or missing cannot run on this machine. */
export function select<T>({ wanted }: Context, trials: Readonly<Record<string, T | false>>): Record<string, T> {
  return Object.fromEntries(wanted.flatMap((name) => (trials[name] ? [[name, trials[name]]] : [])))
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
