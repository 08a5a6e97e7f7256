import { defineMap, defineTopic, type MapWriter, MosaikError, type TopicWriter } from '@mosaik/node'
import type { RestoreRun } from './run.ts'
import type { ServiceNode } from './service.ts'

const Orders = defineMap<number, number>('orders')
const Totals = defineMap<string, number>('totals')
const Events = defineTopic<number>('events')
/** Longer than the short outages, so that a consumer can keep its lease through one. */
const LEASE_MS = 30_000
const STEP_MS = 30

/** One call of the client. Each step sets a key of the Map, raises the counter, and appends to the topic. */
export interface ClientWrite {
  readonly kind: 'set' | 'increment' | 'append'
  readonly id: number
  /** When the call was made, and when it was acknowledged, in virtual ms. */
  readonly calledAt: number
  acknowledgedAt: number | undefined
}

/** What a node shows of the collections. */
export interface Contents {
  readonly orders: readonly number[]
  readonly balance: number
  readonly events: readonly number[]
}

/** Returns a node's contents after a strong read. */
export async function contentsOf({ db }: ServiceNode): Promise<Contents> {
  const [orders, totals, events] = [db.reader(Orders), db.reader(Totals), db.reader(Events)]
  for (const { when } of [orders, totals, events]) await when.current()
  return { orders: [...orders.keys()], balance: totals.get('balance') ?? 0, events: [...events.snapshot()] }
}

/** The program of a client that holds copies, and outlives all replicas. */
export class ClientProgram {
  readonly writes: ClientWrite[] = []
  /** The values that the present `read` loop has yielded. Each loop begins at the first entry. */
  read: number[] = []
  readonly consumed: Set<number> = new Set()
  readonly #run: RestoreRun
  readonly #orders: MapWriter<number, number>
  readonly #totals: MapWriter<string, number>
  readonly #events: TopicWriter<number>
  #steps = 0

  constructor(run: RestoreRun, { db }: ServiceNode) {
    this.#run = run
    this.#orders = db.writer(Orders)
    this.#totals = db.writer(Totals)
    this.#events = db.writer(Events, { leaseTimeout: LEASE_MS })
    this.#events.consume('billing', ({ value }) => void this.consumed.add(value))
    this.#readForever().catch(run.surprise)
  }

  async work(steps: number): Promise<void> {
    for (let left = steps; left > 0; left--) {
      await this.step()
      await this.#run.pass(this.#run.draw.around(STEP_MS))
    }
  }

  async step(): Promise<void> {
    const id = ++this.#steps
    const limits = { timeout: '2m' } as const
    await Promise.all([
      this.#record('set', id, this.#orders.set(id, id, limits)),
      this.#record('increment', id, this.#totals.increment('balance', 1, limits)),
      this.#record('append', id, this.#events.append(id, limits)),
    ])
  }

  /** Has a replica write to the Map and the topic instead of the client. */
  async workAt({ db }: ServiceNode, steps: number): Promise<void> {
    const [orders, events] = [db.writer(Orders), db.writer(Events)]
    for (let left = steps; left > 0; left--) {
      const id = ++this.#steps
      await this.#record('set', id, orders.set(id, id))
      await this.#record('append', id, events.append(id))
    }
  }

  async #record(kind: ClientWrite['kind'], id: number, call: Promise<unknown>): Promise<void> {
    const write: ClientWrite = { kind, id, calledAt: this.#run.now, acknowledgedAt: undefined }
    this.writes.push(write)
    try {
      await call
      write.acknowledgedAt = this.#run.now
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_UNKNOWN') && !MosaikError.is(error, 'ERR_OFFLINE')) throw error
      this.#run.log(`${kind} ${id}: ${error.message}`)
    }
  }

  async #readForever(): Promise<void> {
    for (;;) {
      this.read = []
      try {
        for await (const { value } of this.#events.read()) this.read.push(value)
        return
      } catch (error) {
        if (!MosaikError.is(error, 'ERR_SUPERSEDED')) throw error
        this.#run.log(`the read loop rejects: ${error.message}`)
        this.#run.count('read loops that reject')
      }
    }
  }
}
