import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { createDraw } from '../../draw.ts'
import type { Draw } from '../../draw.ts'
import type { RunOptions } from '../../outcome.ts'
import { RuledRun } from '../../ruled-run.ts'
import type { FleetPlan } from './plan.ts'

const STORY_LINES = 60

const RULES = {
  'writes-stay': 'an acknowledged write is neither lost nor displaced while a disk that has it survives (docs/consistency.md)',
  'disks-acknowledge': 'a mixed fleet never gives a vote to memory (docs/reference/nodes.md)',
  'best-write': 'with `replicas: N`, the N best members alone accept writes (docs/reference/nodes.md)',
  'zones-fail-alone': 'with three zones, none holds a majority of the voters (docs/reference/nodes.md)',
  'full-members-yield': 'a member without room gives way to members with room (docs/reference/nodes.md)',
  'minority-waits': 'an automatic recovery needs more than half of the members, or 5 minutes (docs/reference/partitions.md)',
  'fleets-heal': 'a fleet with its disks and `replicas` members writes again without a person (docs/reference/nodes.md)',
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

export type FleetRule = keyof typeof RULES

export const FLEET_COUNTS = [
  'acknowledged writes',
  'release',
  'autoscale',
  'drain of all disks',
  'power cut',
  'loss of a zone',
  'cut-off pods',
  'loss of all but the best',
  'loss of most pods',
  'lost volumes',
  'growth',
  'scale-ins without close',
  'outages that the best outlast',
  'outages that the other zones outlast',
  'values overwritten by strangers',
  'writes that no survivor had',
  'recoveries by hand',
] as const

/** The simulation of one fleet: the simulated network and the log. */
export class FleetRun extends RuledRun<FleetRule, (typeof FLEET_COUNTS)[number]> {
  readonly plan: FleetPlan
  readonly world: SimWorld
  readonly draw: Draw
  /** Whether the fleet has at least `replicas` disks. */
  readonly isOnDisks: boolean

  constructor(plan: FleetPlan, options: RunOptions) {
    super({ rules: RULES, counts: FLEET_COUNTS }, STORY_LINES, options)
    this.plan = plan
    this.world = simWorld({ seed: `fleet ${plan.seed}`, latency: { min: 1, max: plan.service.maxLatencyMs }, traceLines: 0 })
    this.draw = createDraw(`fleet ${plan.seed} run`)
    this.isOnDisks = plan.slots.filter(({ hasDisk }) => hasDisk).length >= plan.service.replicas
  }
}
