import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import { describe, expect, test } from 'vitest'
import { defineStream } from '../src/index.ts'
import { collect, isPending, range, scenario, take } from './support/world.ts'

const Numbers = defineStream('numbers')
const Blobs = defineStream('blobs')

async function sendAll(producer, items) {
  for (const item of items) await producer.send(item)
}

/** Returns the virtual time that `work` takes, in seconds. */
async function timed(world, work) {
  const start = world.sim.now
  await work
  return (world.sim.now - start) / 1_000
}

async function loggingNode(world) {
  const warnings = []
  const logger = { ...silentLogger, warn: (...words) => void warnings.push(format(...words)), forComponent: undefined }
  return { ...(await world.node({ logger })), warnings }
}

describe('by default', () => {
  test('a consumer that reads an item every 50 s gets every awaited send, beside a fast one', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 2 })
      const fast = collect(b.streams.consume(Numbers))
      const slow = c.streams.consume(Numbers, { bufferSize: 2 })
      await producer.when.subscribed({ minimumOf: 2 })
      const sent = sendAll(producer, range(0, 12))
      for (const n of range(0, 12)) {
        await sleep(world.sim.clock, 50_000)
        expect(await slow.receive()).toBe(n)
      }
      await sent
      expect([fast.got, producer.stats.dropped]).toEqual([range(0, 12), 0])
    }))

  test('a consumer that does not read is named after 10 s, and holds up the others once, for a minute', () =>
    scenario(async ({ world, b, c }) => {
      const a = await loggingNode(world)
      const producer = a.streams.produce(Numbers, { bufferSize: 4 })
      const fast = collect(b.streams.consume(Numbers))
      const idle = c.streams.consume(Numbers, { bufferSize: 4 })
      await producer.when.subscribed({ minimumOf: 2 })
      const first = timed(world, sendAll(producer, range(0, 20)))
      await world.pass('9s')
      expect(a.warnings).toEqual([])
      await world.pass('3s')
      expect(a.warnings).toEqual([expect.stringContaining(`waited 10 s for the consumer on ${c.endpoint.id}`)])
      expect(await first).toBeGreaterThan(60)
      expect(await first).toBeLessThan(64)

      await producer.when.subscribed({ minimumOf: 2 })
      expect(await timed(world, sendAll(producer, range(20, 40)))).toBeLessThan(1.1)
      expect(a.warnings).toHaveLength(1)

      await take(idle, 4)
      await producer.when.subscribed({ minimumOf: 2 })
      const resumed = sendAll(producer, range(40, 80))
      await world.pass('5s')
      expect(await take(idle, 40)).toEqual(range(40, 80))
      await resumed
      expect(fast.got).toEqual(range(0, 80))
    }))

  test.for([1, 2])('%d consumers that all pause lose nothing, however long that lasts', (count) =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 4 })
      const consumers = [b, c].slice(0, count).map(({ streams }, i) => streams.consume(Numbers, { bufferSize: 4 + i }))
      await producer.when.subscribed({ minimumOf: count })
      const sent = sendAll(producer, range(0, 50))
      await world.pass('10m')
      const reads = []
      for (const consumer of consumers) {
        reads.push(take(consumer, 50))
        await world.pass('30s')
      }
      expect(await Promise.all(reads)).toEqual(consumers.map(() => range(0, 50)))
      await sent
    }),
  )

  test.for(['a slow link', 'small items before a large one'])('a consumer with %s stays, although no item moves for minutes', (cause) =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Blobs, { bufferSize: 1 })
      collect(b.streams.consume(Blobs))
      const slow = c.streams.consume(Blobs)
      await producer.when.subscribed({ minimumOf: 2 })
      const isLink = cause === 'a slow link'
      if (isLink) world.sim.shapePath(a.endpoint, c.endpoint, { bandwidth: 20_000 })
      const sizes = isLink ? [3, 3, 3, 3] : [...Array(15).fill(2), 15, 1, 1]
      const sent = sendAll(
        producer,
        sizes.map((size) => new Uint8Array(size * 2 ** 20)),
      )
      for (const size of sizes) {
        await sleep(world.sim.clock, 20_000)
        expect((await slow.receive()).length).toBe(size * 2 ** 20)
      }
      await sent
    }),
  )

  test('a paused consumer is not cut off for the sake of one that has stopped reading', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 1 })
      const paused = b.streams.consume(Numbers, { bufferSize: 1, where: { to: 'b' } })
      c.streams.consume(Numbers, { bufferSize: 1, where: { to: 'c' } })
      await producer.when.subscribed({ minimumOf: 2 })
      await sendAll(producer, Array(3).fill({ to: 'c' }))
      await producer.when.subscribed({ minimumOf: 2 })
      const sent = sendAll(producer, Array(5).fill({ to: 'b' }))
      await world.pass('5m')
      expect(await take(paused, 5)).toHaveLength(5)
      await sent
    }))

  test('a consumer that does not read does not block items that only another one wants', () =>
    scenario(async ({ a, b, c }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 1 })
      b.streams.consume(Numbers, { bufferSize: 1, where: { to: 'b' } })
      const other = c.streams.consume(Numbers, { where: { to: 'c' } })
      await producer.when.subscribed({ minimumOf: 2 })
      await sendAll(producer, [{ to: 'b' }, { to: 'b' }, { to: 'b' }, { to: 'c' }])
      expect(await other.receive()).toEqual({ to: 'c' })
    }))

  test.for([
    [undefined, false],
    ['wait', true],
  ])('with lagging: %s, whether an idle consumer holds up one on its node for good is %s', ([lagging, isHeld]) =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 4, lagging })
      const fast = collect(b.streams.consume(Numbers))
      const idle = b.streams.consume(Numbers, { bufferSize: 4 })
      await producer.when.online()
      const sent = sendAll(producer, range(0, 5_000)).catch(() => {})
      await world.pass('59s')
      expect([fast.got.length, idle.stats.dropped]).toEqual([4, 0])
      await world.pass('5s')
      expect(await isPending(sent)).toBe(isHeld)
      if (isHeld) return
      expect([fast.got, idle.stats.dropped]).toEqual([range(0, 5_000), 4_996])
      await take(idle, 4)
      const later = sendAll(producer, range(0, 5_000))
      await world.pass('5s')
      expect(await take(idle, 5_000)).toEqual(range(0, 5_000))
      await later
    }),
  )

  test('trySend cuts a full consumer off only while a connected one has room', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 1 })
      const full = b.streams.consume(Numbers, { bufferSize: 1 })
      c.streams.consume(Numbers)
      await producer.when.subscribed({ minimumOf: 2 })
      await world.pass('1s')
      const [{ closed }] = full.producers
      const heal = world.sim.partition([c.endpoint], [a.endpoint])
      await producer.when.unmet({ minimumOf: 2 })
      expect([1, 2, 3].map((n) => producer.trySend(n).reason)).toEqual([undefined, undefined, 'full'])
      heal()
      await producer.when.subscribed({ minimumOf: 2 })
      expect(producer.trySend(4).ok).toBe(true)
      expect(await closed).toMatchObject({ name: 'TooSlow' })
    }))

  test('a subscription resumes after a lost connection', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { onlineWhen: { minimumOf: 0 } })
      const consumer = b.streams.consume(Numbers)
      await producer.when.subscribed()
      await world.pass('1s')
      const heal = world.sim.partition([a.endpoint], [b.endpoint])
      const sent = sendAll(producer, range(0, 5_000))
      await world.pass('20s')
      heal()
      expect(await take(consumer, 5_000)).toEqual(range(0, 5_000))
      await sent
    }))

  test('a crashed consumer pauses the others for at most 4 s, also beyond its backlog', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Blobs, { bufferSize: 2 })
      const { got } = collect(b.streams.consume(Blobs))
      c.streams.consume(Blobs)
      await producer.when.subscribed({ minimumOf: 2 })
      await world.pass('1s')
      world.sim.crash(c.endpoint)
      for (let i = 0; i < 40; i++) expect(await timed(world, producer.send(new Uint8Array(2 ** 20)))).toBeLessThan(4)
      await world.pass('1s')
      expect([got.length, producer.consumers.length]).toEqual([40, 1])
    }))

  test('flush reports a crashed consumer once, and then serves the others without it', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers)
      const { got } = collect(b.streams.consume(Numbers))
      c.streams.consume(Numbers)
      await producer.when.subscribed({ minimumOf: 2 })
      await world.pass('1s')
      world.sim.crash(c.endpoint)
      const errors = []
      for (const n of range(0, 50)) {
        await producer.send(n)
        expect(
          await timed(
            world,
            producer.flush().catch((error) => errors.push(error.message)),
          ),
        ).toBeLessThan(n === 0 ? 4.5 : 0.1)
        await world.pass('1s')
      }
      expect([got, errors]).toEqual([range(0, 50), [expect.stringContaining(c.endpoint.id)]])
    }))

  test.for([1, 2])('flush waits for one of %d consumers while that can resume soon enough', (count) =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers)
      const [consumer] = [b, c].slice(0, count).map(({ streams }) => streams.consume(Numbers))
      await producer.when.subscribed({ minimumOf: count })
      await world.pass('1s')
      if (count === 1) world.sim.clock.after(20_000, world.sim.partition([a.endpoint], [b.endpoint]))
      await producer.send(1)
      world.sim.breakConnection(a.endpoint, b.endpoint)
      await producer.flush()
      expect(consumer.tryReceive()).toEqual({ ok: true, datum: 1 })
    }),
  )

  test('undelivered gets the items of a crashed consumer', () =>
    scenario(async ({ world, a, b }) => {
      const missed = []
      const producer = a.streams.produce(Numbers, { onlineWhen: { minimumOf: 0 }, undelivered: (n) => missed.push(n) })
      await b.streams.consume(Numbers).when.subscribed()
      await producer.send(0)
      await world.pass('1s')
      world.sim.crash(b.endpoint)
      await world.pass('6s')
      await sendAll(producer, [1, 2])
      expect(missed).toEqual([1, 2])
    }))

  test('a disconnected consumer gives its place to a new one', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { maxConsumers: 1 })
      await b.streams.consume(Numbers).when.subscribed()
      await world.pass('1s')
      world.sim.partition([a.endpoint], [b.endpoint])
      await producer.when.offline()
      expect(await timed(world, c.streams.consume(Numbers).when.subscribed())).toBeLessThan(1)
      expect(producer.consumers.map(({ peerId }) => peerId)).toEqual([c.endpoint.id])
    }))

  test.for(['before', 'during'])('a consumer that is disconnected %s close delays it by 2 s', (when) =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers)
      await b.streams.consume(Numbers).when.subscribed()
      await world.pass('1s')
      world.sim.partition([a.endpoint], [b.endpoint])
      await producer.send(1)
      const [channel] = producer.consumers
      const closed = when === 'during' ? producer.close() : undefined
      while (channel.state === 'connected') await world.pass('10ms')
      expect(await timed(world, closed ?? producer.close())).toBeCloseTo(2, 1)
      expect(producer.stats.dropped).toBe(1)
    }),
  )

  test('close waits for a consumer that keeps reading', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers, { bufferSize: 1 })
      await sendAll(producer, range(0, 10))
      const closed = producer.close()
      for (const n of range(0, 10)) {
        await world.pass('10s')
        expect(await consumer.receive()).toBe(n)
      }
      await closed
    }))
})
