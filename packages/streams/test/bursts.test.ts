import { describe, expect, test } from 'vitest'
import { defineStream } from '../src/index.ts'
import type { Producer } from '../src/index.ts'
import { collect, range, scenario } from './support/world.ts'

const Numbers = defineStream<number>('numbers')
const BURST = range(0, 5_000)

async function sendAll(producer: Producer<number>, items: readonly number[] = BURST): Promise<void> {
  for (const item of items) await producer.send(item)
}

describe('a burst of awaited sends', () => {
  test.for(['disconnect', 'drop'] as const)('under %s reaches a remote consumer beside a local one', (lagging) =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { lagging })
      const received = [a, b].map(({ streams }) => collect(streams.consume(Numbers, { includeLocal: true })).got)
      await producer.when.subscribed({ minimumOf: 2 })
      await sendAll(producer)
      await world.pass('1s')
      expect(received.map(({ length }) => length)).toEqual([BURST.length, BURST.length])
    }),
  )

  test('reaches a distant consumer beside a near one', () =>
    scenario(async ({ world, a, b, c }) => {
      world.sim.shapePath(a.endpoint, c.endpoint, { latency: 150 })
      const producer = a.streams.produce(Numbers)
      const received = [b, c].map(({ streams }) => collect(streams.consume(Numbers)).got)
      await producer.when.subscribed({ minimumOf: 2 })
      await sendAll(producer, range(0, 8_000))
      await world.pass('2s')
      expect(received.map(({ length }) => length)).toEqual([8_000, 8_000])
    }))

  test('waits half a second for a consumer that does not read, and not again when it returns', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { lagging: 'disconnect' })
      collect(a.streams.consume(Numbers, { includeLocal: true }))
      b.streams.consume(Numbers)
      const durations: number[] = []
      for (let round = 0; round < 2; round++) {
        await producer.when.subscribed({ minimumOf: 2 })
        const start = world.sim.now
        await sendAll(producer)
        durations.push(Math.round((world.sim.now - start) / 100) * 100)
        expect(producer.consumers).toHaveLength(1)
      }
      expect(durations).toEqual([500, 0])
    }))

  test('does not go at the pace of a consumer that reads slowly', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { lagging: 'disconnect' })
      collect(a.streams.consume(Numbers, { includeLocal: true }))
      const slow = b.streams.consume(Numbers, { bufferSize: 8 })
      await producer.when.subscribed({ minimumOf: 2 })
      void (async () => {
        for await (const _ of slow) await new Promise<void>((resolve) => b.endpoint.clock.after(10, resolve))
      })()
      const start = world.sim.now
      await sendAll(producer)
      expect(world.sim.now - start).toBeLessThan(600)
    }))
})

describe('more streams than a node admits at a time', () => {
  const definitions = range(0, 150).map((n) => defineStream<number>(`stream ${n}`))

  test('are subscribed to without a refusal, also within one node', { tags: ['slow'] }, () =>
    scenario(async ({ world, a, b }) => {
      const producers = definitions.map((definition) => a.streams.produce(definition))
      await world.pass('1s')
      for (const { streams } of [a, b]) for (const definition of definitions) streams.consume(definition, { includeLocal: true })
      await Promise.all(producers.map(({ when }) => when.subscribed({ minimumOf: 2 })))
      expect(a.endpoint.metrics.text()).not.toMatch(/^mosaik_streams_connections_rejected\S* [1-9]/m)
    }),
  )

  test('return together after an outage', { tags: ['slow'] }, () =>
    scenario(async ({ world, a, b }) => {
      const producers = definitions.map((definition) => a.streams.produce(definition))
      for (const definition of definitions) b.streams.consume(definition)
      await Promise.all(producers.map(({ when }) => when.online()))
      const heal = world.sim.partition([a.endpoint])
      await world.pass('2m')
      expect(producers.some(({ isOnline }) => isOnline)).toBe(false)
      heal()
      await b.endpoint.connect(a.endpoint.id)
      await world.pass('2s')
      expect(producers.filter(({ isOnline }) => !isOnline)).toHaveLength(0)
    }),
  )
})

test('a refusal after an outage is not waited out with the delays of the outage', () =>
  scenario(async ({ world, a, b, c }) => {
    a.streams.produce(Numbers, { maxConsumers: 1 })
    const consumer = b.streams.consume(Numbers, { backoff: { jitter: 0 } })
    await consumer.when.subscribed()
    const heal = world.sim.partition([b.endpoint])
    const other = c.streams.consume(Numbers)
    await world.pass('3m')
    heal()
    await b.endpoint.connect(a.endpoint.id)
    await world.pass('200ms')
    expect(consumer.producers[0]?.state).toBe('connecting')
    await other.close()
    await world.pass('2s')
    expect(consumer.producers[0]?.state).toBe('connected')
  }))
