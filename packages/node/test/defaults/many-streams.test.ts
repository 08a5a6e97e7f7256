import { getEventListeners } from 'node:events'
import { format } from 'node:util'
import { sleep } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineFunction, defineLocks, defineMap, defineStream, defineWorkQueue } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const times = (length, make) => Array.from({ length }, (_, i) => make(i))

it('a node with too many subscriptions at one peer is told the limit, and still calls and writes', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1 })
  const warnings = []
  const logger = { debug() {}, info() {}, warn: (...words) => warnings.push(format(...words)), error() {} }
  await world.run(
    async () => {
      const feed = await world.node('prices', { replicas: 1 })
      const trader = await world.node('prices', { client: true, logger, bootstrap: feed.local.addresses })
      const definitions = times(920, (i) => defineStream(`prices/${i}`))
      for (const definition of definitions) feed.streams.produce(definition)
      const consumers = definitions.map((definition) => trader.streams.consume(definition))
      const subscribed = () => consumers.filter(({ producers }) => producers.some(({ state }) => state === 'connected'))
      await sleep(world.clock, 20_000)
      expect(subscribed()).toHaveLength(900)
      expect(warnings[0]).toContain('limit of 900 open streams of /mosaik/streams')

      const Quote = defineFunction('quote')
      feed.functions.serve(Quote, () => 3_200)
      expect(await trader.functions.caller(Quote).call('ETH')).toBe(3_200)
      await feed.database('book').ready()
      await trader.database('book').writer(defineMap('orders')).set('ETH', 1)

      const closed = subscribed().slice(0, 20)
      await Promise.all(closed.map((consumer) => consumer.close()))
      await sleep(world.clock, 60_000)
      expect(subscribed()).toHaveLength(900)
    },
    { within: '5m' },
  )
})

it('waits of collections and streams share one listener of their signal', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const node = await world.node('shop', { replicas: 1 })
    const db = node.database('shop')
    const map = db.writer(defineMap('orders'))
    const locks = db.writer(defineLocks('locks'))
    const queue = db.writer(defineWorkQueue('mails', undefined, { capacity: 1 }))
    const producer = node.streams.produce(defineStream('unread'))
    const consumer = node.streams.consume(defineStream('silent'))
    await Promise.all([locks.acquire('file'), queue.add(0)])
    const stop = new AbortController()
    const { signal } = stop
    const readAll = (items) => Array.fromAsync(items)
    const waits = times(5, (i) => [
      readAll(map.watch({ signal })),
      readAll(map.changes({ signal })),
      locks.acquire('file', { signal }),
      locks.holders('file').changed({ signal }),
      queue.add(i, { signal }),
      producer.send(i, { signal }),
      consumer.receive({ signal }),
    ]).flat()
    const outcomes = Promise.allSettled(waits)
    await sleep(world.clock, 500)
    expect(getEventListeners(signal, 'abort')).toHaveLength(1)
    stop.abort('enough')
    expect(await outcomes).toEqual(waits.map(() => ({ status: 'rejected', reason: 'enough' })))
  })
})
