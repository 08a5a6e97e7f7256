import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'
import { EPISODES, type EpisodeName, type PressurePlan } from './plan.ts'

const STORY_LINES = 60

const RULES = {
  'refusals-are-clear': 'a write that adds data to a full service rejects with ERR_FULL (docs/sizing.md)',
  'room-can-be-freed': 'removals and the completions of jobs succeed while memory or disks are short (docs/sizing.md)',
  'memory-is-bounded': 'only the writes in flight pass the memory limit (docs/reference/memory.md)',
  'disks-are-bounded': 'a volume of the stated size suffices, and removed values leave it (docs/reference/memory.md)',
  'slow-is-not-broken': 'with slow disks or links, a write takes a few of their delays at any rate (docs/sizing.md)',
  'replicas-catch-up': 'a replica catches up if its link carries more than the writes (docs/reference/memory.md)',
  'ready-means-working': 'a replica that cannot complete calls is not ready, and the others continue (docs/deploying.md)',
  'jobs-move': 'an outage costs a running job one attempt, and does not delay the next (docs/reference/coordination.md)',
  'one-crash-at-a-time': 'a crashing job does not take the majority (docs/reference/coordination.md)',
  'back-at-full-rate': 'a minute after the pressure, all replicas are ready and as fast as before, without an operator (docs/sizing.md)',
  'writes-stay': 'an acknowledged write is on every replica, and a job has its effect once (docs/consistency.md)',
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

type Count = EpisodeName | 'acknowledged writes' | 'refused writes' | 'completed jobs' | 'restarts'
export const PRESSURE_COUNTS: readonly Count[] = [...EPISODES, 'acknowledged writes', 'refused writes', 'completed jobs', 'restarts']

/** The simulation of one seed: the simulated network and the log. */
export class PressureRun extends RuledRun<keyof typeof RULES, Count> {
  readonly plan: PressurePlan
  readonly world: SimWorld
  readonly draw: Draw

  constructor(plan: PressurePlan, options: RunOptions) {
    super({ rules: RULES, counts: PRESSURE_COUNTS }, STORY_LINES, options)
    this.plan = plan
    this.world = simWorld({ seed: `pressure ${plan.seed}`, latency: { min: 0.3, max: plan.service.maxLatencyMs }, traceLines: 0 })
    this.draw = createDraw(`pressure ${plan.seed} run`)
  }
}
