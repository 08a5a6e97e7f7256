import { describe, expect, test } from 'vitest'
import { defineStream } from '../src/index.ts'
import { collect, range, scenario, take } from './support/world.ts'
import type { Node, Scene } from './support/world.ts'

const Numbers = defineStream<number>('numbers', undefined, { producer: { lagging: 'wait' } })

/**
 * Cuts both directions between two nodes, and waits until both have noticed. `before` runs right after the cut. Returns
 * a function that heals it.
 */
async function cut({ world }: Scene, a: Node, b: Node, before?: () => Promise<void>): Promise<() => void> {
  const heal = world.sim.partition(a.endpoint, b.endpoint)
  await before?.()
  await world.pass('5s')
  return heal
}

describe('a consumer of a producer that waits', () => {
  test('gets every item once and in order over broken connections, and keeps its channel', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      const { got } = collect(consumer)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const channels = [...consumer.producers, ...producer.consumers]
      for (const n of range(0, 5000)) {
        await producer.send(n)
        if (n % 700 !== 350) continue
        world.sim.breakConnection(a.endpoint, b.endpoint)
        await world.pass('1ms')
      }
      await world.pass('1s')
      expect(got).toEqual(range(0, 5000))
      expect([...consumer.producers, ...producer.consumers]).toEqual(channels)
      expect(channels.map(({ state, stats }) => [state, stats.datums >= 5000])).toEqual([
        ['connected', true],
        ['connected', true],
      ])
    }))

  test('is connected within 3 s after the path is restored, and gets the data sent meanwhile', { tags: ['slow'] }, () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers, { bufferSize: 8 })
      const consumer = b.streams.consume(Numbers)
      const { got } = collect(scene.c.streams.consume(Numbers))
      await consumer.when.subscribed()
      await producer.when.subscribed({ minimumOf: 2 })
      await world.pass('100ms')
      const heal = await cut(scene, a, b)
      const downstream = producer.consumers.find(({ peerId }) => peerId === b.endpoint.id)
      const [inlet] = consumer.producers
      expect([downstream?.state, inlet?.state]).toEqual(['connecting', 'connecting'])
      expect([downstream?.stats.uptime, inlet?.stats.uptime]).toEqual([undefined, undefined])
      // A suspended queue takes more than `bufferSize`: its node may have been killed, and must not block the others.
      expect(producer.isOnline).toBe(true)
      for (const n of range(0, 65_536)) await producer.send(n)
      await world.pass('1s')
      expect(got).toHaveLength(65_536)
      expect(producer.trySend(65_536)).toMatchObject({ ok: false, reason: 'full' })
      await world.pass('15s')
      heal()
      await world.pass('3s')
      expect([downstream?.state, inlet?.state]).toEqual(['connected', 'connected'])
      expect(producer.trySend(65_536)).toMatchObject({ ok: false, reason: 'full' })
      const sending = producer.send(65_536)
      expect(await take(consumer, 65_537)).toEqual(range(0, 65_537))
      await sending
    }),
  )

  test('that stays away for longer than 30 s is given up with 103 at both ends, and begins anew when it is back', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers, { bufferSize: 1 })
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [downstream] = producer.consumers
      const [inlet] = consumer.producers
      const heal = await cut(scene, a, b)
      expect(producer.isOnline).toBe(false)
      const sending = producer.send(2) // waits for a consumer
      await world.pass('20s')
      expect(producer.consumers).toEqual([downstream])
      await world.pass('20s')
      expect(producer.consumers).toEqual([])
      expect(await downstream?.closed).toMatchObject({ code: 103 })
      expect(await inlet?.closed).toMatchObject({ code: 103 })
      heal()
      await sending
      expect(await consumer.receive()).toBe(2)
    }))

  test('that does not read stays as it was: nothing beyond both buffers is taken, and nothing is lost', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers, { bufferSize: 4 })
      const consumer = b.streams.consume(Numbers, { bufferSize: 4 })
      await consumer.when.subscribed()
      await world.pass('100ms')
      for (const n of range(0, 8)) await producer.send(n)
      for (let i = 0; i < 5; i++) {
        expect(producer.trySend(9)).toMatchObject({ reason: 'full' })
        world.sim.breakConnection(a.endpoint, b.endpoint)
        await world.pass('2s')
      }
      expect(await take(consumer, 8)).toEqual(range(0, 8))
      await world.pass('1s')
      expect(producer.trySend(8)).toEqual({ ok: true })
      expect(await consumer.receive()).toBe(8)
    }))

  test('shares its subscription: each consumer gets everything, also one that comes and one that goes meanwhile', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers)
      const [fast, slow, leaving] = range(0, 3).map(() => b.streams.consume(Numbers, { bufferSize: 10 }))
      await leaving!.when.subscribed()
      await world.pass('100ms')
      for (const n of range(0, 5)) await producer.send(n)
      await world.pass('100ms')
      const heal = await cut(scene, a, b)
      const sending = Promise.all(range(5, 15).map((n) => producer.send(n)))
      await leaving!.close()
      const late = b.streams.consume(Numbers)
      heal()
      await sending
      expect(await take(fast!, 10)).toEqual(range(0, 10))
      expect(await take(slow!, 15)).toEqual(range(0, 15))
      expect(await take(fast!, 5)).toEqual(range(10, 15))
      expect(await take(late, 10)).toEqual(range(5, 15))
      expect(producer.consumers.length).toBe(1)
    }))

  test('gets what matches its criteria, and payloads without bytes', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const Texts = defineStream<string>('texts', {
        encode: (text) => new TextEncoder().encode(text),
        decode: (bytes) => new TextDecoder().decode(bytes),
      })
      const Points = defineStream<{ n: number }>('points')
      const texts = a.streams.produce(Texts, { lagging: 'wait' })
      const points = a.streams.produce(Points, { lagging: 'wait' })
      const all = b.streams.consume(Texts)
      const some = b.streams.consume(Points, { where: { n: { gte: 5 } } })
      await Promise.all([all, some].map(({ when }) => when.subscribed()))
      await world.pass('100ms')
      const send = async (n: number): Promise<void> => {
        await texts.send(n % 2 === 0 ? '' : `${n}`)
        await points.send({ n })
      }
      for (const n of range(0, 6)) await send(n)
      world.sim.breakConnection(a.endpoint, b.endpoint)
      for (const n of range(6, 12)) await send(n)
      expect(await take(all, 12)).toEqual(range(0, 12).map((n) => (n % 2 === 0 ? '' : `${n}`)))
      expect(await take(some, 7)).toEqual(range(5, 12).map((n) => ({ n })))
    }))
})

describe('while its connection is down', () => {
  test('a consumer that closes is closed at once; its producer gives it up after 30 s', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [downstream] = producer.consumers
      const [inlet] = consumer.producers
      await cut(scene, a, b)
      const before = world.sim.clock.monotonic()
      await consumer.close()
      expect(world.sim.clock.monotonic()).toBe(before)
      expect(await inlet?.closed).toMatchObject({ code: 102 })
      await world.pass('30s')
      expect(await downstream?.closed).toMatchObject({ code: 103 })
    }))

  test('a producer that closes delivers what was sent to a consumer that is back within 2 s', () =>
    scenario(async ({ world, a, b }) => {
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      const { got } = collect(consumer)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [inlet] = consumer.producers
      for (const n of range(0, 5)) await producer.send(n)
      world.sim.breakConnection(a.endpoint, b.endpoint)
      await world.pass('1ms')
      await a.streams.close()
      expect(await inlet?.closed).toMatchObject({ code: 204 })
      expect(got).toEqual(range(0, 5))
    }))

  test('a producer that closes gives up at its timeout; the consumer finds nothing to come back to', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [downstream] = producer.consumers
      const [inlet] = consumer.producers
      const heal = await cut(scene, a, b, () => producer.send(1))
      const before = world.sim.clock.monotonic()
      await producer.close({ timeout: '2s' })
      expect(world.sim.clock.monotonic() - before).toBe(1500)
      expect(await downstream?.closed).toMatchObject({ code: 204 })
      heal()
      expect(await inlet?.closed).toMatchObject({ code: 10404 })
    }))

  test('another producer of the stream may take the place of the first: the consumer begins anew with 103', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [inlet] = consumer.producers
      const heal = await cut(scene, a, b, () => producer.send(1))
      await producer.close()
      const next = a.streams.produce(Numbers)
      heal()
      expect(await inlet?.closed).toMatchObject({ code: 103 })
      await next.send(2)
      expect(await consumer.receive()).toBe(2)
    }))

  test('a rule of the producer that no longer holds ends it with 10403 at both ends', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      let open = true
      const producer = a.streams.produce(Numbers, { require: () => open })
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [downstream] = producer.consumers
      const [inlet] = consumer.producers
      const heal = await cut(scene, a, b)
      open = false
      heal()
      expect(await inlet?.closed).toMatchObject({ code: 10403 })
      expect(await downstream?.closed).toMatchObject({ code: 10403 })
    }))

  test('a consumer node that restarts is given up as soon as its new entry arrives', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      const producer = a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [downstream] = producer.consumers
      world.sim.crash(b.endpoint)
      await producer.send(1)
      await world.pass('10s')
      expect(downstream?.state).toBe('connecting')
      const again = world.nodeOn(await world.sim.restart(b.endpoint))
      expect(await downstream?.closed).toMatchObject({ code: 103 })
      const anew = again.streams.consume(Numbers)
      await anew.when.subscribed()
      await producer.send(2)
      expect(await anew.receive()).toBe(2)
    }))

  test('a producer node that restarts has kept nothing: the consumer begins anew', () =>
    scenario(async (scene) => {
      const { world, a, b } = scene
      a.streams.produce(Numbers)
      const consumer = b.streams.consume(Numbers)
      await consumer.when.subscribed()
      await world.pass('100ms')
      const [inlet] = consumer.producers
      world.sim.crash(a.endpoint)
      await world.pass('10s')
      const again = world.nodeOn(await world.sim.restart(a.endpoint))
      const producer = again.streams.produce(Numbers)
      expect(await inlet?.closed).toMatchObject({ code: 103 })
      await producer.send(1)
      expect(await consumer.receive()).toBe(1)
    }))
})
