import { createLink, networkProof, sleep } from '@mosaik/core'
import { describe, expect, test } from 'vitest'
import { defineStream } from '../src/index.ts'
import { encodeSubscribe } from '../src/wire/messages.ts'
import { REPORTS_PROTOCOL } from '../src/wire/protocol.ts'
import { collect, isPending, range, scenario, take } from './support/world.ts'

const Numbers = defineStream('numbers')
const MIB = 2 ** 20

async function sendAll(producer, items) {
  for (const item of items) await producer.send(item)
}

/** Reads `count` items, and pauses before each. */
async function takeSlowly(world, consumer, count, pauseMs) {
  const got = []
  while (got.length < count) {
    await sleep(world.sim.clock, pauseMs)
    got.push(await consumer.receive())
  }
  return got
}

async function secondsOf(world, work) {
  const start = world.sim.now
  await work
  return (world.sim.now - start) / 1_000
}

/** Puts four items of another producer into the queues of the consumers. */
async function fillFrom(node) {
  const producer = node.streams.produce(Numbers)
  await sendAll(producer, range(-4, 0))
  await producer.close()
}

describe('a consumer that is busy with the items of another producer', () => {
  test.for([undefined, 'wait'])('is awaited by a closing producer with lagging: %s, although it pauses for 59 s', (lagging) =>
    scenario(async ({ world, a, b, c }) => {
      const consumer = b.streams.consume(Numbers, { bufferSize: 4 })
      await fillFrom(c)
      const producer = a.streams.produce(Numbers, { lagging })
      await sendAll(producer, range(0, 8))
      const closed = producer.close()
      expect(await takeSlowly(world, consumer, 12, 59_000)).toEqual(range(-4, 8))
      await closed
    }),
  )

  test('is awaited if its last read before a pause follows another one closely', () =>
    scenario(async ({ world, a, b, c }) => {
      const consumer = b.streams.consume(Numbers, { bufferSize: 4 })
      await fillFrom(c)
      const producer = a.streams.produce(Numbers)
      await sendAll(producer, range(0, 8))
      const closed = producer.close()
      for (const pause of ['10s', '1900ms', '59900ms']) await world.pass(pause).then(() => consumer.receive())
      expect(await take(consumer, 9)).toEqual(range(-1, 8))
      await closed
    }))

  test.for(['another node', 'its own node'])('is not given up for a fast consumer on %s', (place) =>
    scenario(async ({ world, a, b, c }) => {
      const slow = b.streams.consume(Numbers, { bufferSize: 4 })
      await fillFrom(c)
      const fast = collect((place === 'its own node' ? b : c).streams.consume(Numbers))
      const producer = a.streams.produce(Numbers, { bufferSize: 2 })
      await world.pass('1s')
      const sent = sendAll(producer, range(0, 12))
      expect(await takeSlowly(world, slow, 16, 30_000)).toEqual(range(-4, 12))
      await sent
      expect(fast.got).toEqual(range(0, 12))
    }),
  )
})

describe('a closing producer', () => {
  test.for([
    [0, 61],
    [40, 21],
    [100, 2],
  ])('gives a consumer that has not read for %d s another %d s', ([before, after]) =>
    scenario(async ({ world, a, b }) => {
      b.streams.consume(Numbers, { bufferSize: 4 })
      const producer = a.streams.produce(Numbers)
      await sendAll(producer, range(0, 10))
      await world.pass(`${before}s`)
      expect(await secondsOf(world, producer.close())).toBeCloseTo(after, 0)
      expect(producer.stats.dropped).toBe(6)
    }),
  )

  test('waits for a consumer that has had nothing to read for minutes, over a link that needs minutes for an item', () =>
    scenario(async ({ world, a, b }) => {
      const { got } = collect(b.streams.consume(Numbers))
      const producer = a.streams.produce(Numbers)
      await world.pass('2m')
      world.sim.shapePath(a.endpoint, b.endpoint, { bandwidth: 5_000 })
      await producer.send(new Uint8Array(MIB))
      expect(await secondsOf(world, producer.close())).toBeGreaterThan(200)
      expect([got.length, producer.stats.dropped]).toEqual([1, 0])
    }))

  test('does not wait forever for a peer that confirms nothing', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers)
      const link = createLink(await b.endpoint.open(a.endpoint.addresses[0], REPORTS_PROTOCOL), { clock: b.endpoint.clock })
      const proof = networkProof(b.endpoint.networkId, b.endpoint.id, a.endpoint.id)
      link.send(encodeSubscribe({ proof, stream: Numbers.id, version: 0, credit: { items: 9, bytes: 99 }, criteria: new Uint8Array(0) }))
      link.onMessage(() => {})
      await producer.send(1)
      expect(await secondsOf(world, producer.close())).toBeCloseTo(61, 0)
    }))

  test('serves a reader that shares its subscription with a stuck consumer', () =>
    scenario(async ({ world, a, b, c }) => {
      const reader = b.streams.consume(Numbers, { bufferSize: 4 })
      b.streams.consume(Numbers, { bufferSize: 4 })
      await fillFrom(c)
      const producer = a.streams.produce(Numbers)
      await sendAll(producer, range(0, 10))
      const closed = producer.close()
      await world.pass('30s')
      await take(reader, 4)
      await world.pass('1900ms') // The reader empties its queue before the next report is due.
      expect(await take(reader, 10)).toEqual(range(0, 10))
      await closed
    }))

  test('waits for a consumer that could not report its reads while it was disconnected', () =>
    scenario(async ({ world, a, b, c }) => {
      const consumer = b.streams.consume(Numbers, { bufferSize: 4 })
      await fillFrom(c)
      const producer = a.streams.produce(Numbers, { lagging: 'wait' })
      await sendAll(producer, range(0, 8))
      const closed = producer.close()
      await world.pass('40s')
      const heal = world.sim.partition([a.endpoint], [b.endpoint])
      await world.pass('10s')
      await consumer.receive()
      await world.pass('5s').then(heal)
      await world.pass('30s')
      expect(await take(consumer, 11)).toEqual(range(-3, 8))
      await closed
    }))
})

describe('a sleep of all machines does not count as time without reading', () => {
  test.for(['a closing producer', 'a fast consumer on another node', 'a fast consumer on the same node'])('for %s', (waiter) =>
    scenario(async ({ world, a, b, c }) => {
      const paused = b.streams.consume(Numbers, { bufferSize: 2 })
      if (waiter !== 'a closing producer') collect((waiter.includes('same') ? b : c).streams.consume(Numbers))
      const producer = a.streams.produce(Numbers, { bufferSize: waiter === 'a closing producer' ? 10 : 2 })
      await world.pass('1s')
      const closed = sendAll(producer, range(0, 10)).then(() => producer.close())
      await world.pass('5s')
      await world.sim.skip('10m')
      await world.pass('20s')
      expect(await take(paused, 10)).toEqual(range(0, 10))
      await closed
    }),
  )
})

describe("a producer's queue", () => {
  test.for([undefined, 'wait'])('takes 32 MiB with lagging: %s, and more as the consumer reads', (lagging) =>
    scenario(async ({ world, a, b }) => {
      const consumer = b.streams.consume(Numbers)
      const producer = a.streams.produce(Numbers, { lagging })
      const piece = new Uint8Array(8 * MIB - 16)
      const sent = sendAll(producer, Array(11).fill(piece))
      await world.pass('5s')
      // The consumer holds four pieces. The producer takes a fifth, because four are just below its limit.
      expect([producer.stats.datums, await isPending(sent)]).toEqual([9, true])
      expect((await take(consumer, 11)).length).toBe(11)
    }),
  )
})

describe('streams.close', () => {
  test('waits without a limit if its timeout is Infinity, until a later call gives one', () =>
    scenario(async ({ world, a, b }) => {
      const consumer = b.streams.consume(Numbers, { bufferSize: 1 })
      const producer = a.streams.produce(Numbers)
      await sendAll(producer, range(0, 10))
      const closed = a.streams.close({ timeout: Infinity })
      void a.streams.close()
      expect(await takeSlowly(world, consumer, 4, 20_000)).toEqual(range(0, 4))
      expect(await secondsOf(world, Promise.all([closed, a.streams.close({ timeout: '2s' })]))).toBeLessThanOrEqual(2)
      expect(producer.stats.dropped).toBe(5)
    }))

  test('still applies the rules to a consumer whose entry changes', () =>
    scenario(async ({ world, a, b }) => {
      b.streams.consume(Numbers, { bufferSize: 1 })
      const producer = a.streams.produce(Numbers, { require: (peer) => !peer.hasTag('banned') })
      await sendAll(producer, range(0, 10))
      const [channel] = producer.consumers
      void a.streams.close({ timeout: Infinity })
      await world.pass('5s')
      b.discovery.addTags('banned')
      expect(await channel.closed).toMatchObject({ name: 'NotAllowed' })
    }))
})
