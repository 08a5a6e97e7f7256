import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 60

const RULES = {
  'moments-are-right':
    'a moment has each write that was acknowledged before it began, and none that was sent after it ended (docs/protocol/history.md, moments)',
  'moments-replay': 'each listed moment is found by its time, and replays without an error (docs/protocol/history.md, the replay)',
  'moments-stay': 'a round in which the archiver has saved every group stays a moment for --keep (docs/protocol/history.md, old files)',
  'moments-resume': 'once the faults have ended, the archiver saves every group in every round',
  'service-returns': 'all replicas become ready again, and a restore or an upgrade succeeds, whatever happens to the archiver',
  'no-surprises': 'the archiver stops only as documented, calls fail only with a known code, and no rejection is unhandled',
} as const

export const SERVICE_FAULTS = [
  'killed leaders',
  'power cuts of all replicas',
  'isolated replicas',
  'full disks of a replica',
  'restores of a moment',
  'restores of the volumes',
] as const
export type ServiceFault = (typeof SERVICE_FAULTS)[number]

export const ARCHIVER_FAULTS = [
  'killed archivers',
  'power cuts of the archiver',
  'stopped archivers',
  'isolated archivers',
  'archivers that reach one replica',
  'full disks of the archiver',
  'clock steps forward',
  'clock steps back',
] as const
export type ArchiverFault = (typeof ARCHIVER_FAULTS)[number]

const OUTCOMES = [
  'risen levels',
  'archivers that a full disk has stopped',
  'acknowledged writes',
  'moments checked',
  'moments checked that lack a group',
  'moments checked on a later base',
  'moments checked in a later epoch',
] as const

export type HistoryCount = ServiceFault | ArchiverFault | (typeof OUTCOMES)[number]
export const HISTORY_COUNTS: readonly HistoryCount[] = [...SERVICE_FAULTS, ...ARCHIVER_FAULTS, ...OUTCOMES]

export interface HistoryPlan {
  /** The faults of the service follow each other, while those of the archiver run beside them. */
  readonly episodes: readonly (ServiceFault | 'upgrade')[]
  /** The `compatibleWith` of the replicas before the upgrade, if the seed has one. */
  readonly release: '0.11' | '0.14' | undefined
  /** Number of entries that each Raft log keeps. With few, an archiver that has been away needs new bases. */
  readonly logEntries: number
  /** The archiver's `--keep` and `--base-every`, ms. */
  readonly keep: number
  readonly baseEvery: number
}

function drawPlan(draw: Draw): HistoryPlan {
  const day = 86_400_000
  const faults = draw.some(SERVICE_FAULTS, 3)
  const release = draw.pick([undefined, undefined, '0.11', '0.14'] as const)
  const upgradeAt = release === undefined ? 0 : draw.int(0, 2)
  return {
    episodes: release === undefined ? faults : [...faults.slice(0, upgradeAt), 'upgrade', ...faults.slice(upgradeAt)],
    // A restore of SQLite needs the level of 0.14.
    release: faults.slice(0, upgradeAt).includes('restores of a moment') ? '0.14' : release,
    logEntries: draw.pick([8, 4_096]),
    keep: draw.pick([30_000, 7 * day, 7 * day, 7 * day]),
    baseEvery: draw.pick([15_000, day]),
  }
}

/** One seed in which an archiver follows a service. */
export class HistoryRun extends RuledRun<keyof typeof RULES, HistoryCount> {
  readonly world: SimWorld
  readonly draw: Draw
  readonly plan: HistoryPlan

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: HISTORY_COUNTS }, STORY_LINES, options)
    this.draw = createDraw(`history ${seed}`)
    this.plan = drawPlan(this.draw.under('plan'))
    this.world = simWorld({ seed: `history ${seed}`, latency: { min: 0.3, max: this.draw.pick([1, 5, 40]) }, traceLines: 0 })
  }
}
