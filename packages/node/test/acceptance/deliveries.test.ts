import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { defineStream } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'

const Rows = defineStream('rows')
const rows = (count) => Array.from({ length: count }, (_, n) => ({ isEven: n % 2 === 0 }))

/** Runs `play` with a producer on one node. `read` opens a consumer on another, which needs `ms` for each item. */
async function withProducer(lagging, play) {
  await using world = simWorld({ seed: 1, latency: '2ms' })
  const warnings = []
  const source = await world.node('app', {
    logger: { ...silentLogger, forComponent: undefined, warn: (...words) => warnings.push(format(...words)) },
  })
  const sink = await world.node('app', { logger: false, bootstrap: source.local.addresses })
  const producer = source.streams.produce(Rows, { lagging, bufferSize: 100, onlineWhen: { minimumOf: 0 } })
  const sleep = (ms) => new Promise((resolve) => world.clock.after(ms, resolve))
  const read = async (ms, options) => {
    const consumer = sink.streams.consume(Rows, { bufferSize: 10, ...options })
    void (async () => {
      if (ms !== Infinity) for await (const _ of consumer) if (ms > 0) await sleep(ms)
    })()
    await sleep(1_000)
    return consumer
  }
  const send = async (count) => {
    for (const row of rows(count)) await producer.send(row).then(() => sleep(2))
  }
  await world.run(() => play({ world, source, sink, producer, warnings, sleep, read, send }), { within: '1h' })
}

describe.each(['disconnect', 'drop', 'wait'])('with lagging: %s', (lagging) => {
  it.each([
    [40_000, undefined, 20],
    [40_000, { isEven: true }, 10],
    [900_000, undefined, 20],
  ])('an outage of %d ms with the filter %j costs %d items, which the consumer counts', { tags: ['slow'] }, (ms, where, lost) =>
    withProducer(lagging, async ({ world, sink, producer, sleep, read, send }) => {
      const consumer = await read(0, { where })
      await send(20)
      await producer.flush()
      world.partition(sink)
      await send(10)
      await sleep(35_000)
      await send(10)
      expect(producer.stats.dropped).toBe(lost)
      await sleep(ms - 35_000)
      const newcomer = await read(0, { where })
      world.heal()
      await Promise.all([consumer, newcomer].map(({ when }) => when.subscribed()))
      expect([consumer.stats.datums, consumer.stats.dropped, newcomer.stats.dropped]).toEqual([lost, lost, 0])
      await expect(producer.flush()).rejects.toMatchObject({ code: 'ERR_UNDELIVERED', value: lost })
      await producer.flush()
    }),
  )

  it('a killed consumer fails one flush, which names it, and all its losses are counted', () =>
    withProducer(lagging, async ({ world, sink, producer, sleep, read, send }) => {
      await read(0)
      const peer = sink.local.id
      world.crash(sink)
      const errors = []
      for (let i = 0; i < 50; i++, await sleep(200))
        await send(1)
          .then(() => producer.flush())
          .catch((error) => errors.push(error))
      expect(errors).toMatchObject([{ code: 'ERR_UNDELIVERED', message: expect.stringContaining(peer) }])
      expect(producer.stats.dropped).toBe(50)
    }))

  it('a consumer that has long been unreachable fails a flush only when it returns', () =>
    withProducer(lagging, async ({ world, sink, producer, sleep, read, send }) => {
      const consumer = await read(0)
      world.partition(sink)
      await sleep(90_000)
      await send(3)
      await producer.flush()
      world.heal()
      await consumer.when.subscribed()
      await expect(producer.flush()).rejects.toMatchObject({ code: 'ERR_UNDELIVERED', value: 3 })
    }))

  it.each(['producer', 'source'])('close() of the %s keeps its timeout, and both ends count the rest', (closed) =>
    withProducer(lagging, async (scene) => {
      const { world, producer, warnings, read, send } = scene
      const consumer = await read(Infinity)
      await send(50)
      const began = world.now
      await scene[closed].close({ timeout: '1s' })
      expect(world.now - began).toBeLessThanOrEqual(1_000)
      expect([producer.stats.dropped, consumer.stats.dropped]).toEqual([40, 40])
      expect(warnings).toEqual([expect.stringContaining('has closed with 40 items')])
      await consumer.close()
      expect(consumer.stats.dropped).toBe(50)
    }),
  )

  it.each([0, 6])('close() counts %d items that went into a dead connection', { tags: ['slow'] }, (count) =>
    withProducer(lagging, async ({ world, sink, producer, warnings, read, send }) => {
      await read(0)
      if (count > 0) world.partition(sink)
      await send(6)
      await producer.close()
      expect([producer.stats.dropped, warnings.filter((line) => line.includes('has closed')).length]).toEqual([count, Math.sign(count)])
    }),
  )
})

it.each(['producer', 'sibling'])('a consumer that was cut off from a shared subscription counts all, although the %s closes', (closed) =>
  withProducer('disconnect', async ({ producer, sleep, read, send }) => {
    const options = { where: { isEven: true }, backoff: { initial: '10s' } }
    const [slow, sibling] = [await read(Infinity, options), await read(0, options)]
    await send(50)
    if (closed === 'sibling') await sibling.close()
    await send(50)
    if (closed === 'producer') await producer.close()
    await sleep(20_000)
    expect(slow.stats.dropped).toBe(40)
  }),
)

describe('a waiting producer', () => {
  const pipe = ({ writable }) => ReadableStream.from(rows(50)).pipeTo(writable)

  it.each([
    ['pipeTo', ({ producer }) => pipe(producer)],
    ['flush', ({ producer }) => Promise.all([...rows(50).map((row) => producer.send(row)), producer.flush()])],
    ['network.close', ({ source, send }) => send(50).then(() => source.close({ timeout: '5m' }))],
  ])('has delivered all to a slow consumer when %s resolves, across a broken connection', (_, deliver) =>
    withProducer('wait', async (scene) => {
      const { world, source, sink, producer, sleep, read } = scene
      const consumer = await read(3_000)
      world.clock.after(20_000, () => world.breakConnection(source, sink))
      await deliver(scene)
      world.crash(source)
      await sleep(40_000)
      expect([consumer.stats.datums, consumer.stats.dropped, producer.stats.dropped]).toEqual([50, 0, 0])
    }),
  )

  it.each(['backpressure', 'wait'])('rejects pipeTo with the number of items that a stuck consumer has left (%s)', (lagging) =>
    withProducer(lagging, async ({ producer, read }) => {
      await read(Infinity)
      await expect(pipe(producer)).rejects.toMatchObject({ code: 'ERR_UNDELIVERED', value: 40 })
    }),
  )

  it('drops nothing when flush is aborted, and the rest when close is', () =>
    withProducer('wait', async ({ world, producer, read, send }) => {
      await read(Infinity)
      await send(50)
      const [stop, began] = [new AbortController(), world.now]
      world.clock.after(100, () => stop.abort('enough'))
      await expect(producer.flush({ signal: stop.signal })).rejects.toBe('enough')
      expect(producer.stats.dropped).toBe(0)
      await producer.close({ signal: stop.signal })
      expect([producer.stats.dropped, world.now - began]).toEqual([40, expect.closeTo(100, -2)])
    }))
})

it('a subscription is resumed while its producer closes', () =>
  withProducer('wait', async ({ world, source, sink, producer, sleep, read, send }) => {
    const consumer = await read(1_000)
    await send(50)
    world.clock.after(5_000, () => world.breakConnection(source, sink))
    await producer.close()
    await sleep(20_000)
    expect([consumer.stats.datums, producer.stats.dropped]).toEqual([50, 0])
  }))
