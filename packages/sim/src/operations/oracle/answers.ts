import { isDeepStrictEqual } from 'node:util'
import type { Version } from '@mosaik/node'
import type { RunReporter } from '../rules.ts'
import type { DrawnWrite } from '../writes.ts'
import { writeText, versionText } from './calls.ts'

/** A write with its version and result. The values come either from the write call itself or from `changes()`. */
interface Outcome {
  readonly write: Pick<DrawnWrite, 'method' | 'args'>
  readonly version: Version
  readonly result: unknown
}

/**
 * Checks the calls made on one replica. Each call must return the version and result of its own write, and the versions
 * must follow the order of the calls.
 */
export class CallResults {
  readonly #reporter: RunReporter
  readonly #name: string
  /** The completed calls of each lineage, in the order in which they were made. */
  readonly #answered = new Map<string, (Outcome & { readonly number: number })[]>()
  /**
   * The outcomes of writes that have been seen only once so far, by version. Each write is seen twice: as the result of
   * its call, and in `changes()`. The outcome that arrives first is kept until the second can be compared with it.
   * `#returned` holds the call results, and `#reported` the outcomes from `changes()`.
   */
  readonly #returned = new Map<string, Outcome>()
  readonly #reported = new Map<string, Outcome>()

  constructor(reporter: RunReporter, name: string) {
    this.#reporter = reporter
    this.#name = name
  }

  /**
   * Records the outcome of a write call that has returned. `number` is the call's position in the order in which this
   * replica made its calls.
   */
  returned(number: number, outcome: Outcome): void {
    const calls = this.#answered.getOrInsertComputed(outcome.version.lineage, () => [])
    const at = calls.findLastIndex((call) => call.number < number) + 1
    calls.splice(at, 0, { ...outcome, number })
    this.#checkOrder(calls[at - 1], outcome)
    this.#checkOrder(outcome, calls[at + 1])
    this.#match(outcome, this.#returned, this.#reported)
  }

  reported(outcome: Outcome): void {
    this.#match(outcome, this.#reported, this.#returned)
  }

  #checkOrder(earlier: Outcome | undefined, later: Outcome | undefined): void {
    if (earlier === undefined || later === undefined || earlier.version.index < later.version.index) return
    const invariant = earlier.version.index === later.version.index ? 'own-version' : 'calls-keep-order'
    this.#reporter.violate(
      invariant,
      `${this.#name} called ${describe(earlier)} before ${describe(later)}, but the later call did not get a higher version`,
    )
  }

  #match(outcome: Outcome, own: Map<string, Outcome>, others: Map<string, Outcome>): void {
    const key = versionText(outcome.version)
    const other = others.get(key)
    if (other === undefined) return void own.set(key, outcome)
    others.delete(key)
    if (writeText(other.write) !== writeText(outcome.write) || !isDeepStrictEqual(other.result, outcome.result))
      this.#reporter.violate(
        'own-version',
        `on ${this.#name}, a call's result and changes() describe the same write differently: ${describe(other)} and ${describe(outcome)}`,
      )
  }
}

function describe({ write, version, result }: Outcome): string {
  return `${writeText(write)} (${versionText(version)}, result ${JSON.stringify(result)?.slice(0, 40)})`
}
