import { MosaikError } from '@mosaik/core'
import type { Draw } from '../../../draw.ts'
import { FIRST_RELEASE, type Release } from '../../actors/disk-register.ts'
import type { GroupsSim, RegisterRun } from '../groups-sim.ts'
import { crashMember, restartMember } from '../lifecycle.ts'
import { elapse, type MemberMachine } from '../members-sim.ts'

const BROKEN: Release = { rulesVersion: FIRST_RELEASE.rulesVersion + 1, isBroken: true }
const CORRECTED: Release = { ...BROKEN, isBroken: false }
const RULE = 'upgrade() fails only if a migration has failed, and the group then keeps its rules (docs/reference/groups.md, upgrade)'

/** Rolls out a release whose migration fails, upgrades, and then corrects it. Leaders are replaced before their verdicts. */
export class Migrations {
  readonly #sim: GroupsSim
  readonly #draw: Draw
  readonly #releases = new Map<MemberMachine, Release>()

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('migrations')
  }

  releaseOf(machine: MemberMachine): Release {
    return this.#releases.get(machine) ?? FIRST_RELEASE
  }

  async play(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    await elapse(sim, draw.float(500, 2_000))
    const isMixed = draw.chance(0.5)
    await this.#rollOut(() => (isMixed && draw.chance(0.4) ? CORRECTED : BROKEN))
    while (sim.phase === 'safety') {
      for (const { index } of sim.plan.groups) this.#upgrade(draw.some(sim.runsOf(index), 1)[0])
      await elapse(sim, draw.around(1_000))
    }
  }

  /** Finishes the rollout of the corrected release. */
  async finish(): Promise<void> {
    await this.#rollOut(() => CORRECTED)
  }

  /** Names a member that lacks the new rules, and asks it for them. */
  missing(): string | undefined {
    const sim = this.#sim
    const runs = sim.plan.groups.flatMap(({ index }) => sim.runsOf(index))
    const run = runs.find(({ group }) => group.rulesVersion !== CORRECTED.rulesVersion)
    this.#upgrade(run)
    return run && `${run.name} has rulesVersion ${run.group.rulesVersion}`
  }

  /** Called when a member runs the new migration. If it leads, the verdict is still to come. */
  onMigrating(run: RegisterRun): void {
    const sim = this.#sim
    const draw = this.#draw
    if (sim.phase !== 'safety' || !run.group.isLeader || draw.chance(0.3)) return
    const { proc } = run
    if (draw.chance(0.5)) {
      sim.log(`cut ${proc.name} before its verdict`)
      void elapse(sim, draw.float(1_000, 2_500)).then(sim.world.partition(proc.endpoint))
      return
    }
    void elapse(sim, draw.pick([0, draw.float(0, 2 * sim.plan.diskMs)])).then(async () => {
      if (sim.phase !== 'safety' || proc.state !== 'running') return
      crashMember(sim, proc, draw.chance(0.5))
      const rolledBack = draw.pick([[], [proc.machine], sim.machines])
      if (rolledBack.length > 0) sim.tally('rollbacks before a verdict')
      for (const machine of rolledBack) this.#releases.set(machine, FIRST_RELEASE)
      for (const machine of new Set([proc.machine, ...rolledBack])) await restartMember(sim, machine)
    })
  }

  /** Called when a member has stopped. If its release is the cause, the next process gets the corrected one. */
  onFailed(run: RegisterRun): void {
    if (run.lacksRules) this.#releases.set(run.proc.machine, CORRECTED)
  }

  async #rollOut(choose: () => Release): Promise<void> {
    const sim = this.#sim
    const { phase } = sim
    for (const machine of sim.machines) {
      if (sim.phase !== phase) return
      const release = choose()
      this.#releases.set(machine, release)
      const { proc } = machine
      if (proc?.isOpen !== true || sim.runsIn(proc).every((run) => run.release === release)) continue
      sim.log(`roll out ${release.isBroken ? 'the broken' : 'the corrected'} release to ${machine.plan.label}`)
      await restartMember(sim, machine)
      await elapse(sim, this.#draw.around(200))
    }
  }

  #upgrade(run: RegisterRun | undefined): void {
    const sim = this.#sim
    if (run === undefined || run.isUpgrading || run.proc.state !== 'running') return
    sim.log(`upgrade() at ${run.name}`)
    run.isUpgrading = true
    void run.group
      .upgrade()
      .catch((error: unknown) => {
        if (!MosaikError.is(error, 'ERR_HANDLER_FAILED')) return // the member has stopped, which `nobody-fails` judges
        const hasCause = sim.runs.some(({ oracle, release }) => oracle === run.oracle && release !== CORRECTED)
        if (!hasCause) sim.fail('rules-follow-the-log', RULE, `upgrade() at ${run.name} failed with ${error.message}`)
        sim.tally('failed calls of upgrade()')
      })
      .finally(() => (run.isUpgrading = false))
  }
}
