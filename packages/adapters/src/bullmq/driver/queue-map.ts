import { type Database, defineMap, type MapWriter, type Transaction } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { QueuesDraft } from '../logic/draft.ts'
import type { QueueState } from '../logic/queue-state.ts'
import { STATES } from '../logic/records.ts'
import { partsOfKey, type Source } from '../logic/store.ts'

/** The Map that holds all queues. */
export class QueueMap {
  readonly map: MapWriter<string, string>
  readonly #db: Database
  readonly #name: string
  readonly #maxBytes: number
  readonly #idPrefix: string
  #lastId = 0
  #hasWarned = false
  /** The monotonic time before which the finished jobs are not counted again. */
  #reviewAt = 0

  constructor(db: Database, name: string, maxBytes: number) {
    this.#db = db
    this.#name = name
    this.#maxBytes = maxBytes
    this.#idPrefix = Buffer.from(db.endpoint.prng.bytes(6)).toString('base64url')
    this.map = db.writer(defineMap<string, string>(name))
  }

  readonly newId = (): string => this.#idPrefix + (++this.#lastId).toString(36)

  /** Returns a draft for the body of a transaction. */
  draft(tx: Transaction, purpose: 'calls' | 'repair'): QueuesDraft {
    const view = tx.in(this.map)
    return new QueuesDraft(this.#source(view), this.#db.endpoint.clock.now(), this.newId, purpose)
  }

  write(tx: Transaction, draft: QueuesDraft): void {
    const view = tx.in(this.map)
    const { writes, ttls } = draft.store
    draft.flush()
    for (const [key, text] of writes) {
      if (text === undefined) view.remove(key)
      else view.insert(key, text, ttls.has(key) ? { ttl: ttls.get(key) as number } : undefined)
    }
  }

  /** Returns a queue as this node has it now. */
  peek(name: string): QueueState {
    return new QueuesDraft(this.#source(this.map), this.#db.endpoint.clock.now(), () => '', 'peek').queue(name)
  }

  /** Returns the error for calls that add data, if the Map has reached `maxBytes`. */
  refusal(): Error | undefined {
    const max = this.#maxBytes
    const isOurs = ({ name, version }: { name: string; version: number | undefined }): boolean =>
      name === this.#name && version === undefined
    const bytes = max === Infinity ? 0 : (this.#db.list().find(isOurs)?.bytes ?? 0)
    if (bytes >= 0.8 * max) this.warnOfFinishedJobs()
    if (bytes < max) return undefined
    const problem = `BullMQ's queues take ${bytes} bytes, and the maxBytes of bullmqBackend is ${max}`
    return new MosaikError('ERR_FULL', `${problem}; let the workers catch up, remove finished jobs, or raise maxBytes`)
  }

  /** Called when room is short. Warns once if most jobs are finished ones, since workers cannot free that room. */
  warnOfFinishedJobs(): void {
    const { clock, logger } = this.#db.endpoint
    if (this.#hasWarned || clock.monotonic() < this.#reviewAt) return
    this.#reviewAt = clock.monotonic() + 5_000
    let [all, finished] = [0, 0]
    for (const q of this.#queues()) {
      all += STATES.reduce((sum, state) => sum + q.count(state), 0)
      finished += q.count('completed') + q.count('failed')
    }
    this.#hasWarned = 2 * finished > all
    if (this.#hasWarned)
      logger.warn(
        "%d of BullMQ's %d jobs have finished, and room is short; set removeOnComplete and removeOnFail, or call queue.clean()",
        finished,
        all,
      )
  }

  /** Yields the first queues, enough for an estimate. */
  *#queues(): Generator<QueueState> {
    for (let [from, left] = ['', 1_000]; left > 0; left--) {
      const [first] = this.map.range({ from, limit: 1 })
      if (first === undefined) return
      yield this.peek(partsOfKey(first[0])[0] as string)
      from = `${first[0].split('/')[0]}0` // the character after the slash
    }
  }

  #source(guarded: { get(key: string): string | undefined }): Source {
    const { map } = this
    return {
      guard: (key) => guarded.get(key),
      get: (key) => map.get(key),
      scan: (prefix, { after, reverse = false }) =>
        map.range({ prefix, reverse, ...(after !== undefined && { from: after, fromExclusive: true }) }),
    }
  }
}
