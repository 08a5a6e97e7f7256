/** Uses the features that the dashboard shows and the service lacks: a stream, a topic, and calls that fail. A worker imports it. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Database, defineMap, defineStream, defineTopic, type Network } from 'mosaik'

export async function keepActive(network: Network, db: Database): Promise<never> {
  const Ticks = defineStream<number>('ticks')
  const ticks = network.streams.produce(Ticks)
  const consumer = network.streams.consume(Ticks, { includeLocal: true })
  const events = db.writer(defineTopic<number>('events'))
  events.consume('billing', () => {})
  const notes = db.writer(defineMap<string, number>('notes'), { copy: false })
  for (let n = 0; ; n++) {
    await ticks.send(n)
    await consumer.receive()
    await events.append(n)
    await notes.fetch('n')
    const givingUp = new AbortController()
    const calls = [notes.set('n', n, { signal: givingUp.signal }), notes.fetch('n', { signal: givingUp.signal })]
    givingUp.abort()
    await Promise.allSettled(calls)
    await delay(100)
  }
}
