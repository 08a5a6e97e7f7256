/** With default options, a consumer that stays connected and keeps reading gets every item of an awaited send. */
import { format } from 'node:util'
import { createTicket, defineFunction, defineMap, defineStream } from '@mosaik/node'
import { createStreams } from '@mosaik/streams'
import { describe, expect, it } from 'vitest'
import { buildNode } from '../../../runtime/src/node.ts'
import { drain, passes, passFor, PASS, stage, stateOf } from './support.ts'

const Rows = defineStream('rows')
const HOUR = 3_600_000

async function sendRows(producer, count) {
  for (let row = 0; row < count; row++) await producer.send(row)
}

/** Reads the node's rows, each of which takes `ms`. */
function store({ pass }, node, ms) {
  const rows = []
  void (async () => {
    for await (const row of node.streams.consume(Rows)) {
      rows.push(row)
      if (ms > 0) await pass(ms)
    }
  })().catch(() => {}) // the world has ended
  return rows
}

function recorder() {
  const lines = { info: [], warn: [] }
  const record =
    (level) =>
    (...words) =>
      void lines[level].push(format(...words))
  return { ...lines, logger: { debug() {}, info: record('info'), warn: record('warn'), error: record('warn') } }
}

describe('a slow collector gets all items of three producers', { tags: ['slow'] }, () => {
  it.each(['while a dashboard waits', 'that close'])('%s', (situation) =>
    stage(1, async (scene) => {
      const [collector, dashboard, ...devices] = await scene.nodes(5)
      const rows = store(scene, collector, 40)
      const [hasDashboard, count] = situation === 'that close' ? [false, 1_100] : [true, 2_100]
      if (hasDashboard) store(scene, dashboard, 0)
      await scene.pass(1_000)
      const runs = []
      for (const device of devices) {
        const producer = device.streams.produce(Rows)
        runs.push(sendRows(producer, count).then(() => hasDashboard || producer.close()))
        await scene.pass(500)
      }
      await Promise.all(runs)
      await scene.pass(260_000)
      expect(rows).toHaveLength(3 * count)
    }),
  )
})

describe('network.close', () => {
  /** A script has sent 1 500 rows, of which the importer's node holds about 1 024. */
  async function afterSending(scene, ms, options) {
    const importer = await scene.node()
    const rows = ms === 'stuck' ? void importer.streams.consume(Rows) : store(scene, importer, ms)
    const script = await scene.node(options)
    const producer = script.streams.produce(Rows)
    await sendRows(producer, 1_500)
    return { importer, script, producer, rows, began: scene.world.now }
  }

  it('waits for a consumer that keeps reading, says so, and then announces its departure', () =>
    stage(1, async (scene) => {
      const { logger, info, warn } = recorder()
      const { importer, script, rows } = await afterSending(scene, 50, { logger })
      scene.world.shapePath(script, importer, { latency: 20 })
      await script[Symbol.asyncDispose]()
      expect(importer.discovery.catalog.value.size).toBe(0)
      await scene.pass(60_000)
      expect([rows.length, warn]).toEqual([1_500, []])
      expect(info).toContainEqual(expect.stringContaining(`items for the consumer on ${importer.local.id}`))
    }))

  it.each([
    ['its timeout', { timeout: '3s' }, 0, undefined, 3_000],
    ['a later timeout', undefined, 20_000, { timeout: '3s' }, 23_000],
    ['a later and shorter timeout', { timeout: '1m' }, 1_000, { timeout: '3s' }, 4_000],
    ['the first timeout, if a later one is longer', { timeout: '3s' }, 1_000, { timeout: '1m' }, 3_000],
  ])('ends within %s, and counts and reports the rest', (_, first, pause, second, limit) =>
    stage(1, async (scene) => {
      const { logger, warn } = recorder()
      const { importer, script, producer, began } = await afterSending(scene, 1_000, { logger })
      const closed = script.close(first)
      await scene.pass(pause)
      await Promise.all([closed, script.close(second)])
      expect(scene.world.now - began).toBeGreaterThan(limit - 2_000)
      expect(scene.world.now - began).toBeLessThanOrEqual(limit)
      expect(warn).toEqual([expect.stringContaining(`has closed with ${producer.stats.dropped} items`)])
      await scene.pass(100)
      expect(importer.discovery.catalog.value.size).toBe(0)
    }),
  )

  it('obeys a later timeout while it waits for a handler', () =>
    stage(1, async ({ world, node, pass }) => {
      const [network, Hang] = [await node(), defineFunction('hang')]
      network.functions.serve(Hang, () => new Promise(() => {}))
      network.functions
        .caller(Hang)
        .call()
        .catch(() => {})
      await pass(100)
      const closed = network.close({ timeout: '1h' })
      await pass(1_000)
      const began = world.now
      await Promise.all([closed, network.close({ timeout: '2s' })])
      expect(world.now - began).toBeLessThanOrEqual(2_000)
    }))

  it('has a counterpart in streams.close, which also waits for a slow consumer', () =>
    stage(1, async (scene) => {
      const importer = await scene.node()
      const rows = store(scene, importer, 20)
      const script = await scene.node()
      await sendRows(script.streams.produce(Rows), 1_500)
      await script.streams.close()
      await scene.pass(60_000)
      expect(rows).toHaveLength(1_500)
    }))

  it('takes at most 5 s once a signal has asked the process to stop', () =>
    stage(1, async (scene) => {
      const importer = await scene.node()
      store(scene, importer, 1_000)
      const signalled = { isDraining: () => true, willExit: () => true, onClosed: async () => {} }
      const script = await buildNode(
        await scene.world.endpoint('acceptance'),
        { streams: createStreams },
        { discovery: { bootstrap: importer.local.addresses } },
        signalled,
      )
      await sendRows(script.streams.produce(Rows), 1_500)
      const began = scene.world.now
      await script.close()
      expect(scene.world.now - began).toBeLessThanOrEqual(5_000)
    }))

  it('leaves its groups while it waits for a stuck consumer, which it gives up after a minute', () =>
    stage(1, async (scene) => {
      const { importer, script, producer, began } = await afterSending(scene, 'stuck')
      const [orders] = [importer, script].map((node) => node.database('shop').writer(defineMap('orders')))
      await scene.pass(20_000)
      const closed = script.close()
      await scene.pass(5_000)
      const heal = scene.world.partition(script)
      await orders.set('hat', 1, { timeout: '1s' })
      heal()
      expect(await stateOf(closed)).toBe('pending')
      await closed
      expect([Math.round((scene.world.now - began) / 1_000), producer.stats.dropped]).toEqual([61, 1_500 - 1_024])
    }))
})

describe('a subscription outlasts a jump of the wall clocks', () => {
  it.each([
    ['both ahead', HOUR, HOUR],
    ["the consumer's ahead", HOUR, 0],
    ["the producer's ahead", 0, HOUR],
    ["the producer's back", 0, -HOUR],
  ])('%s', (_, ofConsumer, ofProducer) =>
    stage(1, async ({ world, nodes, pass }) => {
      const [importer, script] = await nodes(2)
      const consumer = importer.streams.consume(Rows)
      const producer = script.streams.produce(Rows)
      await sendRows(producer, 1_500)
      world.stepClock(importer, ofConsumer)
      world.stepClock(script, ofProducer)
      await pass(400_000)
      const first = drain(consumer)
      await producer.close()
      expect(first.length + drain(consumer).length).toBe(1_500)
      await pass(1_000)
      expect(consumer.producers).toEqual([])
    }),
  )

  it("but not the expiry of the producer's ticket", () =>
    stage(1, async ({ world, nodes, pass }) => {
      const [importer, script] = await nodes(2)
      const until = importer.discovery.endpoint.clock.now() + 400_000
      script.discovery.addTicket(createTicket(PASS, passFor(script.local.id, until)))
      script.streams.produce(Rows)
      const consumer = importer.streams.consume(Rows, { requireTicket: passes })
      await consumer.when.subscribed()
      world.stepClock(script, -HOUR)
      await pass(330_000)
      const [channel] = consumer.producers
      expect([importer.discovery.catalog.value.size, channel.state]).toEqual([0, 'connected'])
      await pass(71_000)
      expect(channel.state).toBe('terminated')
    }))
})

describe("a new producer's first items reach every filter of a node", () => {
  const sides = ['buy', 'sell', 'hold']
  const consume = (node, options) => sides.map((side) => node.streams.consume(Rows, { where: { side }, ...options }))
  const sendAll = (producer) => Promise.all(sides.map((side) => producer.send({ side })))

  it.each([
    ['that was running', 1],
    ['that was running', 400],
    ['that starts while the sends wait', 1],
    ['that starts while the sends wait', 400],
    ["that is the producer's own", 1],
  ])('%s, %d ms away', (situation, latency) =>
    stage(
      1,
      async ({ node, pass }) => {
        const desk = await node()
        // A rule makes the last consumer measure its producer first, so that it subscribes a round trip after the others.
        const open = () =>
          sides.map((side) =>
            desk.streams.consume(Rows, { where: { side }, includeLocal: true, ...(side === 'hold' && { require: () => true }) }),
          )
        let consumers = situation.includes('starts') ? undefined : open()
        const script = situation.includes('own') ? desk : await node()
        if (consumers === undefined) await pass(20_000) // A node that has joined ends its wait at once if it knows no consumer.
        const sent = sendAll(script.streams.produce(Rows))
        await pass(10_000)
        consumers ??= open()
        await sent
        await pass(5_000)
        expect(consumers.map(drain)).toEqual(sides.map((side) => [{ side }]))
      },
      { latency },
    ),
  )

  it('without a delay, even if the node has more filters than it may subscribe with', () =>
    stage(1, async ({ world, nodes, pass }) => {
      const [desk, script] = await nodes(2)
      const consumers = Array.from({ length: 70 }, (_, id) => desk.streams.consume(Rows, { where: { id } }))
      await pass(1_000)
      const [producer, began] = [script.streams.produce(Rows), world.now]
      await Promise.all(consumers.map((_, id) => producer.send({ id })))
      expect(world.now - began).toBeLessThan(500)
      await producer.flush()
      expect(consumers.flatMap(drain)).toHaveLength(64)
    }))

  it('and wait only a second for a subscription that never comes', () =>
    stage(1, async ({ world, nodes, pass }) => {
      const [desk, script] = await nodes(2)
      desk.streams.consume(Rows)
      consume(desk, { require: () => false })
      await pass(1_000)
      const began = world.now
      await sendAll(script.streams.produce(Rows))
      expect(world.now - began).toBeLessThan(1_200)
    }))

  it('whereas a node that comes later does not interrupt the flow to others', () =>
    stage(1, async ({ world, nodes, pass }) => {
      const [desk, late, script] = await nodes(3)
      desk.streams.consume(Rows)
      const producer = script.streams.produce(Rows)
      await sendAll(producer)
      await pass(5_000)
      late.streams.consume(Rows)
      consume(late, { require: () => false })
      await producer.when.subscribed({ minimumOf: 2 })
      const began = world.now
      await sendAll(producer)
      expect(world.now).toBe(began)
    }))
})

it('a node whose close waits for a slow reader delays no new producer', { tags: ['slow'] }, () =>
  stage(1, async (scene) => {
    const Other = defineStream('other')
    const [leaving, importer, late] = await scene.nodes(3)
    for (const { streams } of [leaving, importer]) streams.consume(Other)
    store(scene, importer, 500)
    await sendRows(leaving.streams.produce(Rows), 1_500)
    void leaving.close()
    await scene.pass(10_000)
    const began = scene.world.now
    await late.streams.produce(Other).send(1)
    expect(scene.world.now - began).toBeLessThan(500)
    await leaving.close({ timeout: '1s' })
  }),
)

it('a broken connection gives a consumer that has stopped reading no more time', { tags: ['slow'] }, () =>
  stage(1, async ({ world, nodes, pass }) => {
    const [script, importer] = await nodes(2, { logger: false })
    importer.streams.consume(Rows)
    const producer = script.streams.produce(Rows)
    await sendRows(producer, 1_500)
    await pass(70_000)
    world.breakConnection(script, importer)
    await pass(3_000)
    const began = world.now
    await producer.close()
    expect(world.now - began).toBeLessThan(3_000)
  }),
)
