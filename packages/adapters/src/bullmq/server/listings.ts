// Keeps the list behind BullMQ's `getWorkers()`. All its entries share this node's lease, so an idle worker writes nothing to the log.
import { once } from 'node:events'
import { type Database, defineMap, type MapWriter } from '@mosaik/collections'
import type { QueueReply } from '../wire.ts'

export class Listings {
  readonly map: MapWriter<string, string>
  readonly #db: Database
  readonly #newId: () => string
  #writes: Promise<unknown> = Promise.resolve()

  constructor(db: Database, name: string, newId: () => string) {
    this.map = db.writer(defineMap<string, string>(name))
    this.#db = db
    this.#newId = newId
  }

  /** Lists a connection until `signal` aborts. Its key is new, because another node may yet remove its former entry. */
  async hold(id: string, name: string, signal: AbortSignal): Promise<QueueReply> {
    const key = `${id}/${this.#newId()}`
    const inserted = this.#db.transaction((tx) => (tx.drains(), tx.in(this.map).insert(key, name, { lease: true })))
    const remove = (): void => this.#track(inserted.catch(() => {}).then(() => this.map.remove(key, { timeout: '1h' })))
    signal.addEventListener('abort', remove)
    this.#track(inserted)
    await Promise.all([inserted, once(signal, 'abort')]).catch((error: unknown) => (remove(), Promise.reject(error)))
    return []
  }

  async settled(): Promise<QueueReply> {
    await this.#writes
    return []
  }

  async names(signal: AbortSignal): Promise<QueueReply> {
    await this.#writes
    await this.map.when.current({ signal })
    return [...new Map(Array.from(this.map, ([key, name]) => [key.split('/')[0], name])).values()]
  }

  #track(write: Promise<unknown>): void {
    this.#writes = Promise.allSettled([this.#writes, write]).then(() => {})
  }
}
