import type { Draw } from '../../draw.ts'
import type { GroupsSim } from './groups-sim.ts'
import { crashMember, leaveMember, restartMember, startMember } from './lifecycle.ts'
import { elapse, type MemberMachine } from './members-sim.ts'
import { forceRecoveryAt } from './operator.ts'

/**
 * An operator who changes `replicas` between 1 and 3, recovers on one machine, and adds machines that are empty or have old
 * directories, in any order. In the end all machines run with three replicas.
 */
export class Resizes {
  /** Whether the clients make no calls now, so that a lineage may stay without commands. */
  isQuiet = false
  readonly #sim: GroupsSim
  readonly #draw: Draw
  /** The machines that are not clients. */
  readonly #machines: readonly MemberMachine[]
  #step: Promise<void> | undefined

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('resizes')
    this.#machines = sim.machines.filter(({ plan }) => plan.client === undefined)
    const replicas = this.#draw.pick([1, 3, 3])
    for (const machine of this.#machines) Object.assign(machine, { isParked: machine.plan.index >= replicas, sizing: { replicas } })
  }

  async play(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    for (;;) {
      await elapse(sim, draw.float(1_500, 3_500))
      if (sim.phase !== 'safety') return
      this.isQuiet = draw.chance(0.3)
      const isSingle = this.#machines.filter(({ isParked }) => !isParked).length === 1
      const step = draw.pick(isSingle ? (['grow', 'grow', 'replace'] as const) : (['shrink', 'shrink', 'replace', 'return'] as const))
      sim.log(`the operator's step: ${step}`)
      sim.tally(`steps that ${step}`)
      this.#step = this[step]()
      await this.#step
    }
  }

  /** Runs one member alone, and usually recovers there. */
  async shrink(): Promise<void> {
    const sim = this.#sim
    const [survivor] = this.#draw.some(
      sim.running.filter(({ machine }) => this.#machines.includes(machine)),
      1,
    )
    if (survivor === undefined) return
    await this.#park(this.#machines.filter((machine) => machine !== survivor.machine))
    for (const run of sim.runsIn(survivor)) sim.badDays?.stuckEntry?.beforeRunningAlone(run)
    await this.#start([survivor.machine], { replicas: 1 })
    await elapse(sim, 600)
    if (!this.#draw.chance(0.85)) return
    for (const run of sim.runsOf(0)) if (run.proc.state === 'running') forceRecoveryAt(sim, run)
  }

  /** Adds two or three machines, before or after the single member has got `replicas: 3`, or while it is down. */
  async grow(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    const single = this.#machines.filter(({ isParked }) => !isParked)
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
    await this.#park(this.#machines)
    await this.#start(added, { replicas: 3 })
  }

  /** Starts one more machine, with whatever its directory holds. */
  async return(): Promise<void> {
    await this.#start(this.#draw.some(this.#parked, 1), { replicas: this.#draw.pick([3, 3, 3, 1]) })
  }

  async finish(): Promise<void> {
    await this.#step
    this.isQuiet = false
    const other = this.#machines.filter(({ isParked, sizing }) => isParked || sizing?.replicas !== 3 || sizing.existing === true)
    for (const { proc } of other) if (proc?.state === 'leaving') await proc.over
    await this.#start(other, { replicas: 3 })
  }

  get #parked(): MemberMachine[] {
    return this.#machines.filter(({ isParked }) => isParked)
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
