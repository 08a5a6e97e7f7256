import { ActiveFaults } from '../../active-faults.ts'
import type { Draw } from '../../draw.ts'
import type { NetworkFaultName } from '../plan/types.ts'
import { crashNodeProcess, leaveNodeProcess, startNodeProcess } from './lifecycle.ts'
import { type Disturbance, elapseNetwork, type NetworkSim } from './network-sim.ts'
import type { NodeProcess, NodeMachine } from './records.ts'

/**
 * Whether this is the first machine of its network. It is always restarted, because other nodes may have no other
 * bootstrap address.
 */
function isAnchor({ machine }: NodeProcess, sim: NetworkSim): boolean {
  return sim.plan.nodes.findIndex(({ network }) => network === machine.plan.network) === machine.plan.index
}

/** Injects random faults during the first phase of a simulation, and undoes them all afterwards. */
export class NetworkNemesis {
  readonly #sim: NetworkSim
  readonly #draw: Draw
  readonly #faults: ActiveFaults
  /**
   * The largest amount by which any clock has been set ahead, in ms. Catalog entries that are dated that far in the
   * future may still circulate.
   */
  leapMs = 0

  constructor(sim: NetworkSim) {
    this.#sim = sim
    this.#draw = sim.draw.under('nemesis')
    this.#faults = new ActiveFaults((ms) => elapseNetwork(sim, ms))
  }

  async injectUntil(until: number): Promise<void> {
    const sim = this.#sim
    for (;;) {
      await elapseNetwork(sim, this.#draw.around(sim.plan.faultEveryMs))
      if (sim.now >= until || sim.violation !== undefined) return
      this.#inject(this.#draw.pick(sim.plan.faults))
    }
  }

  /** Ends all partitions and pauses, restores the clocks, and restarts the processes that each network needs. */
  async heal(): Promise<void> {
    const sim = this.#sim
    sim.log('heal everything')
    this.#faults.all()
    sim.world.heal()
    for (const machine of sim.machines) {
      const { proc } = machine
      if (proc === undefined || proc.state === 'leaving') continue
      const isNeeded = proc.isOpen || isAnchor(proc, sim) || sim.openIn(machine.plan.network).length < 2
      if (!proc.isOpen && (isNeeded || this.#draw.chance(0.3))) await startNodeProcess(sim, machine)
    }
  }

  #inject(fault: NetworkFaultName): void {
    const sim = this.#sim
    const draw = this.#draw
    const { running } = sim
    const [a, b] = draw.some(running, 2)
    if (a === undefined || b === undefined) return
    switch (fault) {
      case 'partition':
      case 'one-way':
        return this.#cut(draw.some(running, draw.int(1, Math.ceil(running.length / 2))), fault === 'one-way')
      case 'break':
        if (!sim.world.breakConnection(a.network, b.network)) return
        sim.log(`break ${a.name} – ${b.name}`)
        return void this.#disturb((x, y) => x === a.machine && y === b.machine, sim.now)
      case 'pause':
        return this.#pause(a)
      case 'crash':
        return this.#end(a, () => crashNodeProcess(sim, a))
      case 'restart':
        this.#disturb((x) => x === a.machine, sim.now)
        crashNodeProcess(sim, a)
        return void startNodeProcess(sim, a.machine)
      case 'leave':
        return this.#end(a, () => void leaveNodeProcess(sim, a))
      case 'step':
        return this.#step(a.machine, Math.round(draw.float(-1, 1) * (sim.plan.discovery.maxTimeDrift / 3)))
      case 'leap':
        return this.#leap(a)
      case 'slow':
        return this.#slow(a, b)
    }
  }

  #cut(group: readonly NodeProcess[], oneWay: boolean): void {
    const sim = this.#sim
    const ms = this.#draw.around(6_000)
    sim.log(`cut ${oneWay ? 'traffic from ' : ''}${group.map(({ name }) => name).join(' ')} for ${Math.round(ms)} ms`)
    const machines = new Set(group.map(({ machine }) => machine))
    const calm = this.#disturb((x, y) => machines.has(x) && !machines.has(y))
    const rejoin = sim.world.partition(
      group.map(({ network }) => network),
      undefined,
      { oneWay },
    )
    this.#faults.after(ms, () => {
      rejoin()
      calm()
    })
  }

  #pause(proc: NodeProcess): void {
    const sim = this.#sim
    const ms = this.#draw.around(3_000)
    sim.log(`pause ${proc.name} for ${Math.round(ms)} ms`)
    proc.state = 'paused'
    sim.world.pause(proc.network)
    const calm = this.#disturb((x) => x === proc.machine)
    this.#faults.after(ms, () => {
      calm()
      if (proc.state !== 'paused') return
      sim.log(`resume ${proc.name}`)
      proc.state = 'running'
      proc.runsSince = sim.now
      sim.world.resume(proc.network)
    })
  }

  /** Ends a process, and usually restarts it later. Does nothing if half of the machines are down already. */
  #end(proc: NodeProcess, end: () => void): void {
    const sim = this.#sim
    const gone = sim.machines.filter(({ proc: there }) => there?.isOpen === false).length
    if (gone * 2 >= sim.machines.length) return
    this.#disturb((x) => x === proc.machine, sim.now)
    end()
    if (!isAnchor(proc, sim) && this.#draw.chance(0.4)) return
    const again = (): void => void (proc.state === 'leaving' || startNodeProcess(sim, proc.machine))
    void elapseNetwork(sim, this.#draw.around(5_000)).then(() => sim.phase === 'safety' && proc.machine.proc === proc && again())
  }

  /** Sets a machine's wall clock to be `skewMs` ahead. */
  #step(machine: NodeMachine, skewMs: number): void {
    const sim = this.#sim
    const { proc, plan } = machine
    const ms = skewMs - machine.skewMs
    if (proc === undefined || ms === 0) return
    sim.log(`step the clock of ${plan.label} by ${ms} ms, to ${skewMs} ms`)
    machine.skewMs = skewMs
    this.leapMs = Math.max(this.leapMs, skewMs)
    sim.world.stepClock(proc.network, ms)
    sim.notify((probe) => probe.onStep?.(proc, ms))
  }

  /** Temporarily moves a machine's clock by more than `maxTimeDrift`. */
  #leap({ machine }: NodeProcess): void {
    const { maxTimeDrift, purgeAfter } = this.#sim.plan.discovery
    const far = Math.round(maxTimeDrift * 1.5 + this.#draw.float(0, purgeAfter))
    this.#step(machine, this.#draw.chance(0.5) ? far : -far)
    this.#faults.after(this.#draw.around(6_000), () => this.#step(machine, machine.plan.skewMs))
  }

  #slow(a: NodeProcess, b: NodeProcess): void {
    const sim = this.#sim
    const { latency, jitter, bandwidth, loss } = sim.plan.world
    sim.log(`slow ${a.name} – ${b.name}`)
    sim.world.shapePath(a.network, b.network, { latency: this.#draw.int(50, 400), jitter: 0.5, bandwidth: 20_000, loss: 0.2 })
    const [x, y] = [a.machine, b.machine]
    const calm = this.#disturb((one, other) => one === x && other === y)
    this.#faults.after(this.#draw.around(8_000), () => {
      calm()
      if (x.proc === undefined || y.proc === undefined) return
      sim.world.shapePath(x.proc.network, y.proc.network, { latency: (latency.min + latency.max) / 2, jitter, bandwidth, loss })
    })
  }

  /** Records that some machines cannot reach each other. Returns a function that ends the disturbance. */
  #disturb(between: Disturbance['between'], until: number = Number.POSITIVE_INFINITY): () => void {
    const disturbance: Disturbance = { from: this.#sim.now, until, between }
    this.#sim.disturbances.push(disturbance)
    return () => (disturbance.until = this.#sim.now)
  }
}
