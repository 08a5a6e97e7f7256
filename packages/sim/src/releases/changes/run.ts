import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { createDraw } from '../../draw.ts'
import type { Draw } from '../../draw.ts'
import type { RunOptions } from '../../outcome.ts'
import { RuledRun } from '../../ruled-run.ts'

const STORY_LINES = 60

const RULES = {
  'never-empty': 'a node is not ready without data that its directory holds, unless it has warned (docs/changing.md)',
  'only-admitted': 'a peer that no policy has accepted for a second gets no data (docs/changing.md)',
  'rollbacks-work': 'a rollback works until upgrade() has resolved (docs/changing.md)',
  'changes-finish': 'members with different policies or rules share a group, and each change completes (docs/changing.md)',
  'writes-stay': 'every member has each acknowledged write, applied by the same rules (docs/consistency.md)',
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

export const CHANGE_COUNTS = [
  'acknowledged writes',
  'new keys',
  'new images',
  'policies changed at run time',
  'refused releases',
  'releases that warned',
  'upgrades of the rules',
  'rollbacks under a pending upgrade',
] as const

/** Whether a seed changes what its group depends on. Tests and mutations have recorded lower seeds without that. */
export function isOfChanges(seed: string): boolean {
  return Number(seed) > 300 && Number(seed) % 8 === 2
}

export interface ChangesPlan {
  readonly form: 'group' | 'database' | 'collection'
  readonly credential: 'jwt' | 'attestation'
  /** Whether a fourth process observes. That of a database is a client. */
  readonly hasObserver: boolean
  /** Number of entries that the logs retain. */
  readonly retained: number
  readonly episodes: readonly ('rotation' | 'careless release' | 'rules')[]
}

/** The simulation of one group whose keys, images and rules change. */
export class ChangesRun extends RuledRun<keyof typeof RULES, (typeof CHANGE_COUNTS)[number]> {
  readonly seed: string
  readonly plan: ChangesPlan
  readonly world: SimWorld
  readonly draw: Draw

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: CHANGE_COUNTS }, STORY_LINES, options)
    const draw = createDraw(`changes ${seed}`)
    const form = draw.pick(['group', 'group', 'group', 'database', 'collection'] as const)
    const kinds = ['rotation', 'careless release', ...(form === 'group' ? (['rules', 'rules'] as const) : [])] as const
    this.seed = seed
    this.draw = draw
    this.plan = {
      form,
      credential: draw.pick(['jwt', 'attestation'] as const),
      hasObserver: draw.chance(0.5),
      retained: draw.pick([8, 4_096]),
      episodes: Array.from({ length: 3 }, () => draw.pick(kinds)),
    }
    this.world = simWorld({ seed: `changes ${seed}`, latency: { min: 1, max: draw.pick([2, 20]) }, traceLines: 0 })
  }
}
