// What the backends of one `bullmqBackend` share: their way to the rules, and the wait for their jobs when the database closes.
import type { Database } from '@mosaik/collections'
import { type Clock, sleep } from '@mosaik/core'
import { idSource } from '../ids.ts'
import { queueProcedure } from '../server/procedure.ts'
import { isOutage, mayPass, type QueueReply, type QueueRequest, RETRY_MS } from '../wire.ts'
import { Batches } from './batches.ts'
import { HeldJobs } from './held-jobs.ts'

export interface QueueHostOptions {
  readonly name: string
  readonly timeout: number
  readonly maxBytes: number
}

export class QueueHost {
  readonly batches: Batches
  readonly clock: Clock
  readonly held: HeldJobs
  readonly newId: () => string
  /** Whether the database has begun to close, so that workers get no further job. */
  isClosing = false
  readonly db: Database
  readonly #options: QueueHostOptions
  readonly #call: ReturnType<typeof queueProcedure>
  readonly #ending = new AbortController()

  constructor(db: Database, options: QueueHostOptions) {
    const [{ name, timeout }, maxBytes] = [options, options.maxBytes === Infinity ? null : options.maxBytes]
    this.db = db
    this.#options = options
    this.#call = queueProcedure(db)
    this.clock = db.endpoint.clock
    this.newId = idSource(db.endpoint.prng)
    this.held = new HeldJobs(this.clock)
    this.batches = new Batches(db, {
      session: this.newId(),
      timeout,
      ended: this.#ending.signal,
      send: (batch, ms) => {
        const { isEmpty, hasUntracedWorker } = this.held
        return this.#call([name, { ...batch, maxBytes, holdsJob: !isEmpty, hasUntracedWorker }], db.procedures.aheadOfCopies(ms))
      },
    })
    db.group.members.until(() => false).catch((error: unknown) => this.#ending.abort(error))
    db.beforeClose(() => this.#drain())
  }

  /** Makes a request that is safe to repeat, and repeats it during an outage. */
  async request(request: QueueRequest, ms: number = this.#options.timeout, signal?: AbortSignal): Promise<QueueReply> {
    const endsAt = this.clock.monotonic() + ms
    for (let timeout = ms; ; await sleep(this.clock, RETRY_MS)) {
      try {
        return await this.#call([this.#options.name, request], { timeout, ...(signal && { signal }) })
      } catch (error) {
        timeout = endsAt - this.clock.monotonic() - RETRY_MS
        if (!mayPass(error) || timeout <= 0 || this.#ending.signal.aborted) throw error
      }
    }
  }

  /** Like `request`, but the reply is empty when `ms` have passed or `signal` has aborted. */
  async wait(request: QueueRequest, ms: number, signal: AbortSignal): Promise<QueueReply> {
    try {
      return await this.request(request, ms, signal)
    } catch (error) {
      if (!signal.aborted && !isOutage(error)) throw error
      if (!mayPass(error) || this.#ending.signal.aborted) await this.rest(ms, signal)
      return []
    }
  }

  /** Waits for `ms`, or until `signal` aborts. */
  rest(ms: number, signal: AbortSignal): Promise<void> {
    return sleep(this.clock, ms, { signal }).catch(() => {})
  }

  turn(): Promise<void> {
    return new Promise((resolve) => this.clock.turn(resolve))
  }

  /** Lists a worker or a QueueEvents until `signal` aborts, or this node is lost. The list is only for display, so nothing rejects. */
  async list(name: string, signal: AbortSignal): Promise<void> {
    await this.db.procedures.arrival(signal, this.#options.timeout)
    this.request({ type: 'list', id: this.newId(), name: name.toWellFormed() }, Infinity, signal).catch((error: unknown) => {
      if (!signal.aborted && !this.isClosing) this.db.endpoint.logger.warn("BullMQ's getWorkers() will not list %s: %o", name, error)
    })
    await this.listSettled(signal)
  }

  async listSettled(signal?: AbortSignal): Promise<void> {
    if (this.db.isOnline) await this.request({ type: 'listed' }, undefined, signal).catch(() => {})
  }

  /** Resolves when the jobs of this node's workers have ended, and what their listeners have called is done. */
  async #drain(): Promise<void> {
    const db = this.db
    this.isClosing = true
    await this.#flush()
    // A node that stays offline can report no job.
    for (let wasOnline = true; !this.held.isEmpty && (wasOnline || db.isOnline);) {
      wasOnline = db.isOnline
      await this.held.emptied(this.#options.timeout)
    }
    await this.#flush()
  }

  async #flush(): Promise<void> {
    await this.turn()
    if (this.db.isOnline && !this.batches.isIdle) await this.batches.run('metaOf', '', []).catch(() => {})
    await this.turn()
  }
}
