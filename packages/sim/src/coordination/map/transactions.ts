import type { Committed, MapTransaction } from '@mosaik/node'
import { unlessEarly } from '../../form.ts'
import { versionText } from '../../operations/oracle/calls.ts'
import type { CallEnd } from '../harness/member.ts'
import type { MapFeature, MapMember, MapRun, ShownMap, MapStep } from './rules.ts'

const KEYS = Array.from({ length: 5 }, (_, i) => `reg/${i}`)
const METHODS = ['transaction', 'transaction', 'transaction', 'update', 'update', 'compareExchange', 'insert']
const REFUSAL = new Error('the body refuses')

type Values = Map<string, number | undefined>

interface RegisterCall {
  readonly text: string
  readonly calledAt: number
  /** Whether the call is an `insert`, which reads nothing and wins a conflict in a merge. */
  readonly isPlain: boolean
  end: CallEnd<unknown>['type']
  endedAt: number
  readonly attempts: Attempt[]
  /** For each lineage in which the call was applied, the index and the attempt. */
  readonly applied: Map<string, { readonly index: number; readonly attempt: Attempt }>
}

/** One run of a transaction's body. Every value that it writes is unique. */
interface Attempt {
  readonly call: RegisterCall
  readonly reads: Values
  readonly writes: Values
}

/** Transactions, `update`, `compareExchange` and `insert` on a few contended keys. */
export class TransactionFeature implements MapFeature {
  readonly #run: MapRun
  readonly #calls: RegisterCall[] = []
  /** The attempt that wrote each value. */
  readonly #authors = new Map<number | undefined, Attempt>()
  /** The values that were seen to be overwritten, removed or displaced. */
  readonly #gone = new Set<number | undefined>()
  /** For each lineage, the highest index that a write has returned. */
  readonly #acknowledged = new Map<string | undefined, number>()
  readonly #steps = new Map<MapMember, MapStep[]>()
  /** The values on which the bodies have thrown whose callers got that error. */
  readonly #refused: { readonly call: RegisterCall; readonly value: number | undefined }[] = []
  /** Checks that wait until the watches have caught up. */
  readonly #deferred: (() => void)[] = []

  constructor(run: MapRun) {
    this.#run = run
  }

  start(member: MapMember): void {
    const { draw } = member
    this.#steps.set(member, [])
    member.repeat(1_500, () => Promise.all(Array.from({ length: draw.pick([1, 1, 3]) }, () => this.#write(member))))
    member.repeat(5_000, () => {
      this.#run.count('bursts on a hot key')
      return Promise.all(Array.from({ length: draw.int(2, 6) }, () => this.#write(member, 'hot update')))
    })
    if (!member.hasCopy) return member.repeat(1_500, () => this.#fetch(member))
    member.repeat(1_500, () => this.#read(member))
    member.spawn(async () => {
      for await (const change of member.handle.changes()) {
        if (change.type !== 'reset') continue
        for (const { key, kept, value } of change.displaced ?? []) if (KEYS.includes(key)) this.#onDisplaced(member, key, kept, value)
      }
    })
  }

  onStep(step: MapStep): void {
    const { type, entries, version, before, after, member } = step
    this.#steps.get(member)?.push(step)
    if (type === 'reset' || !entries.some(({ key }) => KEYS.includes(key))) return
    for (const { previous } of entries) this.#gone.add(previous)
    const attempt = this.#authors.get(entries.find(({ value }) => value !== undefined)?.value)
    const fail = (what: string): void =>
      this.#run.violate('transactions-are-atomic', `${attempt?.call.text ?? `the ${type}`} at ${versionText(version)} ${what}`)
    if (attempt === undefined) return fail('belongs to no call')
    for (const [key, value] of attempt.reads) if (before.get(key) !== value) fail(`read ${key} as ${value}, but it was ${before.get(key)}`)
    for (const [key, value] of attempt.writes) if (after.get(key) !== value) fail(`wrote ${value} to ${key}, but it is ${after.get(key)}`)
    for (const { key } of entries) if (!attempt.writes.has(key)) fail(`has changed ${key}, which it did not write`)
    const { index } = attempt.call.applied.get(version.lineage) ?? version
    if (index !== version.index) fail(`was already applied at index ${index}`)
    attempt.call.applied.set(version.lineage, { index, attempt })
  }

  check(): void {
    for (const check of this.#deferred.splice(0)) check()
  }

  conclude(state: ShownMap): void {
    const run = this.#run
    for (const { call, value } of run.interruptions.hasForkedSince(0) ? [] : this.#refused) {
      const author = this.#authors.get(value)
      if (author !== undefined && (author.call.end === 'refused' || author !== author.call.attempts.at(-1)))
        run.violate('reads-are-current', `${call.text} has failed on the value ${value}, which was never committed`)
    }
    const unseen = this.#calls.filter(({ end, applied }) => end !== 'refused' && applied.size === 0)
    for (const { text, end, calledAt, endedAt, attempts, applied } of this.#calls) {
      const last = attempts.at(-1)
      // A call that is in flight at a fork may run on both sides, with different outcomes.
      const isInOneLineage = applied.size < 2 && !run.interruptions.hasForkedBetween(calledAt, endedAt)
      for (const { attempt } of isInOneLineage ? applied.values() : []) {
        if (end === 'refused' || attempt !== last) run.violate('transactions-are-atomic', `a refused run of ${text} has taken effect`)
      }
      if (end !== 'returned' || run.interruptions.mayHaveLost(endedAt)) continue
      for (const [key, value] of last?.writes ?? []) {
        if (value === undefined || state.get(key) === value || this.#gone.has(value)) continue
        const mayOverwrite = ({ reads, writes }: Attempt): boolean => writes.has(key) && (!reads.has(key) || reads.get(key) === value)
        if (!unseen.some((other) => other.endedAt >= calledAt && other.attempts.some(mayOverwrite)))
          run.violate('conflicts-are-reported', `the value ${value} that ${text} wrote to ${key} is lost`)
      }
    }
  }

  async #write(member: MapMember, method: string = member.draw.pick(METHODS)): Promise<void> {
    const run = this.#run
    const text = `${method} ${this.#calls.length} of ${member.name}`
    const [calledAt, { lineage }, isPlain] = [run.now, member, method === 'insert']
    const call: RegisterCall = { text, calledAt, isPlain, end: 'unknown', endedAt: Infinity, attempts: [], applied: new Map() }
    this.#calls.push(call)
    const end = await member.call(text, () => this.#send(member, method, call))
    call.endedAt = run.now
    call.end = end.type === 'returned' && end.value?.result === undefined ? 'refused' : end.type
    if (method === 'transaction') run.count('transactions')
    if (call.attempts.length > 1) run.count('transactions run again')
    if (end.type !== 'returned' || end.value?.result === undefined) return
    const { result, version } = end.value
    if (this.#authors.get(result) !== call.attempts.at(-1))
      run.violate('transactions-are-atomic', `${text} has returned ${result}, which its last run did not return`)
    if (member.handle.isOnline && member.lineage === lineage)
      this.#acknowledged.set(lineage, Math.max(version.index, this.#acknowledged.get(lineage) ?? 0))
  }

  /** Makes one call. Its result is a value that the call has written, and is missing if it has written nothing. */
  async #send(
    { handle, draw, hasCopy }: MapMember,
    method: string,
    call: RegisterCall,
  ): Promise<Committed<number | undefined> | undefined> {
    const [key, other, third] = draw.some(KEYS, 3) as [string, string, string]
    const attempt = (reads: Iterable<[string, number | undefined]>): number => this.#newValue(this.#begin(call, reads), key)
    if (method === 'hot update') return this.#updateHotKey(handle, call, draw.chance(0.3))
    if (method === 'update') return handle.update(key, (value) => attempt([[key, value]]))
    if (method === 'transaction') {
      const shape = draw.pick(['two writes', 'two writes', 'write skew', 'removal', 'throws'] as const)
      const body = (tx: MapTransaction<string, number>): number => {
        const reads = (shape === 'write skew' ? [other, third] : [key, other]).map((read): [string, number | undefined] => [
          read,
          tx.get(read),
        ])
        const [value, mine] = [attempt(reads), call.attempts.at(-1) as Attempt]
        tx.insert(key, value)
        if (shape === 'two writes') tx.insert(other, this.#newValue(mine, other))
        if (shape === 'removal') {
          mine.writes.set(other, undefined)
          tx.remove(other)
        }
        if (tx.get(key) !== value) this.#run.violate('transactions-are-atomic', `${call.text} does not read its own write`)
        if (shape === 'throws') throw REFUSAL
        return value
      }
      return handle.transaction(body).catch((error: unknown) => (error === REFUSAL ? undefined : Promise.reject(error)))
    }
    const expected = hasCopy ? unlessEarly(() => handle.get(key)) : await handle.fetch(key)
    const value = attempt(call.isPlain ? [] : [[key, expected]])
    const { version, result } = await (call.isPlain ? handle.insert(key, value) : handle.compareExchange(key, expected, value))
    return { version, result: result === false ? undefined : value }
  }

  /** All processes update one key, so that their transactions form chains. A picky body throws on every second value. */
  #updateHotKey(handle: MapMember['handle'], call: RegisterCall, isPicky: boolean): Promise<Committed<number | undefined> | undefined> {
    const key = KEYS[0] as string
    const change = (value: number | undefined): number => {
      const attempt = this.#begin(call, [[key, value]])
      if (isPicky && (value ?? 1) % 2 === 0) throw REFUSAL
      return this.#newValue(attempt, key)
    }
    return handle.update(key, change).catch((error: unknown) => {
      if (error !== REFUSAL) throw error
      return void this.#refused.push({ call, value: call.attempts.at(-1)?.reads.get(key) })
    })
  }

  #begin(call: RegisterCall, reads: Iterable<[string, number | undefined]>): Attempt {
    const attempt: Attempt = { call, reads: new Map(reads), writes: new Map() }
    call.attempts.push(attempt)
    return attempt
  }

  #newValue(attempt: Attempt, key: string): number {
    // The values of the other features are positive, so they cannot be mistaken for these.
    const value = -1 - this.#authors.size
    this.#authors.set(value, attempt)
    attempt.writes.set(key, value)
    return value
  }

  /** Reads two keys in a transaction, and checks that they were current together at some moment during the call. */
  async #read(member: MapMember): Promise<void> {
    const run = this.#run
    const [keys, steps, { lineage }] = [member.draw.some(KEYS, 2), this.#steps.get(member) as MapStep[], member]
    const [floor, known] = [this.#acknowledged.get(lineage) ?? 0, steps.length]
    const end = await member.call(`read of ${keys.join()}`, () => member.handle.transaction((tx) => keys.map((key) => tx.get(key))))
    if (end.type !== 'returned' || member.lineage !== lineage || steps[known - 1]?.version.lineage !== lineage) return
    const { result } = end.value
    this.#deferred.push(() => {
      // After a reset or a close, the member's own watch does not show all states that the lineage went through.
      if (!member.isRunning || steps.slice(known).some(({ type }) => type === 'reset')) return
      const oldest = steps.findLastIndex(({ version }, i) => i < known || version.index <= floor)
      run.count('read-only transactions')
      if (!steps.slice(oldest).some(({ after }) => keys.every((key, i) => after.get(key) === result[i])))
        run.violate('reads-are-current', `${member.name} read ${keys.join()} as ${result.join()} after index ${floor} was acknowledged`)
    })
  }

  /** Reads two keys without a copy, and checks that no member had seen either value replaced before the call. */
  async #fetch(member: MapMember): Promise<void> {
    const run = this.#run
    const [{ handle, draw }, gone] = [member, new Set(this.#gone)]
    const keys = draw.some(KEYS, 2)
    const end = await member.call(`fetch of ${keys.join()}`, async () =>
      draw.chance(0.5) ? handle.fetchMany(keys) : (await handle.transaction((tx) => keys.map((key) => tx.get(key)))).result,
    )
    if (end.type !== 'returned' || run.interruptions.hasForkedSince(0)) return
    if (end.value.some((value) => value !== undefined && gone.has(value)))
      run.violate('reads-are-current', `${member.name} fetched ${keys.join()} as ${end.value.join()}, which had been replaced`)
  }

  #onDisplaced(member: MapMember, key: string, kept: number | undefined, value: number): void {
    const { lineage = '' } = member
    if (!this.#gone.has(value)) this.#run.count('displaced values')
    this.#gone.add(value)
    const [winner, loser] = [this.#authors.get(kept)?.call, this.#authors.get(value)?.call]
    if (winner?.isPlain === false && winner.applied.size > 0 && !winner.applied.has(lineage) && loser?.applied.has(lineage) === true) {
      if (
        !(this.#steps.get(member) ?? []).slice(0, -1).some(({ version, before }) => version.lineage === lineage && before.get(key) === kept)
      )
        this.#run.violate('conflicts-are-reported', `${winner.text} of the ended lineage has displaced ${loser.text} in ${key}`)
    }
  }
}
