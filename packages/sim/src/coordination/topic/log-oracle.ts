import type { TopicWriter } from '@mosaik/node'
import type { CallEnd, CoordinationMember } from '../harness/member.ts'
import type { TopicRun } from './rules.ts'

export type TopicMember = CoordinationMember<TopicWriter<number>>
export type TopicRetention = { readonly entries?: number; readonly age?: number }

/** One value, and all calls that append it. Only a value with an id is appended more than once. */
interface AppendedValue {
  readonly value: number
  readonly id: string | undefined
  readonly calledAt: number
  calls: number
  refusals: number
  /** Virtual time at which a call first returned. */
  returnedAt: number
  /** For each lineage, the value's position. */
  readonly positions: Map<string | undefined, number>
}

/** Judges the entries of a Topic: their positions, their number, and how long they stay. */
export class LogOracle {
  readonly #run: TopicRun
  readonly #retention: TopicRetention
  readonly #values: AppendedValue[] = []
  /** For each lineage, the value at each position, and the virtual time at which a member first showed it. */
  readonly #logs = new Map<string | undefined, Map<number, { readonly value: number; readonly seenAt: number }>>()
  /** The lineage and the oldest position at the last check. */
  #checked: { readonly lineage: string | undefined; readonly start: number } | undefined

  constructor(run: TopicRun, retention: TopicRetention) {
    this.#run = run
    this.#retention = retention
  }

  /** Whether retention drops no entries. */
  get keepsAll(): boolean {
    return this.#retention.entries === undefined && this.#retention.age === undefined
  }

  /** Returns a new value, or with `repeats` the last value that has an id. */
  appending(hasId: boolean, repeats: boolean): AppendedValue {
    const value = this.#values.length
    const repeated = repeats ? this.#values.findLast(({ id }) => id !== undefined) : undefined
    const [id, calledAt] = [hasId ? `id ${value}` : undefined, this.#run.now]
    const append = repeated ?? { value, id, calledAt, calls: 0, refusals: 0, returnedAt: Infinity, positions: new Map() }
    if (repeated === undefined) this.#values.push(append)
    this.#run.count(++append.calls > 1 ? 'repeated ids' : 'appends')
    return append
  }

  appended(append: AppendedValue, end: CallEnd<unknown>['type']): void {
    if (end === 'refused') append.refusals++
    if (end === 'returned') append.returnedAt = Math.min(append.returnedAt, this.#run.now)
  }

  /** Records that a member has shown a value at a position. */
  saw({ handle, lineage, name }: TopicMember, position: number, value: number): void {
    // A member that is offline may be between two lineages, so its positions may belong to either.
    if (!handle.isOnline) return
    const run = this.#run
    const log = this.#logs.getOrInsertComputed(lineage, () => new Map())
    const [known, append] = [log.get(position), this.#values[value] as AppendedValue]
    if (known !== undefined && known.value !== value)
      run.violate('one-log', `${name} has the value ${value} at position ${position}, where another member has ${known.value}`)
    if (known !== undefined) return
    const other = append.positions.get(lineage)
    // An id prevents a second entry only while the first one is kept. A member that lags may keep the first, but not yet have the second.
    const hasBoth = (seen: number): boolean => Math.min(seen, position) >= handle.start && seen < Math.max(handle.end, position)
    if (other !== undefined && (append.calls === 1 || this.keepsAll || hasBoth(other)))
      run.violate('one-log', `${name} has the value ${value} at the positions ${other} and ${position}`)
    if (other === undefined && [...append.positions.values()].some((earlier) => earlier !== position)) run.count('entries moved by a merge')
    append.positions.set(lineage, position)
    log.set(position, { value, seenAt: run.now })
  }

  /** Checks the retention on a member of a steady group. */
  check({ handle, lineage, name }: TopicMember): void {
    const run = this.#run
    const [{ start, end }, { entries = Infinity, age }] = [handle, this.#retention]
    const log = this.#logs.get(lineage)
    const before = this.#checked !== undefined && this.#checked.lineage === lineage ? this.#checked.start : start
    this.#checked = { lineage, start: Math.max(start, before) }
    if (start > before) run.count(age === undefined ? 'entries dropped by number' : 'entries dropped by age', start - before)
    if (age === undefined) {
      if (start !== Math.max(0, end - entries)) run.violate('retention-holds', `${name} keeps the positions from ${start} to ${end}`)
      return
    }
    const [oldest, dropped] = [start < end ? log?.get(start) : undefined, log?.get(start - 1)]
    if (oldest !== undefined && run.interruptions.isOverdue(oldest.seenAt, age))
      run.violate('retention-holds', `${name} keeps position ${start} after ${Math.round(run.now - oldest.seenAt)} ms`)
    if (dropped !== undefined && run.interruptions.isEarly((this.#values[dropped.value] as AppendedValue).calledAt, age))
      run.violate('retention-holds', `${name} has dropped position ${start - 1} after ${Math.round(run.now - dropped.seenAt)} ms`)
  }

  conclude(values: readonly number[]): void {
    const run = this.#run
    const kept = new Set(values)
    if (kept.size < values.length) run.violate('one-log', `the log has ${values.find((value, i) => values.indexOf(value) < i)} twice`)
    for (const { value, calls, refusals, returnedAt } of this.#values) {
      if (kept.has(value) && calls === refusals) run.violate('one-log', `the log has the value ${value}, whose append was refused`)
      if (this.keepsAll && !kept.has(value) && returnedAt !== Infinity && !run.interruptions.mayHaveLost(returnedAt))
        run.violate('appends-stay', `the value ${value} is lost`)
    }
  }
}
