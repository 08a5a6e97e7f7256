import type { Version } from '@mosaik/node'
import type { RunReporter } from '../rules.ts'
import type { DrawnWrite } from '../writes.ts'
import { valueNumberOf } from './content.ts'

export interface RecordedCall extends DrawnWrite {
  readonly caller: string
  readonly at: number
  state: 'pending' | 'acknowledged' | 'refused' | 'unsent' | 'unknown'
  endedAt: number
  version?: Version
  /**
   * Whether the caller's lineage or term changed during the call. If so, the call may have been in flight while the
   * group split into separate lineages.
   */
  spansLeaders: boolean
}

/** One execution of a call, as `changes()` reported it. */
interface Run {
  readonly version: Version
  readonly at: number
  readonly removed: readonly number[]
}

/**
 * A set of calls with the same method and arguments. They are tracked together, because a collection's `changes()` feed
 * does not show which of them has been executed.
 */
interface Alike {
  readonly calls: RecordedCall[]
  readonly runs: Map<string, Run>
}

const REMOVES_MANY = new Set(['clear', 'truncate', 'removeRange'])
const REMOVES_ANY = new Set(['popBack', 'popFront', 'popMin', 'popMax'])

export const writeText = ({ method, args }: Pick<DrawnWrite, 'method' | 'args'>): string =>
  `${method}(${JSON.stringify(args, (_, value: unknown) => (typeof value === 'string' ? valueNumberOf(value) : value)).slice(1, -1)})`

export const versionText = ({ lineage, index }: Version): string => `${lineage.slice(0, 6)}@${index}`

/**
 * A record of the write calls that were made on one collection, and of each time that a replica executed one of those
 * writes.
 */
export class CallLog {
  readonly #reporter: RunReporter
  readonly #name: string
  readonly #alike = new Map<string, Alike>()

  constructor(reporter: RunReporter, name: string) {
    this.#reporter = reporter
    this.#name = name
  }

  add(call: RecordedCall): void {
    this.#of(call).calls.push(call)
  }

  /**
   * Records that a replica has executed `write` at `version`. Returns false if another replica has already reported
   * that execution.
   */
  ran(write: Pick<DrawnWrite, 'method' | 'args'>, version: Version, removed: readonly number[]): boolean {
    const [{ runs }, key] = [this.#of(write), versionText(version)]
    if (runs.has(key)) return false
    runs.set(key, { version, at: this.#reporter.now, removed })
    return true
  }

  /**
   * Returns how many of the `missing` entries are really lost. An entry does not count as lost if a call may have
   * removed it without the simulator noticing.
   *
   * The simulator learns that a call has run only from the `changes()` of a replica. So it can overlook a call in this
   * way:
   * 1. A process begins to close, and stops reporting changes.
   * 2. The call runs on that process, and on no other.
   * 3. The other replicas receive the call's effect as part of a snapshot, so they do not report the call either.
   *
   * Only a call that began before the time `blindUntil` can have been overlooked.
   *
   * `isBounded` is true if the collection has a capacity. In such a collection, an overlooked insertion can remove an
   * entry too, by evicting it.
   */
  unexplained(missing: readonly { readonly key: number; readonly at: number }[], blindUntil: number, isBounded: boolean): number {
    let rest = [...missing]
    let removalsOfAny = 0
    for (const { calls, runs } of this.#alike.values()) {
      const sent = calls.filter(({ state }) => state !== 'unsent')
      const unobserved = sent.length - new Set(Array.from(runs.values(), ({ version }) => version.index)).size
      const candidates = unobserved > 0 ? sent.filter(({ at }) => at <= blindUntil).slice(-unobserved) : []
      for (const { method, args, endedAt, values } of candidates) {
        if (REMOVES_MANY.has(method)) rest = rest.filter(({ at }) => at > endedAt)
        else if (REMOVES_ANY.has(method) || (this.#name === 'vec' && (method === 'remove' || method === 'set'))) removalsOfAny++
        else if (this.#name !== 'vec') rest = rest.filter(({ key }) => key !== 0 && !args.flat(2).includes(key))
        if (isBounded) removalsOfAny += values.length
      }
    }
    return Math.max(0, rest.length - removalsOfAny)
  }

  /**
   * Checks that every execution of a write was caused by a call.
   *
   * An execution is accounted for if a caller has received its result. For any other execution, there must be a call
   * with the same method and arguments, of one of two kinds:
   * - A call that is still pending, or whose outcome is unknown.
   * - A call that was in flight when the group split into two lineages. It may have run in both, but its caller
   *   received only the result from the other lineage.
   */
  checkRuns(): void {
    for (const [text, { calls, runs }] of this.#alike) {
      const told = new Set(calls.map(({ version }) => version?.index))
      const used = new Map<string, Set<RecordedCall>>()
      for (const { version, at, removed } of runs.values()) {
        if (told.has(version.index)) continue
        const spent = used.getOrInsertComputed(version.lineage, () => new Set())
        const open = calls.filter((call) => call.at <= at && !spent.has(call))
        const call =
          open.find(({ state }) => state === 'unknown' || state === 'pending') ??
          open.find((each) => each.spansLeaders && each.version !== undefined && each.version.lineage !== version.lineage)
        if (call === undefined) {
          const fates = calls.slice(-4).map((each) => `${each.caller}: ${each.state} ${each.version ? versionText(each.version) : ''}`)
          return this.#reporter.violate(
            calls.every(({ state }) => state === 'unsent' || state === 'refused') ? 'refusals-hold' : 'calls-run-once',
            `${this.#name}.${text} ran at ${versionText(version)} after ${Math.round(at)} ms and removed [${removed.join()}], but no caller was told (${fates.join('; ')})`,
          )
        }
        spent.add(call)
        this.#reporter.count(call.version ? 'excused: a call in flight ran on both sides' : 'excused: a call with an unknown outcome ran')
      }
    }
  }

  #of(write: Pick<DrawnWrite, 'method' | 'args'>): Alike {
    return this.#alike.getOrInsertComputed(writeText(write), () => ({ calls: [], runs: new Map() }))
  }
}
