import type { Endpoint } from '@mosaik/core'
import type { SimWorld } from '@mosaik/core/testing'
import { ActiveFaults } from './active-faults.ts'

/** The situations that `NodeFaults` counts. */
export const FAULT_COUNTS = ['pauses', 'cuts', 'broken connections', 'slow paths', 'clock steps'] as const

/** Errors of a wall clock, both smaller and larger than discovery tolerates. */
export const CLOCK_STEPS_MS: readonly number[] = [-30_000, -3_000, 3_000, 30_000]
/** The default of discovery's `maxTimeDrift`. */
const MAX_TIME_DRIFT_MS = 10_000

/** A simulated process, as far as faults concern it. */
export interface FaultTarget {
  readonly name: string
  readonly endpoint: Endpoint
  /** Virtual time at which the process last began to run, or `Infinity` while it is paused. */
  awakeSince: number
}

interface FaultRun {
  readonly world: SimWorld
  readonly plan: { readonly maxLatencyMs: number }
  log(line: string): void
  count(what: (typeof FAULT_COUNTS)[number], by?: number): void
  pass(ms: number): Promise<void>
}

/** Injects, logs and counts the faults that end no process. Each fault lasts for `ms` of virtual time. */
export class NodeFaults {
  readonly #run: FaultRun
  readonly #active: ActiveFaults
  /** For each active cut, the peers on one side. */
  readonly #cuts = new Set<readonly string[]>()
  readonly #brokenAt = new Map<FaultTarget, number>()
  /** The peers whose wall clocks are further off than discovery tolerates. */
  readonly #misdated = new Set<string>()
  #slowPaths = 0

  constructor(run: FaultRun) {
    this.#run = run
    this.#active = new ActiveFaults((ms) => run.pass(ms))
  }

  get hasSlowPath(): boolean {
    return this.#slowPaths > 0
  }

  isMisdated(target: FaultTarget): boolean {
    return this.#misdated.has(target.endpoint.id)
  }

  /** Whether a cut is between two processes, in either direction. */
  separates(a: FaultTarget, b: FaultTarget): boolean {
    return this.#cuts.values().some((side) => side.includes(a.endpoint.id) !== side.includes(b.endpoint.id))
  }

  /** Returns the virtual time at which a connection of this process was last broken. */
  brokenAt(target: FaultTarget): number {
    return this.#brokenAt.get(target) ?? -Infinity
  }

  pause(target: FaultTarget, ms: number): void {
    const run = this.#run
    run.log(`pause ${target.name} for ${Math.round(ms)} ms`)
    run.count('pauses')
    target.awakeSince = Infinity
    run.world.pause(target.endpoint)
    this.#active.after(ms, () => {
      target.awakeSince = run.world.now
      run.world.resume(target.endpoint)
    })
  }

  /** Cuts a group of machines off from all others. */
  cut(group: readonly FaultTarget[], oneWay: boolean, ms: number): void {
    const run = this.#run
    run.log(`cut ${oneWay ? 'traffic from ' : ''}${group.map(({ name }) => name).join(' ')} for ${Math.round(ms)} ms`)
    run.count('cuts')
    const endpoints = group.map(({ endpoint }) => endpoint)
    const [side, heal] = [endpoints.map(({ id }) => id), run.world.partition(endpoints, undefined, { oneWay })]
    this.#cuts.add(side)
    this.#active.after(ms, () => {
      this.#cuts.delete(side)
      heal()
    })
  }

  breakConnection(a: FaultTarget, b: FaultTarget): void {
    const run = this.#run
    run.log(`break ${a.name} – ${b.name}`)
    this.#brokenAt.set(a, run.world.now).set(b, run.world.now)
    run.count('broken connections', Number(run.world.breakConnection(a.endpoint, b.endpoint)))
  }

  slow(a: FaultTarget, b: FaultTarget, latency: number, ms: number): void {
    const run = this.#run
    run.log(`slow ${a.name} – ${b.name}`)
    run.count('slow paths')
    run.world.shapePath(a.endpoint, b.endpoint, { latency, bandwidth: 200_000 })
    this.#slowPaths++
    this.#active.after(ms, () => {
      this.#slowPaths--
      run.world.shapePath(a.endpoint, b.endpoint, { latency: run.plan.maxLatencyMs, bandwidth: 125e6 })
    })
  }

  /**
   * Moves a machine's wall clock by `byMs`, and later back. `newest` returns the process that has replaced `target` by
   * then, or `target` itself.
   */
  stepClock(target: FaultTarget, byMs: number, ms: number, newest: () => FaultTarget): void {
    const run = this.#run
    run.log(`step the clock of ${target.name} by ${byMs} ms`)
    run.count('clock steps')
    run.world.stepClock(target.endpoint, byMs)
    const isTooFar = Math.abs(byMs) > MAX_TIME_DRIFT_MS
    if (isTooFar) this.#misdated.add(target.endpoint.id)
    this.#active.after(ms, () => {
      if (isTooFar) this.#misdated.delete(target.endpoint.id)
      // A restart with the same identity keeps the wrong clock, and one with a new identity is on another machine.
      const { endpoint } = newest()
      if (endpoint.id === target.endpoint.id) run.world.stepClock(endpoint, -byMs)
    })
  }

  endAll(): void {
    this.#active.all()
  }
}
