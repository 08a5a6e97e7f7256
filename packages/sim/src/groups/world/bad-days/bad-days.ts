import type { Groups } from '@mosaik/raft'
import { type Goal, oneLineage } from '../../invariants/liveness.ts'
import type { BadDay } from '../../plan/types.ts'
import type { BadDayHooks, GroupsSim } from '../groups-sim.ts'
import { DamagedFiles } from './damage.ts'
import { Migrations } from './migrations.ts'
import { StuckEntry } from './stuck-entry.ts'

/** The troubles of a machine on disk that need a repair or an operator. They happen under the other faults. */
export class BadDays implements BadDayHooks, Goal {
  readonly name = 'bad-days-end'
  readonly rule = 'members repair a damaged state, pass a rejected entry, and follow a corrected migration (docs/protocol/checkpoints.md)'
  readonly migrations: Migrations | undefined
  readonly damage: DamagedFiles | undefined
  readonly stuckEntry: StuckEntry | undefined
  readonly #sim: GroupsSim

  constructor(sim: GroupsSim, days: readonly BadDay[]) {
    this.#sim = sim
    this.migrations = days.includes('migration') ? new Migrations(sim) : undefined
    this.damage = days.includes('damage') ? new DamagedFiles(sim) : undefined
    this.stuckEntry = days.includes('stuck entry') ? new StuckEntry(sim) : undefined
  }

  async play(): Promise<void> {
    await Promise.all([this.migrations?.play(), this.damage?.play()])
  }

  missing(): string | undefined {
    const sim = this.#sim
    const stopped = sim.machines.find(({ proc }) => proc !== undefined && !proc.isOpen)
    const problems = [this.stuckEntry?.missing(), this.damage?.missing(), this.migrations?.missing(), oneLineage.missing(sim)]
    const unready = sim.open.flatMap(({ name, top }) => (top as Groups).unready().map(({ reason }) => `${name}: ${reason}`))
    return (
      [...problems, stopped && `${stopped.plan.label} is down`, ...unready].filter((problem) => problem !== undefined).join('; ') ||
      undefined
    )
  }
}
