import { LISTENER_TAG, VISITOR_TAG, WATCHER_TAG } from '@mosaik/core/internal'
import { describe, expect, test } from 'vitest'
import { defineStream } from '../src/index.ts'
import { collect, isPending, range, scenario, take } from './support/world.ts'

const Numbers = defineStream('numbers')

async function watch({ discovery, streams }, options, ...tags) {
  discovery.addTags(VISITOR_TAG, WATCHER_TAG, ...tags)
  const watcher = streams.consume(Numbers, options)
  await watcher.when.subscribed()
  return watcher
}

describe.each(['backpressure', 'wait', 'disconnect', 'drop'])('under %s, a watcher', (lagging) => {
  test('releases no send and takes no place, and gets what the consumer gets', () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { lagging, maxConsumers: 1 })
      const sent = producer.send(1)
      const watcher = await watch(b)
      await world.pass('5s')
      expect([await isPending(sent), producer.isOnline, producer.consumers, watcher.tryReceive().ok]).toEqual([true, false, [], false])
      expect(producer.trySend(0)).toMatchObject({ reason: 'offline' })
      const consumer = c.streams.consume(Numbers)
      expect([await take(consumer, 1), await take(watcher, 2)]).toEqual([[1], [0, 1]])
      await watch(await world.node())
    }))

  test('that does not read slows nothing down, and its losses are its own', { tags: ['slow'] }, () =>
    scenario(async ({ world, a, b, c }) => {
      const producer = a.streams.produce(Numbers, { lagging })
      const { got } = collect(c.streams.consume(Numbers))
      const watcher = await watch(b)
      await producer.when.online()
      const start = world.sim.now
      for (const n of range(0, 70_000)) await producer.send(n)
      await producer.flush()
      expect(world.sim.now - start).toBeLessThan(2_000)
      expect([got.length, producer.stats.dropped]).toEqual([70_000, 0])
      collect(watcher)
      await world.pass('5s')
      expect(watcher.stats).toMatchObject({ datums: 66_560, dropped: 3_440 })
    }),
  )
})

test('an item that only a watcher wants is undelivered', () =>
  scenario(async ({ a, b }) => {
    const missed = []
    const undelivered = (item) => missed.push(item)
    const producer = a.streams.produce(Numbers, { onlineWhen: { minimumOf: 0 }, undelivered })
    const watcher = await watch(b, { where: { n: 2 } })
    for (const n of [1, 2]) await producer.send({ n })
    expect([await watcher.receive(), missed.length, producer.stats.datums]).toEqual([{ n: 2 }, 2, 0])
  }))

test("a watcher is subject to the producer's rules, and learns of its close", () =>
  scenario(async ({ a, b, c }) => {
    const producer = a.streams.produce(Numbers, { require: (peer) => peer.hasTag('operator') })
    const [refused] = (await watch(b, {}, 'operator')).producers
    const [staying] = (await watch(c, {}, 'operator')).producers
    b.discovery.removeTags('operator')
    expect(await refused.closed).toMatchObject({ name: 'NotAllowed' })
    await producer.close()
    expect(await staying.closed).toMatchObject({ name: 'GracefulShutdown' })
  }))

test.for([
  [[VISITOR_TAG], [LISTENER_TAG], true],
  [[VISITOR_TAG], [], false],
  [[], [LISTENER_TAG], false],
])('whether a producer with the tags %j counts a watcher with %j is %s', ([own, tags, isCounted]) =>
  scenario(async ({ a, b }) => {
    a.discovery.addTags(...own)
    const producer = a.streams.produce(Numbers)
    await watch(b, {}, ...tags)
    expect(producer.isOnline).toBe(isCounted)
  }),
)
