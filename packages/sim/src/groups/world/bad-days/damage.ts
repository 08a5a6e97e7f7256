import type { Draw } from '../../../draw.ts'
import type { GroupsSim, RegisterRun } from '../groups-sim.ts'
import { restartMember } from '../lifecycle.ts'
import { elapse } from '../members-sim.ts'

/** Damages the files of machines. A machine notices that at its start, in a command, in a query, or in a check of its files. */
export class DamagedFiles {
  readonly #sim: GroupsSim
  readonly #draw: Draw

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('damage')
  }

  async play(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    for (;;) {
      await elapse(sim, draw.float(1_000, 4_000))
      if (sim.phase !== 'safety') return
      const runs = sim.runsOf(draw.pick(sim.plan.groups).index).filter(({ file }) => file.saved !== undefined && file.damage === undefined)
      const run = runs.find(({ group }) => group.isLeader && draw.chance(0.4)) ?? draw.some(runs, 1)[0]
      if (run === undefined || !this.#hasWholeCopy(run)) continue
      run.file.damage = draw.pick(['at the start', 'in commands', 'in queries'] as const)
      run.file.wasDamaged = true
      sim.log(`damage the file of ${run.name}, which shows ${run.file.damage}`)
      sim.tally('damaged states')
      if (run.file.damage === 'at the start') await restartMember(sim, run.proc.machine)
    }
  }

  /** Names a member whose file is still damaged. Other faults may have destroyed all whole copies, and the damage then passes. */
  missing(): string | undefined {
    const sim = this.#sim
    const damaged = sim.plan.groups.flatMap(({ index }) => sim.runsOf(index)).filter(({ file }) => file.damage !== undefined)
    // A member without a whole copy goes first, because the others may be waiting for its state.
    const run = damaged.find((each) => !this.#hasWholeCopy(each)) ?? damaged[0]
    if (run === undefined) return undefined
    if (!this.#hasWholeCopy(run)) {
      sim.log(`no whole copy is left, so the damage at ${run.name} passes`)
      run.file.damage = undefined
      void restartMember(sim, run.proc.machine)
    }
    return `the file of ${run.name} is still damaged`
  }

  /** Whether another running member of its lineage has a whole checkpoint that is no earlier than that of `run`. */
  #hasWholeCopy(run: RegisterRun): boolean {
    const own = run.file.saved?.state.index ?? 0
    const others = this.#sim.runsOf(run.plan.index).filter(({ file, lineage }) => file !== run.file && lineage === run.lineage)
    return others.some(
      ({ file, onDisk }) => onDisk?.isOfFile === true && file.damage === undefined && (file.saved?.state.index ?? -1) >= own,
    )
  }
}
