import type { Version } from '@mosaik/node'
import type { OperationsKind } from '../plan.ts'
import type { RunReporter } from '../rules.ts'
import type { DrawnWrite } from '../writes.ts'
import { CallLog, writeText, versionText } from './calls.ts'
import type { RecordedCall } from './calls.ts'
import type { Content, WriteEffect } from './content.ts'

/**
 * An event in the life of a value, as a signed number: `v` means that value v was stored; `-v` means that it was
 * removed, overwritten or lost in a merge.
 */
type Fact = number

/** One copy of a collection's data: in the memory of a process, or on a disk. */
export class DataCopy {
  /**
   * The insertions and removals of values that this copy of the data is known to have seen. Each maps to the virtual
   * time at which the copy saw it, in ms.
   */
  readonly facts = new Map<Fact, number>()
  isAlive = true
}

interface Value {
  /**
   * The calls that wrote this value. Normally there is exactly one. In a Set, the same element can be inserted again,
   * which adds another call.
   */
  readonly calls: RecordedCall[]
  key: number | undefined
  /** The last time that any replica removed the value, or reported it as lost in a merge (displaced). */
  droppedAt: number | undefined
  wasShown: boolean
  /** Whether a write has swapped this value's position in a Vec, or updated its priority in a queue. */
  wasTouched: boolean
  /** The earlier values of the same key that this value has overwritten, in any lineage. */
  readonly successorOf: Set<number>
}

/** After a kill, a disk may lack the writes that its process applied within this many ms. */
const UNSYNCED_MS = 100

/**
 * Checks that one collection loses no values, and that removed values do not come back.
 *
 * It records the insertions and removals (called facts) that each replica has seen. It assumes that a replica comes
 * online only after all its data has been merged into its current lineage. So from the moment a replica is online, both
 * of these must be true:
 * - The lineage's state reflects every fact that the replica has seen.
 * - The replica's state reflects every fact that holds in the lineage.
 *
 * The checker observes only calls, changes and states, never the library's internal metadata.
 */
export class Oracle {
  readonly kind: OperationsKind
  readonly calls: CallLog
  /**
   * Virtual time until which this checker may have missed some applied writes. It can miss them while a process is
   * closing, or when a process has fallen behind in reading its stream of changes.
   */
  blindUntil = -1
  readonly #reporter: RunReporter
  readonly #isBounded: boolean
  readonly #values = new Map<number, Value>()
  readonly #valuesOfKey = new Map<number, number[]>()
  readonly #copies: DataCopy[] = []
  /**
   * The insertions and removals (`Fact`s) that each lineage's state reflects, by lineage id. The inner map gives, for
   * each fact, the log index from which on the state reflects it.
   */
  readonly #lineages = new Map<string, Map<Fact, number>>()
  /**
   * All insertions and removals that any replica's copy of the data has ever seen. This includes those that were lost
   * later, because every copy that had seen them was destroyed. The lost ones are also listed in `#forfeited`.
   */
  readonly #facts = new Set<Fact>()
  readonly #forfeited = new Set<Fact>()
  readonly #excused = new Set<Fact>()
  #lastLossAt = -1

  constructor(reporter: RunReporter, kind: OperationsKind, capacity: number | undefined) {
    this.#reporter = reporter
    this.kind = kind
    this.#isBounded = kind === 'queue' && capacity !== undefined
    this.calls = new CallLog(reporter, kind)
  }

  createCopy(): DataCopy {
    const copy = new DataCopy()
    this.#copies.push(copy)
    return copy
  }

  called(call: RecordedCall): void {
    this.calls.add(call)
    for (const value of call.values) this.#value(value).calls.push(call)
  }

  acknowledged(copy: DataCopy, call: RecordedCall): void {
    for (const value of call.values) this.#learn(copy, value)
  }

  /**
   * Records that a replica has applied a write. The values that the write inserted and removed are noted in two places:
   * - Always in `copy`, the simulator's record of what this replica has seen.
   * - If the replica is online (`isCurrent`), also in the simulator's record of what the replica's lineage has seen.
   */
  applied(copy: DataCopy, write: Pick<DrawnWrite, 'method' | 'args'>, version: Version, effect: WriteEffect, isCurrent: boolean): void {
    const { added, removed, touched } = effect
    if (this.calls.ran(write, version, removed)) {
      for (const value of added) this.#stored(copy, value, this.#keyOf(write, value))
      for (const value of removed) this.#value(value).droppedAt = this.#reporter.now
      for (const value of touched) this.#value(value).wasTouched = true
    }
    for (const fact of [...added, ...removed.map((value) => -value)]) {
      if (isCurrent && fact > 0 && copy.facts.has(-fact)) this.#checkReturn(fact, `${writeText(write)} at ${versionText(version)}`)
      this.#learn(copy, fact)
      if (isCurrent) this.#lineage(version).getOrInsert(fact, version.index)
    }
  }

  /** Records that a replica's state was replaced by a snapshot or by the result of a merge. */
  replaced(copy: DataCopy, version: Version, content: Content, displaced: readonly (readonly [loser: number, kept?: number])[]): void {
    for (const [loser, kept] of displaced) {
      if (!this.#facts.has(-loser)) this.#reporter.count('displaced values')
      this.#value(loser).droppedAt = this.#reporter.now
      if (kept !== undefined) this.#value(kept).successorOf.add(loser)
      this.#learn(copy, loser)
      // Record the removal of the value that lost the merge conflict. The checker represents the removal of a value by
      // its negative, here `-loser`.
      //
      // If the winning entry has the same value, the value is still present, so no removal is recorded. That can happen
      // in a priority queue, where two conflicting entries may differ only in priority.
      if (loser !== kept) this.#learn(copy, -loser)
    }
    for (const [key, value] of content.entries()) {
      this.#shown(value, key)
      this.#learn(copy, value)
    }
    for (const [fact, index] of this.#lineage(version)) if (index <= version.index) this.#learn(copy, fact)
  }

  /**
   * Checks that the state of an online replica reflects all insertions and removals that it should know of. These are
   * the ones that the replica has seen itself, and those that its lineage had seen up to the replica's version.
   */
  checkOnline(copy: DataCopy, version: Version, content: Content, name: string): void {
    const lineage = this.#lineage(version)
    for (const [fact, index] of lineage) if (index <= version.index) this.#learn(copy, fact)
    for (const fact of copy.facts.keys()) lineage.set(fact, Math.min(version.index, lineage.get(fact) ?? Infinity))
    this.#check(new Set(copy.facts.keys()), content, `${name} at ${versionText(version)}`)
  }

  /**
   * Updates the simulator's record of what a replica's disk holds (`copy`), after the replica's process was killed. The
   * most recent insertions and removals may not have been synced to disk, so they are deleted from that record.
   */
  dropUnsynced(copy: DataCopy): void {
    for (const [fact, at] of copy.facts) if (at > this.#reporter.now - UNSYNCED_MS) copy.facts.delete(fact)
  }

  /**
   * Called when a copy of the data (in a process's memory or on a disk) is destroyed. Finds the insertions and removals
   * that no surviving copy has seen, and makes the checker tolerate their loss.
   *
   * The simulator does not call this method when no loss is acceptable. That is the case if a majority of the voters
   * still has the data, or if the stopped process has handed its data over to another member.
   */
  forfeitOrphans(): void {
    const alive = this.#copies.filter(({ isAlive }) => isAlive)
    for (const fact of this.#facts) if (!alive.some(({ facts }) => facts.has(fact))) this.#forfeited.add(fact)
    this.#lastLossAt = this.#reporter.now
  }

  /**
   * Checks the final state, on which all replicas have converged. It must reflect the insertions and removals that any
   * replica saw during the run.
   */
  checkEnd(content: Content): void {
    const present = new Set(content.entries().map(([, value]) => value))
    // Work out which insertions and removals (facts) the final state must reflect. A fact is required unless it may
    // have been lost. It counts as lost (`#forfeited`) once the last copy of the data that was known to hold it has
    // been destroyed.
    //
    // But a surviving copy may turn out to have seen such a fact, and the fact is then required after all. The
    // surviving copies have to be searched for it, because nothing else proves that a removal was committed.
    const alive = this.#copies.filter(({ isAlive }) => isAlive)
    const owed = [...this.#facts].filter((fact) => !this.#forfeited.has(fact) || alive.some(({ facts }) => facts.has(fact)))
    this.#check(new Set(owed), content, 'the final state')
    for (const [number, value] of this.#values) {
      const { calls, droppedAt, wasShown } = value
      if (this.#forfeited.has(number) && !present.has(number) && droppedAt === undefined)
        this.#reporter.count('excused: every copy was lost')
      if (wasShown && calls.every(({ state, spansLeaders }) => state === 'unsent' || (state === 'refused' && !spansLeaders))) {
        this.#reporter.violate('refusals-hold', `${this.#describe(number)} was stored, although its call was refused or never sent`)
      }
      // Check that a value that was inserted again is in the final state. That is required only if the repeated insert
      // was acknowledged, and was made after `since`: the last time at which the value could have been removed or lost.
      const since = Math.max(droppedAt ?? Infinity, this.#lastLossAt, this.blindUntil)
      if (!present.has(number) && calls.slice(1).some(({ state, at }) => state === 'acknowledged' && at > since)) {
        this.#reporter.violate('nothing-lost', `the final state lacks ${this.#describe(number)}, which was inserted again`)
      }
    }
    this.calls.checkRuns()
  }

  #check(facts: ReadonlySet<Fact>, content: Content, where: string): void {
    const present = new Set<number>()
    for (const [, value] of content.entries()) {
      if (present.has(value)) this.#reporter.violate('nothing-twice', `${where} has ${this.#describe(value)} twice`)
      if (facts.has(-value)) this.#checkReturn(value, where)
      present.add(value)
    }
    const missing = [...facts].filter((fact) => fact > 0 && !present.has(fact) && this.#isOwed(fact))
    if (missing.length > 0) this.#checkLoss(missing, where)
    if (this.kind === 'vec') this.#checkOrder(present, where)
  }

  #isOwed(number: number): boolean {
    const { droppedAt, calls } = this.#value(number)
    return droppedAt === undefined && !this.#excused.has(number) && calls.some(({ state }) => state === 'acknowledged')
  }

  #checkLoss(missing: readonly number[], where: string): void {
    const entries = missing.map((number) => {
      // Find the key under which the missing value was written. `key` is undefined if no replica ever showed the value.
      // In that case, take the key from the call that wrote the value.
      //
      // `calls[0]` always exists, because a value counts as missing only if a call wrote it and was acknowledged.
      const { key, calls } = this.#value(number)
      const call = calls[0] as RecordedCall
      return { key: key ?? this.#keyOf(call, number), at: call.at }
    })
    if (this.calls.unexplained(entries, this.blindUntil, this.#isBounded) > 0) {
      const more = missing.length > 1 ? ` and ${missing.length - 1} more: ${missing.slice(1, 12).join()}` : ''
      return this.#reporter.violate('nothing-lost', `${where} lacks ${this.#describe(missing[0] as number)}${more}`)
    }
    for (const number of missing) this.#excused.add(number)
    this.#reporter.count('excused: a call ran unobserved', missing.length)
  }

  #checkReturn(number: number, where: string): void {
    if (this.#excused.has(-number)) return
    const { calls, wasTouched, successorOf, droppedAt = 0 } = this.#value(number)
    if (calls.length > 1 || (this.kind === 'queue' && wasTouched && this.#lineages.size > 1)) {
      if (this.kind === 'queue') this.#reporter.count('excused: a write beat a removal')
    } else if ([...successorOf].some((other) => this.#value(other).successorOf.has(number))) {
      this.#reporter.count("excused: each side dropped the other's value")
    } else {
      this.#reporter.violate(
        'nothing-returns',
        `${where} contains ${this.#describe(number)}, although that value was removed ${Math.round(droppedAt)} ms into the run`,
      )
    }
    this.#excused.add(-number)
  }

  #checkOrder(values: Iterable<number>, where: string): void {
    const lastOf = new Map<string, number>()
    for (const number of values) {
      const { calls, wasTouched } = this.#value(number)
      const call = calls[0]
      if (wasTouched || call?.state !== 'acknowledged' || (call.method !== 'pushBack' && call.method !== 'extend')) continue
      const last = lastOf.get(call.caller) ?? 0
      if (last > number)
        this.#reporter.violate(
          'pushes-keep-order',
          `${where} has ${this.#describe(last)} before ${this.#describe(number)}, but they were pushed in the opposite order`,
        )
      lastOf.set(call.caller, number)
    }
  }

  #stored(copy: DataCopy, number: number, key: number): void {
    this.#shown(number, key)
    const { successorOf } = this.#value(number)
    for (const other of this.#valuesOfKey.get(key)?.slice(-50) ?? []) if (other !== number && copy.facts.has(other)) successorOf.add(other)
  }

  #shown(number: number, key: number): void {
    const value = this.#value(number)
    if (value.wasShown) return
    value.wasShown = true
    value.key = key
    this.#valuesOfKey.getOrInsertComputed(key, () => []).push(number)
  }

  #keyOf({ method, args }: Pick<DrawnWrite, 'method' | 'args'>, value: number): number {
    if (this.kind === 'vec' || this.kind === 'set') return value
    if (this.kind === 'cell' || this.kind === 'once') return 0
    if (method === 'extend') return (args[0] as number[][]).find((entry) => entry.at(-1) === value)?.at(-2) as number
    return (method === 'insert' ? args.at(-2) : args[0]) as number
  }

  #learn(copy: DataCopy, fact: Fact): void {
    copy.facts.getOrInsert(fact, this.#reporter.now)
    this.#facts.add(fact)
    this.#forfeited.delete(fact)
  }

  #lineage({ lineage }: Version): Map<Fact, number> {
    return this.#lineages.getOrInsertComputed(lineage, () => new Map())
  }

  #value(number: number): Value {
    return this.#values.getOrInsertComputed(number, () => ({
      calls: [],
      key: undefined,
      droppedAt: undefined,
      wasShown: false,
      wasTouched: false,
      successorOf: new Set(),
    }))
  }

  #describe(number: number): string {
    const call = this.#value(number).calls.at(-1)
    if (call === undefined) return `${number}, which nobody wrote`
    const fate = `${call.state}${call.version === undefined ? '' : ` at ${versionText(call.version)}`}`
    return `${number} (${call.caller} called ${this.kind}.${writeText(call)} after ${Math.round(call.at)} ms; ${fate})`
  }
}
