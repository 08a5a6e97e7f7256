import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 60

const RULES = {
  'databases-are-whole': 'every read, transaction and member has the old database or the new one, whole (docs/protocol/sql.md, restores)',
  'restores-tell-the-truth':
    'a restore that succeeds has replaced the database, and one that fails has not, unless it says that it may have',
  'writes-stay': 'an acknowledged write stays until a restore replaces its database (docs/reference/sqlite.md)',
  'staged-files-go': 'the group drops a staged file once its command has gone (docs/protocol/sql.md, restores)',
  'service-returns': 'all replicas become ready and vote again, and a restore without a fault succeeds',
  'no-surprises': 'no member differs, calls fail only as documented, no error is logged, and no rejection is unhandled',
} as const

export const SQL_FAULTS = [
  'power cut',
  'power cut of all',
  'absent member',
  'empty disk',
  'partition',
  'killed command',
  'stopped command',
] as const
export type SqlFault = (typeof SQL_FAULTS)[number]

export const SQL_COUNTS: readonly SqlCount[] = [
  ...SQL_FAULTS,
  'faults while a file is staged',
  'faults around the replacement',
  'restores behind an open transaction',
  'restores that succeed',
  'restores that change nothing',
  'transactions',
]
type SqlCount =
  | SqlFault
  | `faults ${'while a file is staged' | 'around the replacement'}`
  | `restores ${'behind an open transaction' | 'that succeed' | 'that change nothing'}`
  | 'transactions'

/** One seed in which SQLite files are restored into a running group. */
export class SqlRun extends RuledRun<keyof typeof RULES, SqlCount> {
  readonly world: SimWorld
  readonly draw: Draw

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: SQL_COUNTS }, STORY_LINES, options)
    this.draw = createDraw(`sql ${seed}`)
    this.world = simWorld({ seed: `sql ${seed}`, latency: { min: 0.3, max: this.draw.pick([1, 5, 40]) }, traceLines: 0 })
  }
}
