import type { Draw } from '../../draw.ts'
import { type Goal, oneLineage } from '../invariants/liveness.ts'
import type { GroupsSim } from './groups-sim.ts'
import { crashMember, diskOf, leaveMember, startMember } from './lifecycle.ts'
import { elapse, type MemberMachine } from './members-sim.ts'

/** What the machines do whose volumes stay. A late start is the likeliest, because it lets the restored ones elect each other. */
const ORDERS = [
  'keep running',
  'keep running',
  'start first',
  'start at once',
  'start at once',
  'start last',
  'start last',
  'start last',
  'start last',
] as const

/** What happens between the copies and the loss. After a full stop, restored volumes repeat the term that the group began then. */
const ELECTIONS = ['none', 'none', 'transfers', 'rollout', 'full stop', 'full stop', 'full stop and transfers'] as const

/** Time without calls before a loss, in ms. It outlasts the delay of a stored commit index. */
const IDLE_MS = { min: 2_000, max: 3_500 }

/** Time for which all members must follow one leader, in ms. A member follows a leader until it notices that their logs differ. */
const STEADY_MS = 2_000

/** Returns a stopped machine's volume to a copy. */
type Copy = () => void

/**
 * An operator who copies all volumes, and later returns one, two or all of them to their copies. The other machines keep running, or
 * stop too, and then start before the restored ones, with them, or after them.
 */
export class Restores implements Goal {
  readonly name: string = oneLineage.name
  readonly rule: string = oneLineage.rule
  /** Whether the clients make no calls now, so that the group is idle, or the restored logs stay short. */
  isQuiet = false
  readonly #sim: GroupsSim
  readonly #draw: Draw
  #step: Promise<void> | undefined
  #steadySince: number | undefined

  constructor(sim: GroupsSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('restores')
  }

  async play(): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    for (;;) {
      await this.#awaitWrite()
      // In a brief story, the copies lack only a few commands of an otherwise idle group. Those are the easiest to overlook.
      const isBrief = draw.chance(0.5)
      this.isQuiet = isBrief
      await elapse(sim, draw.float(0, 1_000) + (isBrief ? 300 : 0))
      const copies = new Map<MemberMachine, Copy>()
      const apartMs = draw.pick([0, 0, 300])
      for (const machine of sim.machines) {
        copies.set(machine, this.#copy(machine))
        if (apartMs > 0) await elapse(sim, draw.float(0, apartMs))
      }
      this.isQuiet = false
      await this.#elect(draw.pick(isBrief ? (['none', 'full stop'] as const) : ELECTIONS))
      await this.#awaitWrite(isBrief ? 5 : 100)
      if (!isBrief) await elapse(sim, draw.float(200, 4_000))
      if (isBrief || draw.chance(0.3)) await this.#idle()
      if (sim.phase !== 'safety') return void (this.isQuiet = false)
      this.#step = this.#restore(copies, isBrief)
      await this.#step
      if (draw.chance(0.6)) return
    }
  }

  async finish(): Promise<void> {
    await this.#step
  }

  missing(): string | undefined {
    const { now } = this.#sim
    const problem = oneLineage.missing(this.#sim)
    this.#steadySince = problem === undefined ? (this.#steadySince ?? now) : undefined
    return problem ?? (now - (this.#steadySince ?? now) < STEADY_MS ? 'the members have only just agreed on a leader' : undefined)
  }

  async #elect(how: (typeof ELECTIONS)[number]): Promise<void> {
    const sim = this.#sim
    if (how === 'none' || sim.phase !== 'safety') return
    sim.log(`before the loss: ${how}`)
    sim.tally('elections before a loss')
    if (how.startsWith('full stop')) await this.#restart(sim.machines)
    for (const machine of how === 'rollout' ? sim.machines : []) {
      await this.#restart([machine])
      await this.#awaitWrite()
    }
    for (let left = how.endsWith('transfers') ? 2 : 0; left > 0; left--) {
      await this.#awaitWrite()
      const leader = sim.phase === 'safety' ? sim.runsOf(0).find(({ group }) => group.isLeader) : undefined
      leader?.group.transferLeadership().catch(() => {}) // other faults may be in its way
      await elapse(sim, 200)
    }
  }

  async #restart(machines: readonly MemberMachine[]): Promise<void> {
    if (this.#sim.phase === 'safety') await (this.#step = this.#stop(machines).then(() => this.#start(machines)))
  }

  async #idle(): Promise<void> {
    const sim = this.#sim
    if (sim.phase !== 'safety') return
    sim.tally('idle periods before a loss')
    this.isQuiet = true
    await elapse(sim, this.#draw.float(IDLE_MS.min, IDLE_MS.max))
  }

  /** Waits until another call has succeeded, or the faults end. */
  async #awaitWrite(pollMs: number = 100): Promise<void> {
    const sim = this.#sim
    const since = sim.moment()
    while (sim.phase === 'safety' && !sim.calls.some(({ state, endedAt }) => state === 'done' && endedAt > since)) await elapse(sim, pollMs)
  }

  /** Copies the log's files and the machine's file at one instant. */
  #copy(machine: MemberMachine): Copy {
    const sim = this.#sim
    const disk = sim.world.disk(diskOf(machine, 0))
    const files = new Map(disk.paths().map((path) => [path, disk.read(path)]))
    const file = sim.fileOn(diskOf(machine, 0))
    const { saved, isInstallCut } = file
    sim.log(`copy the volume of ${machine.plan.label}`)
    return () => {
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const [path, bytes] of files) disk.put(path, bytes)
      Object.assign(file, { saved, isInstallCut })
    }
  }

  async #restore(copies: ReadonlyMap<MemberMachine, Copy>, isBrief: boolean): Promise<void> {
    const sim = this.#sim
    const draw = this.#draw
    const restored = draw.some(sim.machines, draw.pick([1, 1, 2, 2, 2, 2, 2, 2, 2, sim.machines.length]))
    const others = sim.machines.filter((machine) => !restored.includes(machine))
    const order = isBrief ? 'start last' : draw.pick(ORDERS)
    await this.#stop(order === 'keep running' ? restored : sim.machines)
    sim.log(`restore the volumes of ${restored.map(({ plan }) => plan.label).join(' ')}, and the others ${order}`)
    sim.tally(`restores of ${others.length === 0 ? 'all volumes' : restored.length === 1 ? 'one volume' : 'two volumes'}`)
    for (const oracle of sim.oracles) oracle.isRestored = true
    for (const machine of restored) {
      copies.get(machine)?.()
      machine.before.clear()
      sim.notify((probe) => probe.onRestored?.(machine))
    }
    this.isQuiet = !isBrief && draw.chance(0.4)
    await elapse(sim, draw.pick([0, 300, 1_500]))
    const [first, last] = order === 'start first' ? [others, restored] : [restored, others]
    await this.#start(first)
    if (order === 'start first' || order === 'start last') await elapse(sim, draw.float(300, 4_000))
    await this.#start(last)
    if (this.isQuiet) await elapse(sim, draw.float(0, 1_500))
    this.isQuiet = false
  }

  async #stop(machines: readonly MemberMachine[]): Promise<void> {
    const sim = this.#sim
    for (const machine of machines) machine.isParked = true
    while (machines.some(({ isStarting }) => isStarting)) await elapse(sim, 10)
    const stop = async ({ proc }: MemberMachine): Promise<void> => {
      if (proc?.state === 'running' && this.#draw.chance(0.2)) await leaveMember(sim, proc)
      else if (proc?.isOpen === true) crashMember(sim, proc, this.#draw.chance(0.5))
    }
    await Promise.all(machines.map(stop))
  }

  async #start(machines: readonly MemberMachine[]): Promise<void> {
    for (const machine of machines) {
      machine.isParked = false
      await startMember(this.#sim, machine)
    }
  }
}
