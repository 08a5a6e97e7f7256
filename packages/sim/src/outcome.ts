export type WorldName =
  | 'bullmq'
  | 'collections'
  | 'database'
  | 'functions'
  | 'groups'
  | 'history'
  | 'jobs'
  | 'locks'
  | 'map'
  | 'network'
  | 'operations'
  | 'pressure'
  | 'releases'
  | 'sql'
  | 'topic'

export interface Violation {
  readonly invariant: string
  /** The guarantee that was broken, and where it is documented. */
  readonly rule: string
  readonly what: string
  /** When the violation occurred, in virtual ms. */
  readonly at: number
}

/** The result of simulating one seed. */
export interface SeedOutcome {
  readonly world: WorldName
  readonly seed: string
  /** A description of the test scenario that was generated from the seed, if this kind of simulation provides one. */
  readonly plan?: readonly string[]
  readonly violation: Violation | undefined
  /** Hash of the run's trace, as 16 hex digits. It is the same for every run of the seed. */
  readonly hash: string
  /** Number of network and timer events in the trace. */
  readonly events: number
  readonly virtualMs: number
  /** Virtual ms from the end of the faults until all liveness goals held. */
  readonly healedInMs: number | undefined
  /** Statistics of the run, keyed by what they count. */
  readonly counts: Readonly<Record<string, number>>
  /**
   * The last lines of the run's log. The next field, `wire`, holds the last events of the simulator's trace before an
   * invariant was violated.
   */
  readonly story: readonly string[]
  readonly wire: readonly string[]
}

export interface RunOptions {
  /** The exact number of nodes. Default: derived from the seed. */
  readonly nodes?: number
  readonly onLine?: (line: string) => void
  /**
   * Receives the library's log lines, its events and the outcome of each call. `groups`, `collections` and
   * `network` do not report them.
   */
  readonly onDetail?: (line: string) => void
}
