import type { CheckpointView } from '@mosaik/raft'
import type { Draw } from '../../draw.ts'
import type { DiskStep, DiskSurroundings } from '../actors/disk-register.ts'
import type { OnDiskPlan } from '../plan/types.ts'
import { crashMember, startMember } from './lifecycle.ts'
import { elapse, InjectedError, type MemberRun, type MembersSim } from './members-sim.ts'

/** The probabilities of a power cut and of an error at each step, before the plan's factors. */
const RISKS: Readonly<Record<DiskStep, readonly [cut: number, error: number]>> = {
  'before a checkpoint': [0.01, 0.005],
  'after a checkpoint': [0.03, 0.005],
  'before an install': [0.15, 0.05],
  'after an install': [0.3, 0.05],
  'in apply': [0, 0.001],
  'in recover': [0, 0.03],
  'in a receiver': [0.005, 0.01],
  'in a view': [0.005, 0.01],
}

/** Injects the faults of one member's machine on disk, until the healing begins. */
export class DiskFaults implements DiskSurroundings {
  readonly #sim: MembersSim
  readonly #run: MemberRun
  readonly #plan: OnDiskPlan
  readonly #draw: Draw

  constructor(sim: MembersSim, run: MemberRun, plan: OnDiskPlan) {
    this.#sim = sim
    this.#run = run
    this.#plan = plan
    this.#draw = sim.draw.under(`disk of ${run.name}`)
  }

  reach(step: DiskStep): void {
    const [sim, run, draw] = [this.#sim, this.#run, this.#draw]
    const [cut, error] = RISKS[step]
    if (this.#isExposed && draw.chance(cut * this.#plan.cuts)) {
      // A later cut meets the store's write.
      if (step.startsWith('after') && draw.chance(0.4)) void elapse(sim, draw.around(2 * sim.plan.diskMs)).then(() => this.#cut(step))
      else this.#cut(step)
    }
    // The code of a process that has lost its power within a call is still on the stack, and must not continue.
    if (run.proc.state === 'crashed') throw new InjectedError('the power is cut')
    if (!this.#isExposed || !draw.chance(error * this.#plan.errors)) return
    sim.log(`disk error at ${run.name} ${step}`)
    sim.tally('disk errors of machines')
    throw Object.assign(new InjectedError('the disk fails'), { code: draw.pick(['EIO', 'ENOSPC']) })
  }

  opening(view: CheckpointView): CheckpointView | Promise<CheckpointView> {
    if (this.#draw.chance(0.7)) return view
    this.#sim.tally('slow views')
    const { proc } = this.#run
    return new Promise((resolve) => {
      proc.endpoint.clock.after(this.#draw.around(200), () => resolve(view))
      // That timer ends with the endpoint, and a member can close only a view that it has received.
      void proc.over.then(() => proc.state === 'left' && resolve(view))
    })
  }

  damaged(): Error {
    return Object.assign(new InjectedError('the file is damaged'), { code: 'EBADMSG' })
  }

  checking(): Promise<void> {
    return new Promise((resolve) => void this.#run.proc.endpoint.clock.after(this.#draw.pick([0, 20, 600]), resolve))
  }

  unique(): number {
    return this.#sim.moment()
  }

  misused(how: string): void {
    const rule = 'a machine on disk is called as its contract says (DiskStateMachine)'
    if (this.#run.proc.state !== 'crashed') this.#sim.fail('machines-keep-their-contract', rule, `the machine of ${this.#run.name} ${how}`)
  }

  get #isExposed(): boolean {
    return this.#sim.phase === 'safety' && this.#run.proc.state === 'running'
  }

  #cut(step: DiskStep): void {
    const [sim, { proc, name }] = [this.#sim, this.#run]
    if (!this.#isExposed) return
    sim.log(`${name} is ${step}`)
    sim.tally(`power cuts ${step}`)
    crashMember(sim, proc, true)
    void elapse(sim, this.#draw.around(300)).then(() => (sim.phase === 'safety' ? startMember(sim, proc.machine) : undefined))
  }
}

/** Cuts off some members, and makes them continue without the others. One side must then move to the other's lineage. */
export async function forceRecovery(sim: MembersSim): Promise<void> {
  const draw = sim.draw.under('forced recovery')
  await elapse(sim, draw.float(1_500, 3_000))
  while (sim.phase === 'safety' && !sim.runsOf(0).some(({ group }) => group.isLeader)) await elapse(sim, 500)
  if (sim.phase !== 'safety') return
  const members = sim.running.filter(({ machine }) => machine.plan.preference !== 'observer')
  const side = draw.some(members, Math.floor(members.length / 2))
  sim.log(`cut ${side.map(({ name }) => name).join(' ')}, and call recover() there`)
  const heal = sim.world.partition(side.map(({ endpoint }) => endpoint))
  for (const one of side) for (const other of sim.open) if (!side.includes(other)) sim.world.breakConnection(one.endpoint, other.endpoint)
  await elapse(sim, 1_000)
  for (const run of side.filter(({ state }) => state === 'running').flatMap((proc) => sim.runsIn(proc))) {
    run.oracle.isForced = true
    run.group.recover().catch(() => {}) // the side may lack its quorum
  }
  await elapse(sim, draw.float(2_500, 4_500))
  heal()
}
