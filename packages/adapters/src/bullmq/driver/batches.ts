import type { Database, Transaction } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { type QueuesDraft, RepairNeeded } from '../logic/draft.ts'
import type { QueueState } from '../logic/queue-state.ts'
import { PIECE } from '../logic/records.ts'
import { repairStep } from '../logic/repair.ts'
import type { QueueMap } from './queue-map.ts'

/** A batch takes no further call once it has this many calls, written entries or characters. */
const BATCH = { calls: 256, writes: 3 * PIECE, length: 1024 * 1024 }
/** Maximum number of calls that wait. Further ones are refused. */
const MAX_CALLS = 1_000_000
/** A transaction outlasts an outage, so that a worker learns which jobs it has taken. Its callers have their own timeout. */
const TRANSACTION_TIMEOUT = '1h'
/** The errors that concern all calls, whatever they do. */
const OUTAGES: ReadonlySet<string> = new Set(['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_CONFLICT', 'ERR_SUPERSEDED', 'ERR_STORAGE', 'ERR_CLOSED'])

export function isOutage(error: unknown): boolean {
  return MosaikError.is(error) && OUTAGES.has(error.code)
}

export interface RuleTerms {
  /** Whether the call brings new data, and so is refused when room is short. */
  readonly adds?: boolean
  /** While this returns true, the call has no timeout. */
  readonly isPatient?: () => boolean
}

interface Call extends RuleTerms, PromiseWithResolvers<unknown> {
  readonly queue: string
  readonly rule: (q: QueueState) => unknown
  /** The monotonic time of the call. */
  readonly at: number
  /** Whether a batch with this call was refused for its content. */
  isSuspect: boolean
}

/** What one run of a transaction's body has done. */
interface Batch {
  readonly outcomes: Map<Call, { readonly result: unknown } | { readonly error: unknown }>
  readonly draft: QueuesDraft
}

/** Runs the calls of one node in order. One transaction is in flight, with as many of the waiting calls as fit. */
export class Batches {
  /** Whether the last batch had a call that adds data. */
  hasJustAdded = false
  readonly #db: Database
  readonly #queues: QueueMap
  readonly #timeout: number
  readonly #calls = new Set<Call>()
  /** The queues for which a call of `tidy` waits. */
  readonly #untidy = new Set<string>()
  #inFlight: Batch['outcomes'] | undefined
  #isBusy = false
  /** The error with which the database has ended. */
  #ended: Error | undefined
  /** The monotonic time of the last commit. A call that waits behind others does not time out while they progress. */
  #committedAt = -Infinity
  #cancelTimer: (() => void) | undefined

  constructor(db: Database, queues: QueueMap, timeout: number) {
    this.#db = db
    this.#queues = queues
    this.#timeout = timeout
    void this.#awaitEnd()
  }

  get hasCommitted(): boolean {
    return this.#committedAt > -Infinity
  }

  get isIdle(): boolean {
    return this.#calls.size === 0
  }

  /** Resolves with the result of `rule`, once its writes have committed or its reads are confirmed. `rule` may run several times. */
  run<R>(queue: string, rule: (q: QueueState) => R, terms: RuleTerms = {}): Promise<R> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended)
    if (this.#calls.size >= MAX_CALLS)
      return Promise.reject(new MosaikError('ERR_BUSY', `${MAX_CALLS} calls of BullMQ are pending; await some of them before making more`))
    const { clock } = this.#db.endpoint
    const call: Call = { ...terms, ...Promise.withResolvers(), queue, rule, at: clock.monotonic(), isSuspect: false }
    this.#calls.add(call)
    this.#cancelTimer ??= clock.after(this.#timeout, () => this.expire())
    this.#schedule()
    return call.promise as Promise<R>
  }

  /** Rejects the calls whose time is over. */
  expire(): void {
    const { endpoint, group, name } = this.#db
    const now = endpoint.clock.monotonic()
    const missing = group.status().missing ?? 'other nodes keep the queue busy'
    const why = `the database ${name} has completed no call of BullMQ for ${this.#timeout} ms: ${missing}`
    let next = Infinity
    for (const call of this.#calls) {
      const left = Math.max(call.at, this.#committedAt) + this.#timeout - now
      if (left > 0 || call.isPatient?.() === true) next = Math.min(next, left > 0 ? left : this.#timeout)
      else if (this.#inFlight?.has(call) === true)
        this.#reject(call, new MosaikError('ERR_UNKNOWN', `the call may or may not take effect; ${why}`))
      else this.#reject(call, new MosaikError('ERR_OFFLINE', `the call has written nothing; ${why}`))
    }
    this.#cancelTimer?.()
    // The floor keeps many calls that end one after another from being scanned for each.
    this.#cancelTimer =
      next === Infinity ? undefined : endpoint.clock.after(Math.ceil(Math.max(next, this.#timeout / 50)), () => this.expire())
  }

  async #awaitEnd(): Promise<void> {
    const { when } = this.#queues.map
    try {
      for (;;) await when.online().then(() => when.offline())
    } catch (error) {
      this.#ended = error as Error
    }
  }

  #schedule(): void {
    if (this.#isBusy) return
    this.#isBusy = this.#calls.size > 0
    if (this.#isBusy) return this.#db.endpoint.clock.turn(() => void this.#send())
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }

  async #send(): Promise<void> {
    const { map } = this.#queues
    try {
      if (!map.isOnline) await map.when.online()
      const { result } = await this.#db.transaction((tx) => this.#body(tx), { timeout: TRANSACTION_TIMEOUT })
      this.#committedAt = this.#db.endpoint.clock.monotonic()
      this.#settle(result)
    } catch (error) {
      this.#fail([...(this.#inFlight?.keys() ?? this.#calls)], error)
    }
    this.#inFlight = undefined
    this.#isBusy = false
    this.#schedule()
  }

  /** A run after a conflict also takes the calls that have arrived meanwhile. */
  #body(tx: Transaction): Batch {
    const errors = new Map<Call, { readonly error: unknown }>()
    this.#inFlight = undefined
    for (;;) {
      const batch: Batch = { outcomes: new Map(errors), draft: this.#queues.draft(tx, 'calls') }
      const failure = this.#fill(batch)
      if (failure === undefined) return this.#commit(tx, batch)
      if (failure.error instanceof RepairNeeded) {
        const draft = this.#queues.draft(tx, 'repair')
        repairStep(draft, failure.error.queue)
        return this.#commit(tx, { outcomes: new Map(), draft })
      }
      errors.set(failure.call, failure) // the rule may have left half of its changes, so the others begin again
    }
  }

  /** Runs calls on the draft until it is full, or one of them throws. */
  #fill({ outcomes, draft }: Batch): { readonly call: Call; readonly error: unknown } | undefined {
    let refusal: { readonly error: Error | undefined } | undefined
    let count = 0
    for (const call of this.#calls) {
      const { writes, length } = draft.store
      if (count >= BATCH.calls || writes.size >= BATCH.writes || length >= BATCH.length) break
      count += call.isSuspect ? BATCH.calls : 1
      if (outcomes.has(call)) continue
      try {
        const error = call.adds === true ? (refusal ??= { error: this.#queues.refusal() }).error : undefined
        outcomes.set(call, error === undefined ? { result: call.rule(draft.queue(call.queue)) } : { error })
      } catch (error) {
        return { call, error }
      }
    }
    return undefined
  }

  #commit(tx: Transaction, batch: Batch): Batch {
    this.#inFlight = batch.outcomes
    if (!batch.outcomes.entries().some(([{ adds }, outcome]) => adds === true && 'result' in outcome)) tx.drains()
    this.#queues.write(tx, batch.draft)
    return batch
  }

  #settle({ outcomes, draft }: Batch): void {
    this.hasJustAdded = outcomes.keys().some(({ adds }) => adds)
    for (const [call, outcome] of outcomes) {
      this.#calls.delete(call)
      if ('result' in outcome) call.resolve(outcome.result)
      else call.reject(outcome.error)
    }
    for (const { name, head } of draft.queues.values()) if (head.trash !== undefined && !this.#untidy.has(name)) this.#tidy(name)
  }

  #tidy(name: string): void {
    this.#untidy.add(name)
    void this.run(name, (q) => (q.tidy(), q.head.trash !== undefined))
      .catch(() => false) // the queue's next call continues
      .then((hasMore) => (hasMore ? this.#tidy(name) : this.#untidy.delete(name)))
  }

  #fail(calls: readonly Call[], error: unknown): void {
    const adding = MosaikError.is(error, 'ERR_FULL') ? calls.filter(({ adds }) => adds) : []
    if (adding.length > 0) {
      this.#queues.warnOfFinishedJobs()
      for (const call of adding) this.#reject(call, error)
    } else if (calls.length > 1 && this.#inFlight !== undefined && !isOutage(error)) {
      for (const call of calls) call.isSuspect = true
    } else for (const call of calls.length > 0 ? calls : this.#calls) this.#reject(call, error)
  }

  #reject(call: Call, error: unknown): void {
    this.#calls.delete(call)
    call.reject(error)
  }
}
