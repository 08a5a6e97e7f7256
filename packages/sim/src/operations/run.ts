import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { createDraw } from '../draw.ts'
import type { Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { WatchedRun } from '../watched-run.ts'
import { Availability } from './oracle/availability.ts'
import { Oracle } from './oracle/oracle.ts'
import type { OperationsPlan } from './plan.ts'
import { COUNTS, RULES } from './rules.ts'
import type { RunReporter } from './rules.ts'

const STORY_LINES = 60

/** The simulation of one seed: the simulated network, the checkers (oracles) and the log. */
export class OperationsRun extends WatchedRun<never> implements RunReporter {
  readonly plan: OperationsPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly oracles: readonly Oracle[]
  readonly availability: Availability
  readonly counts: Record<string, number> = Object.fromEntries(COUNTS.map((name) => [name, 0]))
  /** For each peer id, the name of the latest process that has run with that id. */
  readonly names: Map<string, string> = new Map()
  /** Prints a line that is too detailed for the run's log. Undefined unless `--logs` was given. */
  readonly detail: ((line: string) => void) | undefined
  /**
   * Whether the outcome is final. Later violations are ignored, because shutting down the simulation fails the
   * remaining calls.
   */
  isOver = false

  constructor(plan: OperationsPlan, { onLine, onDetail }: RunOptions) {
    super(STORY_LINES, onLine)
    const { kinds, capacity, quorum, maxLatencyMs } = plan.system
    this.plan = plan
    this.world = simWorld({ seed: `operations ${plan.seed}`, latency: { min: 1, max: maxLatencyMs }, traceLines: 0 })
    this.draw = createDraw(`operations ${plan.seed} run`)
    this.oracles = kinds.map((kind) => new Oracle(this, kind, capacity))
    this.availability = new Availability(this, quorum !== undefined)
    this.detail = onDetail && ((line) => this.isOver || onDetail(`${(this.now / 1000).toFixed(3)}     ${line}`))
  }

  count(what: (typeof COUNTS)[number], by = 1): void {
    this.counts[what] = (this.counts[what] ?? 0) + by
  }

  violate(invariant: keyof typeof RULES, what: string): void {
    if (!this.isOver) this.fail(invariant, RULES[invariant], what)
  }

  surprise(error: unknown): void {
    this.violate('no-surprises', error instanceof Error ? (error.stack ?? error.message) : String(error))
  }

  nameOf(peerId: string | undefined): string {
    return this.names.get(peerId ?? '') ?? 'none'
  }

  /** Lets virtual time pass. Never resolves once the simulation has ended. */
  pass(ms: number): Promise<void> {
    return new Promise((resolve) => void this.world.clock.after(ms, resolve))
  }

  /** Waits until the condition holds, for at most `withinMs`. Returns whether it holds. */
  async until(holds: () => boolean, withinMs: number, stepMs = 50): Promise<boolean> {
    const deadline = this.now + withinMs
    while (!holds() && this.now < deadline) await this.pass(stepMs)
    return holds()
  }
}
