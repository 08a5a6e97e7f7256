import { type Clock, uniqueId } from '@mosaik/core'
import { GatheredCounts } from './gathered-counts.ts'
import { awaitIdleMinute, REST_RULE, type RestingGroup } from './idle-minute.ts'
import type { Violation } from './outcome.ts'

/**
 * The definition of an invariant. `rule` is the documented guarantee that the invariant checks. `watch` is called for
 * each simulation, and returns the event callbacks (the probe) that perform the check.
 */
export interface InvariantSpec<Run, Probe> {
  readonly name: string
  readonly rule: string
  watch(run: Run, fail: (what: string) => void): Probe
}

interface World {
  readonly seed: string
  /** The current virtual time in ms. */
  readonly now: number
  readonly clock: Clock
  readonly trace: { lines(): readonly string[] }
}

/**
 * The base class for the simulation of one seed. It passes events to the invariants' callbacks, keeps a log, and
 * records the first violation.
 */
export abstract class WatchedRun<Probe> {
  abstract readonly world: World
  violation: Violation | undefined
  /**
   * The latest lines of the run's log. The next field, `wire`, holds the last trace events before an invariant was
   * violated.
   */
  readonly story: string[] = []
  wire: readonly string[] = []
  readonly gathering: GatheredCounts = new GatheredCounts()
  /** Resolves at the first violation. */
  readonly failed: Promise<void>
  /** Whether the idle minute has begun. */
  isResting = false
  readonly #storyLines: number
  readonly #onLine: ((line: string) => void) | undefined
  #probes: readonly Probe[] = []
  readonly #stop: () => void

  constructor(storyLines: number, onLine: ((line: string) => void) | undefined) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#storyLines = storyLines
    this.#onLine = onLine
    this.failed = promise
    this.#stop = resolve
  }

  get now(): number {
    return this.world.now
  }

  watchWith(invariants: readonly InvariantSpec<this, Probe>[]): void {
    this.#probes = invariants.map(({ name, rule, watch }) => watch(this, (what) => this.fail(name, rule, what)))
  }

  /** Calls `what` with each invariant's probe (its event callbacks). Does nothing after the first violation. */
  notify(what: (probe: Probe) => void): void {
    for (const probe of this.#probes) if (this.violation === undefined) what(probe)
  }

  /** Calls `what` with each invariant's probe, and returns the first result that is not undefined. */
  ask(what: (probe: Probe) => string | undefined): string | undefined {
    for (const probe of this.#probes) {
      const answer = what(probe)
      if (answer !== undefined) return answer
    }
    return undefined
  }

  /** Ends one run in `every` with an idle minute. `groups` are the handles of all running members. */
  async rest(groups: readonly RestingGroup[], every: number = 8): Promise<void> {
    this.isResting = true
    if (parseInt(uniqueId(this.world.seed).slice(0, 8), 16) % every !== 0) return
    this.log('the idle minute begins')
    const change = await awaitIdleMinute(this.world.clock, groups)
    if (change !== undefined) this.fail('voters-come-to-rest', REST_RULE, change)
  }

  fail(invariant: string, rule: string, what: string): void {
    if (this.violation !== undefined) return
    this.violation = { invariant, rule, what, at: this.now }
    this.log(`VIOLATION of ${invariant}: ${what}`)
    this.wire = this.world.trace.lines()
    this.#stop()
  }

  log(line: string): void {
    const dated = `${(this.now / 1000).toFixed(3)} ${line}`
    this.#onLine?.(dated)
    this.story.push(dated)
    if (this.story.length > this.#storyLines) this.story.shift()
  }
}
