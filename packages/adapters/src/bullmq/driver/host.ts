import { type Database, defineMap, type MapWriter } from '@mosaik/collections'
import type { Clock } from '@mosaik/core'
import type { QueueState } from '../logic/queue-state.ts'
import { Batches } from './batches.ts'
import type { WorkerOffer } from './offer.ts'
import { QueueMap } from './queue-map.ts'

export interface QueueHostOptions {
  readonly name: string
  readonly timeout: number
  readonly maxBytes: number
}

/** What the backends of one `bullmqBackend` share. */
export class QueueHost {
  readonly batches: Batches
  readonly clock: Clock
  /** The open workers, by the name under which each holds its locks. */
  readonly workers: Map<string, WorkerOffer> = new Map()
  /** Whether the database has begun to close, so that workers get no further job. */
  isClosing = false
  readonly #db: Database
  readonly #timeout: number
  readonly #queues: QueueMap
  readonly #listings: MapWriter<string, string>
  readonly #waits = new Set<() => void>()

  constructor(db: Database, { name, timeout, maxBytes }: QueueHostOptions) {
    this.#db = db
    this.#timeout = timeout
    this.clock = db.endpoint.clock
    this.#queues = new QueueMap(db, name, maxBytes)
    this.#listings = db.writer(defineMap<string, string>(`${name}.workers`))
    this.batches = new Batches(db, this.#queues, timeout)
    this.#queues.map.listen(() => this.review())
    db.beforeClose(() => this.#drain())
  }

  newId(): string {
    return this.#queues.newId()
  }

  /** Returns a queue as this node has it now, or undefined while that says nothing. */
  peek(name: string): QueueState | undefined {
    return this.#queues.map.isOnline ? this.#queues.peek(name) : undefined
  }

  /**
   * Resolves at the wall-clock time that `dueAt` returns, which is asked again after each change. It resolves sooner after `ms`,
   * or if `signal` aborts. It rejects if `dueAt` throws.
   */
  async wait(dueAt: () => number, ms: number = Infinity, signal?: AbortSignal): Promise<void> {
    const { clock } = this
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const endsAt = clock.now() + ms
    let timer = { at: Infinity, cancel: (): void => {} }
    const look = (): void => {
      try {
        const due = dueAt()
        if (due <= clock.now()) return resolve(undefined)
        const at = Math.min(due, endsAt)
        if (at === timer.at) return
        timer.cancel()
        timer = {
          at,
          cancel: at === Infinity ? () => {} : clock.after(Math.ceil(Math.min(ms, at - clock.now())), () => resolve(undefined)),
        }
      } catch (error) {
        reject(error)
      }
    }
    this.#waits.add(look)
    signal?.addEventListener('abort', resolve)
    if (signal?.aborted === true) resolve(undefined)
    else look()
    try {
      await promise
    } finally {
      this.#waits.delete(look)
      signal?.removeEventListener('abort', resolve)
      timer.cancel()
    }
  }

  /** Has each wait ask again when it is due. */
  review(): void {
    for (const look of this.#waits) look()
  }

  turn(): Promise<void> {
    return new Promise((resolve) => this.clock.turn(resolve))
  }

  /** Lists a worker or a QueueEvents until the result is called, or this node is lost. The list is only for display, so nothing rejects. */
  async announce(name: string, signal: AbortSignal): Promise<() => Promise<unknown>> {
    const key = this.newId()
    const listings = this.#listings
    try {
      await listings.when.online({ signal })
      await listings.insert(key, name.toWellFormed(), { lease: true, timeout: this.#timeout })
    } catch (error) {
      if (!signal.aborted && !this.isClosing) this.#db.endpoint.logger.warn("BullMQ's getWorkers() will not list %s: %o", name, error)
    }
    return async () => {
      const removal = listings.remove(key, { timeout: this.#timeout }).catch(() => {})
      if (listings.isOnline) await removal
    }
  }

  async listings(): Promise<string[]> {
    await this.#listings.when.current({ timeout: this.#timeout })
    return [...this.#listings.values()]
  }

  /** Resolves when the jobs of this node's workers have ended, and what their listeners have called is done. */
  async #drain(): Promise<void> {
    const { map } = this.#queues
    this.isClosing = true
    await Promise.all(this.workers.values().map((offer) => offer.withdraw()))
    await this.#flush()
    // A node that was never online has no job, and must not read its copy. One that stays offline can report none.
    for (let wasOnline = true; this.batches.hasCommitted && this.#heldUntil() > this.clock.now() && (wasOnline || map.isOnline);) {
      wasOnline = map.isOnline
      await this.wait(() => this.#heldUntil(), this.#timeout)
    }
    await this.#flush()
  }

  /** Returns the time at which the last lock of this node's workers expires. */
  #heldUntil(): number {
    let until = -Infinity
    for (const name of new Set(this.workers.values().map(({ queue }) => queue)))
      for (const { lock } of this.#queues.peek(name).jobs('active'))
        if (lock && this.workers.has(lock.holder)) until = Math.max(until, lock.until)
    return until
  }

  async #flush(): Promise<void> {
    await this.turn()
    if (this.#queues.map.isOnline && !this.batches.isIdle) await this.batches.run('', () => {}).catch(() => {})
  }
}
