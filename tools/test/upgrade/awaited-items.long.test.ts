/** Streams between this release and the previous one, in virtual time. Neither side may lose more than the previous release does alone. */
import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import * as current from '../../../packages/node/src/index.ts'
import { simWorld } from '../../../packages/node/src/testing/index.ts'
import { unpackPrevious } from './previous.ts'

const directory = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
const previous = createRequire(import.meta.url)(unpackPrevious(directory.path))
afterAll(() => directory.remove())

describe.each([
  ['to', current, previous],
  ['from', previous, current],
])('awaited items %s the previous release', (_, sending, reading) => {
  const numbers = [...Array(10).keys()]

  async function play(latency, story) {
    await using world = simWorld({ seed: 1, latency })
    const endpoints = []
    const start = async (release, bootstrap) => {
      endpoints.push(await world.endpoint('mixed'))
      return await release.networkOn(endpoints.at(-1), { discovery: { bootstrap } })
    }
    const breakConnection = () => world.breakConnection(endpoints[0], endpoints[1])
    const desk = await start(reading, [])
    const consume = (options) => desk.streams.consume(reading.defineStream('rows'), options)
    const produce = async () => (await start(sending, desk.local.addresses)).streams.produce(sending.defineStream('rows'))
    await world.run(() => story({ world, consume, produce, breakConnection }), { within: '1h' })
  }

  const sendAll = (producer, items) => Promise.all(items.map((item) => producer.send(item)))
  const take = (consumer, count) => Array.fromAsync({ length: count }, () => consumer.receive())

  it.each([1, 150])('reach a slow consumer that is %d ms away, although the producer closes', (latency) =>
    play(latency, async ({ world, consume, produce }) => {
      const consumer = consume({ bufferSize: 2 })
      const producer = await produce()
      await sendAll(producer, numbers)
      const closed = producer.close()
      for (const n of numbers) expect(await world.run('20s').then(() => consumer.receive())).toBe(n)
      await closed
      expect([producer.stats.dropped, consumer.stats.dropped]).toEqual([0, 0])
    }),
  )

  it('reach a consumer that has been busy with another producer for minutes, and gets to them soon after the close', () =>
    play(1, async ({ world, consume, produce }) => {
      const consumer = consume({ bufferSize: 5 })
      const [other, producer] = [await produce(), await produce()]
      await sendAll(other, numbers.slice(0, 5))
      await other.close()
      await sendAll(producer, numbers)
      for (let i = 0; i < 4; i++) await world.run('40s').then(() => consumer.receive())
      const closed = producer.close()
      await world.run('20s')
      expect(await take(consumer, 11)).toEqual([4, ...numbers])
      await closed
    }))

  it('reach two filters of one node, also after a broken connection', () =>
    play(1, async ({ world, consume, produce, breakConnection }) => {
      const consumers = ['buy', 'sell'].map((side) => consume({ where: { side } }))
      const producer = await produce()
      await producer.when.subscribed({ minimumOf: 2 })
      await world.run('1s')
      await sendAll(producer, [{ side: 'buy' }, { side: 'sell' }])
      expect(breakConnection()).toBe(true)
      await producer.close()
      expect(await Promise.all(consumers.map((consumer) => consumer.receive()))).toEqual([{ side: 'buy' }, { side: 'sell' }])
    }))
})
