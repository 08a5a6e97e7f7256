import type { Draw } from '../../draw.ts'
import { type Goal, oneLineage } from '../invariants/liveness.ts'
import type { GroupsSim, RegisterRun } from './groups-sim.ts'
import { crashMember, leaveMember, restartMember, startMember, wipe } from './lifecycle.ts'
import { changesOnlyIn, type HeldLog, mayHaveGivenUp } from './lineage-model.ts'
import { elapse, type MemberMachine } from './members-sim.ts'

/** Time for which the operator watches lineages stay apart before acting, in ms. */
const PATIENCE_MS = 6_000

/**
 * An operator who changes `replicas` between 1 and 3, recovers on one machine, and adds machines that are empty or have old
 * directories, in any order. In the end all machines run with three replicas.
 */
export class Resizes implements Goal {
  readonly name = 'resizes-end'
  readonly rule =
    'lineages unite, unless the operator must choose between their data (docs/reference/partitions.md, a lineage without a leader)'
  /** Whether the clients make no calls now, so that a lineage may stay without commands. */
  isQuiet = false
  readonly #sim: GroupsSim
  readonly #draw: Draw
  #actAt = Infinity

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('resizes')
    const replicas = this.#draw.pick([1, 3, 3])
    for (const machine of sim.machines) Object.assign(machine, { isParked: machine.plan.index >= replicas, sizing: { replicas } })
  }

  async play(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    for (;;) {
      await elapse(sim, draw.float(1_500, 3_500))
      if (sim.phase !== 'safety') return
      this.isQuiet = draw.chance(0.3)
      const isSingle = sim.machines.filter(({ isParked }) => !isParked).length === 1
      const step = draw.pick(isSingle ? (['grow', 'grow', 'replace'] as const) : (['shrink', 'shrink', 'replace', 'return'] as const))
      sim.log(`the operator's step: ${step}`)
      sim.tally(`steps that ${step}`)
      await this[step]()
    }
  }

  /** Runs one member alone, and usually recovers there. */
  async shrink(): Promise<void> {
    const sim = this.#sim
    const [survivor] = this.#draw.some(sim.running, 1)
    if (survivor === undefined) return
    await this.#park(sim.machines.filter((machine) => machine !== survivor.machine))
    await this.#start([survivor.machine], { replicas: 1 })
    await elapse(sim, 600)
    if (this.#draw.chance(0.85)) this.#recover(sim.runsOf(0))
  }

  /** Adds two or three machines, before or after the single member has got `replicas: 3`, or while it is down. */
  async grow(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    const single = sim.machines.filter(({ isParked }) => !isParked)
    const added = draw.some(this.#parked, draw.int(2, 3))
    const order = draw.pick(['before', 'after', 'while it is down', 'while it is down'])
    if (order === 'while it is down') await this.#park(single)
    if (order === 'before') await this.#start(single, { replicas: 3 })
    await this.#start(added, { replicas: 3, existing: draw.chance(0.3) })
    if (order !== 'before') await elapse(sim, draw.float(0, 2_500))
    if (order !== 'before') await this.#start(single, { replicas: 3 })
  }

  /** Stops all members, and starts three other machines. */
  async replace(): Promise<void> {
    const added = this.#draw.some(this.#parked, 3)
    await this.#park(this.#sim.machines)
    await this.#start(added, { replicas: 3 })
  }

  /** Starts one more machine, with whatever its directory holds. */
  async return(): Promise<void> {
    await this.#start(this.#draw.some(this.#parked, 1), { replicas: this.#draw.pick([3, 3, 3, 1]) })
  }

  async finish(): Promise<void> {
    const sim = this.#sim
    this.isQuiet = false
    const other = sim.machines.filter(({ isParked, sizing }) => isParked || sizing?.replicas !== 3 || sizing.existing === true)
    for (const { proc } of other) if (proc?.state === 'leaving') await proc.over
    await this.#start(other, { replicas: 3 })
    this.#actAt = sim.now + PATIENCE_MS
  }

  missing(): string | undefined {
    const sim = this.#sim
    const missing = oneLineage.missing(sim)
    if (missing === undefined || sim.now < this.#actAt) return missing
    this.#actAt = sim.now + PATIENCE_MS
    const runs = sim.runsOf(0)
    const leaders = runs.filter(({ group }) => group.isLeader)
    const [leader] = leaders
    if (leader === undefined) this.#recover(runs)
    else if (leaders.length === 1) void this.#discard(runs.filter((run) => this.#needsChoice(leader, run)))
    return missing
  }

  /** Whether each side has commands that the other lacks, and no recovery has decided. Any other wait must end by itself. */
  #needsChoice(leader: RegisterRun, stray: RegisterRun): boolean {
    const { oracle } = leader
    const serving = holdingOf(leader)
    const own = holdingOf(stray)
    if (serving === undefined || own === undefined || own.lineage === serving.lineage) return false
    const hasRecovered = mayHaveGivenUp(oracle, own.lineage, serving.lineage) && !mayHaveGivenUp(oracle, serving.lineage, own.lineage)
    const isAcknowledged = changesOnlyIn(oracle, own, serving.lineage).length > 0
    return !(hasRecovered && isAcknowledged) && changesOnlyIn(oracle, serving, own.lineage).length > 0 && stray.group.leader === undefined
  }

  async #discard(strays: readonly RegisterRun[]): Promise<void> {
    const sim = this.#sim
    for (const { proc } of strays) {
      sim.tally('stray directories that the operator has discarded')
      crashMember(sim, proc, false)
      wipe(sim, proc.machine)
      await startMember(sim, proc.machine)
    }
  }

  #recover(runs: readonly RegisterRun[]): void {
    for (const run of runs.filter(({ proc }) => proc.state === 'running')) {
      this.#sim.log(`recover() at ${run.name}`)
      run.oracle.isForced = true
      run.group.recover().catch(() => {}) // it may lack its quorum
    }
  }

  get #parked(): MemberMachine[] {
    return this.#sim.machines.filter(({ isParked }) => isParked)
  }

  async #park(machines: readonly MemberMachine[]): Promise<void> {
    const sim = this.#sim
    const isGraceful = this.#draw.chance(0.3)
    const stop = async (machine: MemberMachine): Promise<void> => {
      const { proc } = machine
      machine.isParked = true
      if (proc?.state === 'running' && isGraceful) await leaveMember(sim, proc)
      else if (proc?.isOpen === true) crashMember(sim, proc, this.#draw.chance(0.5))
    }
    for (const { oracle } of sim.runsOf(0)) oracle.isForced ||= isGraceful // a member that closes alone waits for its whole timeout
    await Promise.all(machines.map(stop))
  }

  async #start(machines: readonly MemberMachine[], sizing: NonNullable<MemberMachine['sizing']>): Promise<void> {
    for (const machine of machines) {
      if (this.#sim.phase !== 'safety' && sizing.replicas !== 3) return
      Object.assign(machine, { isParked: false, sizing: this.#sim.phase === 'safety' ? sizing : { replicas: 3 } })
      await (machine.proc === undefined ? startMember : restartMember)(this.#sim, machine)
    }
  }
}

function holdingOf({ lineage, asked: { log } }: RegisterRun): HeldLog | undefined {
  return lineage === undefined ? undefined : { lineage, last: log.last.index, isPruned: log.boundary.index > 0 }
}
