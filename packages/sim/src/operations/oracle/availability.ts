import type { RunReporter } from '../rules.ts'
import { writeText } from './calls.ts'
import type { RecordedCall } from './calls.ts'

const GRACEFUL_PAUSE_MS = 1_000
const KILL_PAUSE_MS = 3_000
/**
 * Time window for detecting that two lineages accept writes simultaneously, in ms. Lineages A and B count as
 * simultaneous if writes are acknowledged by A, then by B, and then by A again, all within this window.
 */
const SIMULTANEOUS_MS = 2_000

/**
 * How much disruption the simulation tolerates after an operation, until the system has settled. Each level includes
 * the previous one:
 * - `pause`: writes may have to wait.
 * - `lineage`: a new lineage may start.
 * - `fork`: several lineages may accept writes at the same time.
 */
export type AllowedDisruption = 'pause' | 'lineage' | 'fork'
const RANKS = { none: 0, pause: 1, lineage: 2, fork: 3 } as const

/** A period in which all acknowledged writes came from the same lineage. */
interface Turn {
  readonly lineage: string
  readonly firstEndedAt: number
  lastEndedAt: number
  lastCalledAt: number
}

/** Checks that writes keep succeeding, and that a new lineage starts only when an operation or fault justifies it. */
export class Availability {
  lastKillAt = -Infinity
  readonly #reporter: RunReporter
  readonly #hasQuorum: boolean
  #allowed: AllowedDisruption | 'none' = 'pause'
  #settledAt = 0
  readonly #lineages = new Map<string, Set<string>>()
  readonly #turns = new Map<string, Turn[]>()
  readonly #forks = new Set<string>()

  constructor(reporter: RunReporter, hasQuorum: boolean) {
    this.#reporter = reporter
    this.#hasQuorum = hasQuorum
  }

  get isCalm(): boolean {
    return this.#allowed === 'none'
  }

  allow(allowance: AllowedDisruption, reason: string): void {
    if (RANKS[allowance] <= RANKS[this.#allowed]) return
    this.#allowed = allowance
    this.#reporter.log(`  (a ${allowance} is allowed: ${reason})`)
  }

  /**
   * Records that the collections have recovered from a fault or operation: all replicas are online in one lineage,
   * which has just accepted a write. From now on, the checker tolerates no disruption until `allow` is called again.
   */
  settled(): void {
    if (this.isCalm) return
    this.#allowed = 'none'
    this.#settledAt = this.#reporter.now
  }

  /**
   * Records that a lineage (one history of a collection) is in use. A lineage counts as in use once it has accepted a
   * write, or once a replica has moved to it from its parent lineage.
   *
   * A collection should normally have only one lineage. So this method reports a violation for each further one, unless
   * a fault or an operation explains it.
   */
  sawLineage(collection: string, lineage: string): void {
    const known = this.#lineages.getOrInsertComputed(collection, () => new Set())
    if (known.has(lineage)) return
    known.add(lineage)
    this.#reporter.count('lineages')
    if (known.size === 1 || RANKS[this.#allowed] >= RANKS.lineage) return
    this.#reporter.violate(
      'no-needless-lineage',
      `${collection} started the new lineage ${lineage.slice(0, 6)}, although no fault or operation required one`,
    )
  }

  /**
   * Reports a violation if a pending call has been waiting too long. Use this method only for calls on a replica that
   * has been online before.
   *
   * Returns false if the check was skipped, and true otherwise. It is skipped in two cases:
   * - The simulation currently tolerates any delay.
   * - The call was made before the group had recovered from the last disruption.
   */
  checkWait(collection: string, call: RecordedCall): boolean {
    if (!this.isCalm || call.at < this.#settledAt) return false
    const { now } = this.#reporter
    if (now > Math.max(call.at + GRACEFUL_PAUSE_MS, this.lastKillAt + KILL_PAUSE_MS)) {
      const kill = this.lastKillAt > call.at - KILL_PAUSE_MS ? `, until ${Math.round(now - this.lastKillAt)} ms after the last kill` : ''
      const waited = `has waited ${Math.round(now - call.at)} ms${kill}`
      this.#reporter.violate('writes-continue', `${collection}.${writeText(call)} of ${call.caller} ${waited}`)
    }
    return true
  }

  answered(collection: string, lineage: string, call: RecordedCall): void {
    this.sawLineage(collection, lineage)
    const turns = this.#turns.getOrInsertComputed(collection, () => [])
    if (turns.at(-1)?.lineage !== lineage) turns.push({ lineage, firstEndedAt: call.endedAt, lastEndedAt: 0, lastCalledAt: 0 })
    const turn = turns.at(-1) as Turn
    turn.lastEndedAt = call.endedAt
    turn.lastCalledAt = Math.max(turn.lastCalledAt, call.at)
    const [before, other] = [turns.at(-3), turns.at(-2)]
    // Detect two lineages that both accept writes. The sign is that call results alternate between them. A "turn" is a
    // series of consecutive results from one lineage, and the pattern to find is three turns in a row:
    // 1. this lineage (`before`);
    // 2. another lineage (`other`);
    // 3. this lineage again.
    //
    // A result that merely arrives late could produce the same pattern. To rule that out, turns 2 and 3 must each
    // include a call that began after the first result of the preceding turn had arrived.
    if (before?.lineage !== lineage || other === undefined) return
    if (other.lastCalledAt <= before.firstEndedAt || call.at <= other.firstEndedAt) return
    const pair = `${collection}: the lineages ${[lineage, other.lineage]
      .map((id) => id.slice(0, 6))
      .sort()
      .join(' and ')}`
    if (this.#hasQuorum && call.endedAt - before.lastEndedAt < SIMULTANEOUS_MS) {
      this.#reporter.violate('quorum-excludes', `${pair} accept writes at the same time, despite the quorum option`)
    }
    if (this.#forks.has(pair)) return
    this.#forks.add(pair)
    this.#reporter.count('forks')
    if (this.#allowed !== 'fork')
      this.#reporter.violate('no-needless-lineage', `${pair} both accept writes, although no fault or operation allows a fork`)
  }
}
