import { simWorld, type SimWorld } from '@mosaik/core/testing'
import { COPY_COUNTS, COPY_RULES } from '../../copies.ts'
import type { Draw } from '../../draw.ts'
import { FAULT_COUNTS, NodeFaults } from '../../node-faults.ts'
import type { RunOptions } from '../../outcome.ts'
import { type Rulebook, RuledRun } from '../../ruled-run.ts'
import { drawCoordinationPlan, type CoordinationPlan, type Participants } from './plan.ts'
import { Interruptions } from './interruptions.ts'

const STORY_LINES = 40

/** The invariants and goals that Map, Locks, WorkQueue and Topic share, and the guarantee that each one checks. */
const SHARED_RULES = {
  'holder-gives-up-first': 'the signal of a holder aborts before another node gets what it held (OpenOptions.leaseTimeout)',
  'leases-last': 'an interruption of less than half of `leaseTimeout` costs no lease (OpenOptions.leaseTimeout)',
  'leases-end': 'a lease ends with close(), and at most 1 s after `leaseTimeout` without a renewal (OpenOptions.leaseTimeout)',
  'one-job-one-replica':
    'a handler that blocks or crashes its process does not cost the group its majority (docs/reference/coordination.md)',
  'calls-succeed': 'a call fails only while the group is interrupted (docs/consistency.md)',
  'clients-are-served': 'a client that can reach a leader with a majority waits about 3.5 s at most (packages/sim/README.md)',
  'work-ends': 'without faults, all work that was begun is finished (docs/consistency.md)',
  'replicas-converge': 'without faults, all replicas come online and have the same state (docs/consistency.md)',
  'derived-state': "a state machine's indexes and sums follow from its entries and timers (Agenda, JobIndex, DatabaseState.memory)",
  ...COPY_RULES,
  'nobody-fails': 'no member emits diverged or failed (docs/consistency.md)',
  'no-surprises': 'calls fail only as their documentation says, no error is logged, and no rejection is unhandled',
} as const

/** The situations that all four simulations count. */
const SHARED_COUNTS = [
  'runs on disks',
  'runs with a quorum',
  'kills',
  'killed leaders',
  'outages',
  'closes',
  'closes with a long timeout',
  'full stops',
  'blocking handlers',
  'crashing handlers',
  ...FAULT_COUNTS,
  'child lineages',
  'forks',
  'merges',
  'snapshots installed',
  'calls with an unknown outcome',
  'checks of derived state',
  ...COPY_COUNTS,
] as const

/** The rules and counts of one kind of collection, without the shared ones. */
export interface KindRulebook<Rule extends string, Count extends string> {
  readonly rules: Readonly<Record<Rule, string>>
  readonly counts: Rulebook<Rule, Count>['counts']
}

/** The simulation of one seed for one kind of collection: the simulated world, its plan and its log. */
export class CoordinationRun<Rule extends string = never, Count extends string = never> extends RuledRun<
  Rule | keyof typeof SHARED_RULES,
  Count | (typeof SHARED_COUNTS)[number]
> {
  readonly plan: CoordinationPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly interruptions: Interruptions
  readonly faults: NodeFaults = new NodeFaults(this)
  /** Whether the clients still begin new work. */
  isWorking = true
  isInDatabase = false
  /** See `hasBurstsAndDates`. */
  hasBurstsAndDates = false
  /** See `hasLargeAppends`. */
  hasLargeAppends = false
  /** The largest error that any wall clock has had, in ms. */
  clockErrorMs = 0

  constructor({ rules, counts }: KindRulebook<Rule, Count>, draw: Draw, options: RunOptions, shape: Participants) {
    super({ rules: { ...SHARED_RULES, ...rules }, counts: [...SHARED_COUNTS, ...counts] }, STORY_LINES, options)
    this.draw = draw
    this.plan = drawCoordinationPlan(draw.under('plan'), options.nodes, shape)
    this.world = simWorld({ seed: draw.int(0, 2 ** 32), latency: { min: 1, max: this.plan.maxLatencyMs }, traceLines: 0 })
    this.interruptions = new Interruptions(this)
    this.count('runs on disks', Number(this.plan.storage === 'disk'))
    this.count('runs with a quorum', Number(this.plan.quorum !== undefined))
  }
}
