import type { SimWorld } from '@mosaik/core/testing'
import type { RunOptions, SeedOutcome, WorldName } from './outcome.ts'
import { WatchedRun } from './watched-run.ts'

/** Virtual time after which a simulation counts as hanging, in ms. */
const WITHIN_MS = 3_600_000

/** What a kind of simulation checks and counts. */
export interface Rulebook<Rule extends string, Count extends string> {
  /** For each invariant and goal, the guarantee that it checks. */
  readonly rules: Readonly<Record<Rule | 'no-surprises', string>>
  readonly counts: readonly Count[]
}

/** The base class for the simulation of one seed on whole nodes, whose oracles report violations by a rule's name. */
export abstract class RuledRun<Rule extends string, Count extends string> extends WatchedRun<never> {
  abstract override readonly world: Pick<SimWorld, 'seed' | 'now' | 'trace' | 'clock' | 'run' | 'close'>
  readonly counts: Record<string, number>
  /** Prints a line that is too detailed for the run's log. Undefined unless `--logs` was given. */
  readonly detail: ((line: string) => void) | undefined
  readonly #rules: Rulebook<Rule, Count>['rules']
  readonly #onLine: RunOptions['onLine']
  /**
   * Whether the outcome is final. Later violations are ignored, because shutting down the simulation fails the
   * remaining calls.
   */
  #isOver = false

  constructor({ rules, counts }: Rulebook<Rule, Count>, storyLines: number, { onLine, onDetail }: RunOptions) {
    super(storyLines, onLine)
    this.#rules = rules
    this.#onLine = onLine
    this.counts = Object.fromEntries(counts.map((name) => [name, 0]))
    this.detail = onDetail && ((line) => this.#isOver || onDetail(`${(this.now / 1000).toFixed(3)}     ${line}`))
  }

  count(what: Count, by = 1): void {
    this.counts[what] = (this.counts[what] ?? 0) + by
  }

  violate(invariant: Rule | 'no-surprises', what: string): void {
    if (!this.#isOver) this.fail(invariant, this.#rules[invariant], what)
  }

  readonly surprise = (error: unknown): void => {
    this.violate('no-surprises', error instanceof Error ? (error.stack ?? error.message) : String(error))
  }

  /** Lets virtual time pass. Never resolves once the simulation has ended. */
  pass(ms: number): Promise<void> {
    return new Promise((resolve) => void this.world.clock.after(ms, resolve))
  }

  /** Calls `task` now, and then every `ms` of virtual time until the idle minute. */
  every(ms: number, task: () => void): void {
    if (this.isResting) return
    task()
    this.world.clock.after(ms, () => this.every(ms, task))
  }

  /** Waits until the condition holds, for at most `withinMs`. Returns whether it holds. */
  async until(holds: () => boolean, withinMs: number, stepMs = 50): Promise<boolean> {
    const deadline = this.now + withinMs
    while (!holds() && this.now < deadline) await this.pass(stepMs)
    return holds()
  }

  /** Waits until `missing` returns undefined. Reports its text as a violation if that takes longer than `withinMs`. */
  async reach(goal: Rule, withinMs: number, missing: () => string | undefined): Promise<void> {
    const deadline = this.now + withinMs
    while (missing() !== undefined && this.now < deadline) await this.pass(100)
    if (missing() !== undefined) this.violate(goal, `after ${withinMs} ms, ${missing()}`)
  }

  /**
   * Runs `program` until it ends or a rule is violated, and then closes the simulated world. `program` returns how long
   * the system took to recover from the last fault, in ms.
   */
  async play(name: WorldName, seed: string, plan: readonly string[], program: () => Promise<number>): Promise<SeedOutcome> {
    const { world, surprise } = this
    let healedInMs: number | undefined
    this.#onLine?.(plan.join('\n'))
    process.on('unhandledRejection', surprise)
    try {
      await world.run(() => Promise.race([program().then((ms) => (healedInMs = ms)), this.failed]), { within: WITHIN_MS })
    } catch (error) {
      surprise(error)
    } finally {
      process.off('unhandledRejection', surprise)
    }
    const outcome: SeedOutcome = {
      world: name,
      seed,
      plan,
      violation: this.violation,
      story: [...this.story],
      wire: this.wire,
      healedInMs,
      virtualMs: this.now,
      hash: world.trace.hash,
      events: world.trace.events,
      counts: { ...this.counts },
    }
    this.#isOver = true
    await world.close()
    return outcome
  }
}
