import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { COPY_COUNTS, COPY_RULES } from '../copies.ts'
import { createDraw } from '../draw.ts'
import type { Draw } from '../draw.ts'
import { usesClients } from '../form.ts'
import type { RunOptions } from '../outcome.ts'
import { RelatedCalls } from '../related-calls.ts'
import { RuledRun } from '../ruled-run.ts'
import type { ReleasesPlan } from './plan.ts'

const STORY_LINES = 60

const RULES = {
  'rollouts-finish': 'every pod becomes ready without a person, in any release or rollback (docs/deploying.md)',
  'majority-writes': 'a majority of the replicas that has its state accepts writes (docs/deploying.md)',
  'writes-stay': 'an acknowledged write survives an operation and one fault (docs/deploying.md)',
  'one-lineage': 'with `replicas: N`, a second lineage needs N members beside a majority of N (NetworkOptions.replicas)',
  'sound-disks-work': 'a busy file does not fail a store (docs/reference/groups.md, a failing disk)',
  'failures-show': 'a failed store shows in the series that the alert MosaikGroupFailed reads (docs/reference/metrics.md)',
  ...COPY_RULES,
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

const COUNTS = [
  'acknowledged writes',
  'in place',
  'surge',
  'blue/green',
  'drain',
  'even split',
  'outage',
  'rollbacks',
  'second faults',
  'recoveries by hand',
  'refused disk writes',
  'failed syncs',
  'busy files',
  'restarts by the liveness probe',
  'writes in permitted forks',
  ...COPY_COUNTS,
] as const

/** The simulation of one seed: the simulated network and the log. */
export class ReleasesRun extends RuledRun<keyof typeof RULES, (typeof COUNTS)[number]> {
  readonly plan: ReleasesPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly majority: number
  /** Set if the seed has clients, which run this program. */
  readonly related: RelatedCalls | undefined

  constructor(plan: ReleasesPlan, options: RunOptions) {
    super({ rules: RULES, counts: COUNTS }, STORY_LINES, options)
    this.plan = plan
    this.world = simWorld({ seed: `releases ${plan.seed}`, latency: { min: 1, max: plan.service.maxLatencyMs }, traceLines: 0 })
    this.draw = createDraw(`releases ${plan.seed} run`)
    this.majority = Math.floor(plan.service.replicas / 2) + 1
    this.related = usesClients(plan.seed) ? new RelatedCalls(this, this.draw.under('related'), 2_000) : undefined
  }
}
