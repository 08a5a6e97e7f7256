import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 60

const RULES = {
  'restores-undo-nothing':
    'a write stays if a replica that keeps its disk has known for a second that it is committed (docs/lost-disks.md, volumes from snapshots)',
  'increments-add-up': 'a merge adds the increments of both sides, each once (docs/reference/partitions.md, collections)',
  'copies-are-equal': "a client's copies equal the replicas' collections, also after a restore (docs/clients.md)",
  'readers-skip-nothing': 'a read loop yields every entry or rejects, and a consumer gets every entry (docs/lost-disks.md)',
  'clients-start-again': 'a client warns and starts again exactly if the group lacks what it has seen (docs/protocol/clients.md)',
  'service-returns': 'all replicas and the client become ready, after at most the recover() that a message asks for (docs/lost-disks.md)',
  'no-surprises': 'calls fail only with a MosaikError, no error is logged, and no rejection is unhandled',
} as const

const COUNTS = [
  'restores of one volume',
  'restores of two volumes',
  'restores of all volumes',
  'elections before a loss',
  'idle periods before a loss',
  'clients that start again',
  'read loops that reject',
  'writes that a merge has brought back',
  'lost writes that no other volume had',
  'lost writes of the last second',
  'recoveries that a message has asked for',
] as const

export interface RestorePlan {
  /** Number of the three volumes that return from their copies. */
  readonly restored: number
  /** What happens between the copies and the loss. After a full stop, the restored volumes repeat the term that the group began then. */
  readonly elections: 'none' | 'transfer' | 'rollout' | 'full stop' | 'full stop and rollout'
  /** Whether the service is idle just before the loss. */
  readonly isIdle: boolean
  /** Whether the replicas that keep their disks are cut off, instead of stopped. */
  readonly keepsRunning: boolean
  /** Time for which no replica serves, ms. The client's leases outlast the short ones. */
  readonly outageMs: number
  /** Number of the client's steps before the loss, and on the restored volumes alone. Those may or may not outgrow the other log. */
  readonly steps: { readonly lost: number; readonly meanwhile: number }
  /** Number of entries that each Raft log keeps. */
  readonly logEntries: number
}

function drawPlan(draw: Draw): RestorePlan {
  return {
    restored: draw.pick([1, 2, 2, 2, 2, 3, 3]),
    elections: draw.pick(['none', 'none', 'transfer', 'rollout', 'full stop', 'full stop', 'full stop and rollout'] as const),
    isIdle: draw.chance(0.6),
    keepsRunning: draw.chance(0.25),
    outageMs: draw.pick([0, 1_000, 20_000, 90_000]),
    steps: { lost: draw.pick([1, 4, 30]), meanwhile: draw.pick([1, 4, 60]) },
    logEntries: draw.pick([8, 64, 4_096]),
  }
}

/** One seed in which the volumes of a database return from copies, while a client keeps running. */
export class RestoreRun extends RuledRun<keyof typeof RULES, (typeof COUNTS)[number]> {
  readonly world: SimWorld
  readonly draw: Draw
  readonly plan: RestorePlan

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: COUNTS }, STORY_LINES, options)
    this.draw = createDraw(`restores ${seed}`)
    this.plan = drawPlan(this.draw.under('plan'))
    this.world = simWorld({ seed: `restores ${seed}`, latency: { min: 0.3, max: this.draw.pick([1, 5, 20]) }, traceLines: 0 })
  }
}
