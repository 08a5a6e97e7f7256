import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { createDraw } from '../draw.ts'
import type { Draw } from '../draw.ts'
import { usesOrders } from '../form.ts'
import { OrderLoad } from '../orders.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'
import { Availability } from './oracle/availability.ts'
import { Oracle } from './oracle/oracle.ts'
import type { OperationsPlan } from './plan.ts'
import { COUNTS, RULES } from './rules.ts'
import type { RunReporter } from './rules.ts'

const STORY_LINES = 60

/** The simulation of one seed: the simulated network, the checkers (oracles) and the log. */
export class OperationsRun extends RuledRun<keyof typeof RULES, (typeof COUNTS)[number]> implements RunReporter {
  readonly plan: OperationsPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly oracles: readonly Oracle[]
  readonly availability: Availability
  readonly orders: OrderLoad | undefined
  /** For each peer id, the name of the latest process that has run with that id. */
  readonly names: Map<string, string> = new Map()

  constructor(plan: OperationsPlan, options: RunOptions) {
    super({ rules: RULES, counts: COUNTS }, STORY_LINES, options)
    const { kinds, capacity, quorum, maxLatencyMs } = plan.system
    this.plan = plan
    this.world = simWorld({ seed: `operations ${plan.seed}`, latency: { min: 1, max: maxLatencyMs }, traceLines: 0 })
    this.draw = createDraw(`operations ${plan.seed} run`)
    this.oracles = kinds.map((kind) => new Oracle(this, kind, capacity))
    this.orders = usesOrders(plan.seed)
      ? new OrderLoad(this.draw.under('orders'), 2_000, (rule, what) => this.violate(rule, what))
      : undefined
    this.availability = new Availability(this, quorum !== undefined)
  }

  nameOf(peerId: string | undefined): string {
    return this.names.get(peerId ?? '') ?? 'none'
  }
}
