import { FAILS_ALONE } from '../calls.ts'
import { ORDER_RULES } from '../orders.ts'

/** The invariants of the `operations` simulation, and the guarantee that each one checks. */
export const RULES = {
  'nothing-lost': 'an acknowledged write stays until it is removed, overwritten or reported, if a copy survives (docs/consistency.md)',
  'nothing-twice': 'no value is in a collection twice (docs/reference/partitions.md)',
  'nothing-returns': 'a value that was removed or overwritten does not return (docs/reference/partitions.md)',
  'refusals-hold': 'a write that was refused or never sent has no effect (docs/reference/partitions.md)',
  'calls-run-once': 'a call runs once, so nothing is removed that its caller did not receive (docs/reference/partitions.md)',
  'pushes-keep-order': "one caller's pushes keep their order (docs/reference/partitions.md)",
  'own-version': 'each call returns the version and the result of its own write (docs/reference/collections.md, writing)',
  'calls-keep-order': 'calls on one handle take effect in the order in which they were made (docs/reference/groups.md)',
  'calls-fail-alone': FAILS_ALONE,
  'changes-tell-all': "a replica's changes() lead to the state that it shows (Collection.changes)",
  'replicas-converge': 'without faults, all replicas come online, take writes and have the same state (docs/consistency.md)',
  'nobody-fails': 'no member emits diverged or failed, or finds its committed entries contradicted (docs/consistency.md)',
  'no-needless-lineage': 'deployments do not fork, and a lineage begins only when a majority is lost (docs/reference/partitions.md)',
  'writes-continue':
    'writes pause for at most 1 s in a graceful operation, and 3 s after a kill that leaves a majority (docs/consistency.md)',
  'roles-follow-health':
    'a slow peer stays bonded, a learner that keeps pace gets a vote, and a leader whose disk hangs hands over (docs/reference/partitions.md)',
  'quorum-excludes': 'with a sufficient quorum, only one lineage takes writes at a time (docs/reference/partitions.md)',
  'all-or-nothing': ORDER_RULES['all-or-nothing'],
  'exactly-once': ORDER_RULES['exactly-once'],
  'drops-last': ORDER_RULES['drops-last'],
  'no-surprises': 'calls fail only as their documentation says, and no rejection is unhandled',
} as const

/**
 * Names of the counters that every simulation reports: situations that the tests should reach, and cases in which the
 * checker tolerated an anomaly ("excused").
 */
export const COUNTS = [
  'processes',
  'closes',
  'kills',
  'writes',
  'timed writes',
  'bursts',
  'lineages',
  'forks',
  'lineage changes',
  'displaced values',
  'snapshots installed',
  'kills during a merge',
  'closes during a merge',
  'recoveries by hand',
  'excused: every copy was lost',
  'excused: closed in a merge without a leader',
  'excused: a call with an unknown outcome ran',
  'excused: a call ran unobserved',
  'excused: a call in flight ran on both sides',
  'excused: a write beat a removal',
  "excused: each side dropped the other's value",
] as const

/** The interface through which the checkers (oracles) and the simulated operator report violations and statistics. */
export interface RunReporter {
  /** The current virtual time in ms. */
  readonly now: number
  log(line: string): void
  count(what: (typeof COUNTS)[number], by?: number): void
  violate(invariant: keyof typeof RULES, what: string): void
}
