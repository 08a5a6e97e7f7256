// Sends the calls of one process to the rules, in their order. One batch is in flight, and is sent again until it has a reply.
import type { Database } from '@mosaik/collections'
import { MosaikError, sleep } from '@mosaik/core'
import { type ArgumentsOf, decodeOutcome, encodeCall, type ResultOf, type RuleName } from '../logic/calls.ts'
import { RECEIPT_MS } from '../logic/receipts.ts'
import { PIECE_LENGTH } from '../logic/records.ts'
import { type Batch, mayPass, type QueueReply, RETRY_MS } from '../wire.ts'

const MAX_BATCH_CALLS = 256
/** Maximum number of calls that wait. Further ones are refused. */
const MAX_CALLS = 1_000_000

export interface BatchesInit {
  readonly session: string
  readonly timeout: number
  /** Aborts when the database has ended. */
  readonly ended: AbortSignal
  send(batch: Omit<Batch, 'maxBytes' | 'holdsJob' | 'hasUntracedWorker'>, timeout: number): Promise<QueueReply>
}

interface CallTraits {
  /** While this returns true, the call has no timeout. */
  readonly isPatient?: (() => boolean) | undefined
  readonly isOfHandler?: boolean
}

interface Call extends CallTraits, PromiseWithResolvers<unknown> {
  readonly rule: RuleName
  readonly text: string
  /** The monotonic time of the call. */
  readonly at: number
}

export class Batches {
  /** Whether the last batch has added a job. */
  hasJustAdded = false
  readonly #db: Database
  readonly #init: BatchesInit
  readonly #calls = new Set<Call>()
  #inFlight: ReadonlySet<Call> | undefined
  #isBusy = false
  #number = 0
  #isRepeat = false
  /** The size of the next batch. It follows what a transaction takes, since the other calls must be sent again. */
  #size = MAX_BATCH_CALLS
  /** The monotonic time of the last reply. A call that waits behind others does not time out while they progress. */
  #repliedAt = -Infinity
  #cancelTimer: (() => void) | undefined

  constructor(db: Database, init: BatchesInit) {
    this.#db = db
    this.#init = init
    init.ended.addEventListener('abort', () => this.#calls.forEach((call) => this.#end(call).reject(init.ended.reason)))
  }

  get hasReplied(): boolean {
    return this.#repliedAt > -Infinity
  }

  get isIdle(): boolean {
    return this.#calls.size === 0
  }

  /** Resolves with the result of a rule, once its writes have committed or its reads are confirmed. */
  run<N extends RuleName>(rule: N, queue: string, args: ArgumentsOf<N>, traits?: CallTraits): Promise<ResultOf<N>> {
    if (this.#init.ended.aborted) return Promise.reject(this.#init.ended.reason as Error)
    if (this.#calls.size >= MAX_CALLS)
      return Promise.reject(new MosaikError('ERR_BUSY', `${MAX_CALLS} calls of BullMQ are pending; await some of them before making more`))
    const { clock } = this.#db.endpoint
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    this.#calls.add({ promise, resolve, reject, rule, text: encodeCall(rule, queue, args), at: clock.monotonic(), ...traits })
    this.#cancelTimer ??= clock.after(this.#init.timeout, () => this.expire())
    this.#schedule()
    return promise as Promise<ResultOf<N>>
  }

  /** Rejects the calls whose time is over. */
  expire(): void {
    const [{ endpoint, group, name }, { timeout }] = [this.#db, this.#init]
    const now = endpoint.clock.monotonic()
    const missing = group.status().missing ?? 'the node that runs the rules is busy'
    const why = `the database ${name} has completed no call of BullMQ for ${timeout} ms: ${missing}`
    let next = Infinity
    for (const call of this.#calls) {
      const left = Math.max(call.at, this.#repliedAt) + timeout - now
      if (left > 0 || call.isPatient?.() === true) next = Math.min(next, left > 0 ? left : timeout)
      else if (this.#inFlight?.has(call) === true) this.#end(call).reject(unknownOutcome(why))
      else this.#end(call).reject(new MosaikError('ERR_OFFLINE', `the call has written nothing; ${why}`))
    }
    this.#cancelTimer?.()
    // The floor keeps many calls that end one after another from being scanned for each.
    this.#cancelTimer = next === Infinity ? undefined : endpoint.clock.after(Math.ceil(Math.max(next, timeout / 50)), () => this.expire())
  }

  #schedule(): void {
    if (this.#isBusy) return
    this.#isBusy = this.#calls.size > 0
    if (this.#isBusy) return this.#db.endpoint.clock.turn(() => void this.#sendNext())
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
  }

  async #sendNext(): Promise<void> {
    const { group } = this.#db
    try {
      if (!group.isOnline) await group.when.online()
      let length = 0
      const calls = [...this.#calls.values().take(this.#size)].filter(({ text }, i) => (length += text.length) <= PIECE_LENGTH || i === 0)
      this.#inFlight = new Set(calls)
      if (calls.length > 0) this.#settle(calls, await this.#deliver(calls))
    } catch (error) {
      for (const call of this.#inFlight ?? this.#calls) this.#end(call).reject(error)
    }
    this.#inFlight = undefined
    this.#isBusy = false
    this.#schedule()
  }

  /** Sends a batch under one number until it has outcomes, none of its callers waits, or its receipt may have expired. */
  async #deliver(sent: readonly Call[]): Promise<QueueReply> {
    const [{ clock }, { session }] = [this.#db.endpoint, this.#init]
    const [number, calls, endsAt] = [++this.#number, sent.map(({ text }) => text), clock.now() + RECEIPT_MS / 2]
    const handlerCalls = sent.flatMap(({ isOfHandler }, i) => (isOfHandler === true ? i : []))
    for (let now = clock.now(); now < endsAt && sent.some((call) => this.#calls.has(call)); now = clock.now()) {
      const batch = { type: 'batch', session, number, isRepeat: this.#isRepeat, sentAt: now, calls, handlerCalls } as const
      this.#isRepeat = true
      try {
        const outcomes = await this.#init.send(batch, endsAt - now)
        this.#repliedAt = clock.monotonic()
        if (outcomes.length > 0) return outcomes
      } catch (error) {
        if (!mayPass(error)) throw error
        await sleep(clock, RETRY_MS)
      }
    }
    throw unknownOutcome(`it has had no reply for ${RECEIPT_MS / 2} ms`)
  }

  #settle(calls: readonly Call[], outcomes: QueueReply): void {
    this.#isRepeat = false
    this.#size = Math.min(MAX_BATCH_CALLS, 2 * (outcomes.length < calls.length ? outcomes.length : this.#size))
    this.hasJustAdded = calls.some(({ rule }) => rule === 'addJobs' || rule === 'addFlow' || rule === 'upsertScheduler')
    for (const [i, outcome] of outcomes.entries()) {
      const call = this.#end(calls[i] as Call)
      try {
        call.resolve(decodeOutcome(outcome))
      } catch (error) {
        call.reject(error)
      }
    }
  }

  #end(call: Call): Call {
    this.#calls.delete(call)
    return call
  }
}

function unknownOutcome(why: string): Error {
  return new MosaikError('ERR_UNKNOWN', `the call may or may not take effect; ${why}`)
}
