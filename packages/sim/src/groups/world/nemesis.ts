import { ActiveFaults } from '../../active-faults.ts'
import type { Draw } from '../../draw.ts'
import type { FaultName } from '../plan/types.ts'
import { crashMember, leaveMember, rot, startMember, wipe } from './lifecycle.ts'
import { type MemberProcess, type MemberMachine, type MemberRun, type MembersSim, elapse } from './members-sim.ts'

/**
 * A function that turns `old` into a stale leader: one that has been replaced but does not know it yet. It can call
 * `cut` to isolate a member for a given number of ms.
 */
export type StaleLeader<Run> = (old: Run, draw: Draw, cut: (run: Run, ms: number) => void) => Promise<void>

/** Injects random faults during the first phase of a simulation, and undoes them all afterwards. */
export class Nemesis<Run extends MemberRun> {
  readonly #sim: MembersSim<Run>
  readonly #makeStale: StaleLeader<Run> | undefined
  readonly #draw: Draw
  readonly #faults: ActiveFaults
  readonly #churning = new Set<MemberMachine>()

  /** Without `makeStale`, the `stale-leader` fault does nothing. */
  constructor(sim: MembersSim<Run>, makeStale?: StaleLeader<Run>) {
    this.#sim = sim
    this.#makeStale = makeStale
    this.#draw = sim.draw.under('nemesis')
    this.#faults = new ActiveFaults((ms) => elapse(sim, ms))
  }

  /** Injects faults until the virtual time `until`. `onPlanned` receives the delay in ms before each fault. */
  async injectUntil(until: number, onPlanned: (ms: number) => void): Promise<void> {
    const sim = this.#sim
    for (;;) {
      const ms = this.#draw.around(sim.plan.faultEveryMs)
      onPlanned(ms)
      await elapse(sim, ms)
      if (sim.now >= until || sim.violation !== undefined) return
      this.#inject(this.#draw.pick(sim.plan.faults))
    }
  }

  /** Ends all partitions, pauses and packet loss, and restarts the processes that the group needs. */
  async heal(): Promise<void> {
    const sim = this.#sim
    sim.log('heal everything')
    for (const proc of sim.open) for (const run of sim.runsIn(proc)) run.isBroken = false
    this.#faults.all()
    sim.world.heal()
    const areNeeded = sim.machines.some(({ plan }) => plan.durable) || sim.plan.groups.some(({ minMembers }) => minMembers > 1)
    for (const machine of sim.machines) {
      const { proc } = machine
      if (proc === undefined || proc.isOpen) continue
      if (areNeeded && proc.state === 'leaving') await proc.over
      if (proc.state === 'leaving') continue
      if (areNeeded || sim.open.length < 2 || this.#draw.chance(0.6)) await startMember(sim, machine)
    }
    await this.#somebodyWhoMayLead()
    this.#calm()
  }

  /** If only observers are running, starts a process that can become the leader. Observers alone would wait forever. */
  async #somebodyWhoMayLead(): Promise<void> {
    const { open, machines } = this.#sim
    if (open.some(({ machine }) => machine.plan.preference !== 'observer')) return
    const machine = machines.find(({ plan, proc }) => plan.preference !== 'observer' && proc !== undefined)
    if (machine === undefined) return
    if (machine.proc?.state === 'leaving') await machine.proc.over
    await startMember(this.#sim, machine)
  }

  #calm(): void {
    const { world, machines, plan } = this.#sim
    const endpoints = machines.flatMap(({ proc }) => (proc === undefined ? [] : [proc.endpoint]))
    const latency = (plan.world.latency.min + plan.world.latency.max) / 2
    endpoints.forEach((a, i) => {
      for (const b of endpoints.slice(i + 1)) world.shapePath(a, b, { latency, loss: 0, bandwidth: plan.world.bandwidth })
    })
  }

  #inject(fault: FaultName): void {
    const sim = this.#sim
    const draw = this.#draw
    const { running } = sim
    const [a, b] = draw.some(running, 2)
    if (a === undefined || b === undefined) return
    switch (fault) {
      case 'partition':
      case 'one-way':
        return this.#cut(draw.some(running, draw.int(1, Math.ceil(running.length / 2))), fault === 'one-way')
      case 'split':
        return this.#cut(draw.some(running, Math.floor(running.length / 2)), false)
      case 'isolate-leader':
        return this.#cut([this.#leader() ?? a], draw.chance(0.3))
      case 'break':
        if (sim.world.breakConnection(a.endpoint, b.endpoint)) sim.log(`break ${a.name} – ${b.name}`)
        return
      case 'pause':
        return this.#pause(draw.chance(0.4) ? (this.#leader() ?? a) : a)
      case 'crash':
        return this.#end([a], false)
      case 'crash-leader':
        return this.#end([this.#leader() ?? a], false)
      case 'restart':
        return this.#restart(draw.chance(0.3) ? (this.#leader() ?? a) : a)
      case 'outage':
        return this.#end(draw.some(running, draw.int(2, running.length)), false)
      case 'wipe':
        return this.#end([a], true)
      case 'leave':
        return this.#leave(draw.chance(0.3) ? (this.#leader() ?? a) : a)
      case 'transfer':
        return this.#transfer(a, draw.chance(0.5) ? b : undefined)
      case 'stale-leader':
        return this.#staleLeader()
      case 'step':
        return this.#step(a.machine)
      case 'slow':
        return this.#slow(a, b)
      case 'churn':
        return void this.#churn(a.machine)
      case 'rot':
        return this.#rot(a)
      case 'throw':
        return this.#break(draw.pick(sim.runsIn(a)))
    }
  }

  /** Returns a random process that considers itself a leader. It may be a stale one. */
  #leader(): MemberProcess | undefined {
    return this.#draw.some(
      this.#sim.running.filter((proc) => this.#sim.runsIn(proc).some(({ group }) => group.isLeader)),
      1,
    )[0]
  }

  #cut(group: readonly MemberProcess[], oneWay: boolean): void {
    const sim = this.#sim
    const ms = this.#draw.around(2_000)
    const isOutwards = !oneWay || this.#draw.chance(0.5)
    const others = sim.open.filter((proc) => !group.includes(proc))
    if (others.length === 0) return
    sim.log(
      `cut ${oneWay ? `traffic ${isOutwards ? 'from' : 'to'} ` : ''}${group.map(({ name }) => name).join(' ')} for ${Math.round(ms)} ms`,
    )
    const here = group.map(({ endpoint }) => endpoint)
    const there = others.map(({ endpoint }) => endpoint)
    const heal = isOutwards ? sim.world.partition(here, undefined, { oneWay }) : sim.world.partition(there, here, { oneWay })
    this.#faults.after(ms, heal)
  }

  #pause(proc: MemberProcess): void {
    const sim = this.#sim
    const ms = this.#draw.around(1_200)
    sim.log(`pause ${proc.name} for ${Math.round(ms)} ms`)
    const since = sim.now
    proc.state = 'paused'
    sim.world.pause(proc.endpoint)
    this.#faults.after(ms, () => {
      if (proc.state !== 'paused') return
      sim.log(`resume ${proc.name}`)
      proc.state = 'running'
      proc.runsSince = sim.now
      proc.pausedMs += sim.now - since
      sim.world.resume(proc.endpoint)
    })
  }

  /**
   * Crashes the given processes, and usually restarts them later. With `isWiped`, their disks are erased too.
   *
   * The last running process is not crashed if that would destroy its data. Otherwise no state might remain for the
   * simulator to check.
   */
  #end(victims: readonly MemberProcess[], isWiped: boolean): void {
    const sim = this.#sim
    const draw = this.#draw
    const isPower = draw.chance(0.5)
    const ended = victims.filter((proc) => {
      const mayEnd = sim.open.length > 1 || (proc.machine.plan.durable && !isWiped)
      if (mayEnd) crashMember(sim, proc, isPower)
      return mayEnd
    })
    for (const { machine, number } of ended) {
      if (isWiped) wipe(sim, machine)
      if (draw.chance(0.85)) this.#again(machine, number, draw.around(1_500))
    }
  }

  #restart(proc: MemberProcess): void {
    const { machine, number } = proc
    if (this.#sim.open.length < 2 && !machine.plan.durable) return
    crashMember(this.#sim, proc, this.#draw.chance(0.5))
    this.#again(machine, number, 0)
  }

  #leave(proc: MemberProcess): void {
    const sim = this.#sim
    if (sim.open.length < 3) return
    const { machine, number } = proc
    const ms = this.#draw.around(1_500)
    const isWiped = this.#draw.chance(0.3)
    const comesBack = this.#draw.chance(0.7)
    void leaveMember(sim, proc).then(() => {
      if (machine.plan.durable && isWiped) wipe(sim, machine)
      if (comesBack) this.#again(machine, number, ms)
    })
  }

  /** Makes a machine join and leave repeatedly until the fault phase ends. */
  async #churn(machine: MemberMachine): Promise<void> {
    const sim = this.#sim
    if (this.#churning.has(machine)) return
    this.#churning.add(machine)
    while (sim.phase === 'safety' && sim.violation === undefined) {
      const { proc } = machine
      if (proc?.isOpen !== true) await startMember(sim, machine)
      else if (proc.state === 'running' && sim.open.length > 2) await leaveMember(sim, proc)
      await elapse(sim, this.#draw.around(500))
    }
  }

  /**
   * Crashes a process and corrupts its disk. Only one disk is corrupt at a time, since data lost from every disk cannot
   * be recovered.
   */
  #rot(proc: MemberProcess): void {
    const sim = this.#sim
    const { machine, number } = proc
    if (!machine.plan.durable || sim.machines.some(({ isCorrupt }) => isCorrupt)) return
    crashMember(sim, proc, false)
    rot(sim, machine, this.#draw)
    this.#again(machine, number, this.#draw.around(300))
  }

  #break(run: Run | undefined): void {
    if (run === undefined || this.#sim.open.length < 3) return
    this.#sim.log(`break the machine of ${run.name}`)
    run.isBroken = true
  }

  /**
   * Restarts a machine after `ms`. `number` identifies the process that ended. Does nothing if a later process has
   * started meanwhile, or if the fault phase has ended.
   */
  #again(machine: MemberMachine, number: number, ms: number): void {
    const sim = this.#sim
    void elapse(sim, ms).then(async () => {
      if (sim.phase === 'safety' && machine.proc?.number === number) await startMember(sim, machine)
    })
  }

  #transfer(from: MemberProcess, to: MemberProcess | undefined): void {
    const run = this.#draw.pick(this.#sim.runsIn(from))
    this.#sim.log(`transfer leadership to ${to?.name ?? 'anyone'}, asked at ${run.name}`)
    run.group.transferLeadership(to?.peerId).catch(() => undefined)
  }

  #staleLeader(): void {
    const old = this.#draw.some(
      this.#sim.running.flatMap((proc) => this.#sim.runsIn(proc).filter(({ group }) => group.isLeader)),
      1,
    )[0]
    if (old === undefined) return
    const cut = (run: Run, ms: number): void => this.#faults.after(ms, this.#sim.world.partition(run.proc.endpoint))
    void this.#makeStale?.(old, this.#draw.under(`stale at ${this.#sim.now}`), cut)
  }

  #step(machine: MemberMachine): void {
    const { proc } = machine
    if (proc === undefined) return
    const { maxSkewMs = 2_000 } = this.#sim.plan
    const ms = Math.round(this.#draw.float(-maxSkewMs, maxSkewMs)) - machine.skewMs
    this.#sim.log(`step the clock of ${machine.plan.label} by ${ms} ms`)
    machine.skewMs += ms
    this.#sim.world.stepClock(proc.endpoint, ms)
  }

  #slow(a: MemberProcess, b: MemberProcess): void {
    const sim = this.#sim
    const { latency, jitter, bandwidth, loss } = sim.plan.world
    sim.log(`slow ${a.name} – ${b.name}`)
    sim.world.shapePath(a.endpoint, b.endpoint, { latency: this.#draw.int(50, 400), jitter: 0.5, bandwidth: 20_000, loss: 0.2 })
    const [x, y] = [a.machine, b.machine]
    this.#faults.after(this.#draw.around(2_500), () => {
      if (x.proc === undefined || y.proc === undefined) return
      sim.world.shapePath(x.proc.endpoint, y.proc.endpoint, { latency: (latency.min + latency.max) / 2, jitter, bandwidth, loss })
    })
  }
}
