import type { EventEmitter } from 'node:events'
import { type Database, defineMap, type MapWriter, type Network } from '@mosaik/node'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { onTestFinished } from 'vitest'
import { bullmqBackend, type BullmqOptions } from '../../src/bullmq.ts'

/** BullMQ on one node. Its objects close when the test ends, which stops their real timers. */
export function programOn(node: Network, options?: BullmqOptions) {
  const db: Database = node.database('app')
  const backend = bullmqBackend(db, options)
  const connection = {}
  let map: MapWriter<string, string> | undefined
  const closed = <T extends { close(force?: boolean): Promise<void> }>(each: T): T => (onTestFinished(() => void each.close(true)), each)
  return {
    db,
    get map() {
      return (map ??= db.writer(defineMap<string, string>(options?.name ?? 'bullmq')))
    },
    queue: (name = 'mail') => closed(new Queue(name, { connection }, backend)),
    events: (name = 'mail') => closed(new QueueEvents(name, { connection }, backend)),
    flows: () => closed(new FlowProducer({ connection }, backend)),
    worker: (handler: ConstructorParameters<typeof Worker>[1], settings = {}, name = 'mail') =>
      closed(new Worker(name, handler, { connection, ...settings }, backend)),
  }
}

export const jobsOf = (count: number, data: unknown = {}, opts = {}) => Array.from({ length: count }, () => ({ name: 'job', data, opts }))

/** Resolves when a worker or a QueueEvents has emitted an event `count` times, with the first argument of each. */
export function emitted(emitter: EventEmitter, event: string, count: number = 1): Promise<unknown[]> {
  const all: unknown[] = []
  return new Promise((resolve) => {
    const listener = (value: unknown) => all.push(value) === count && (emitter.off(event, listener), resolve(all))
    emitter.on(event, listener)
  })
}
