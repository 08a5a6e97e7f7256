import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { defineFunction, defineStream } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { stage } from './support.ts'

const Prices = defineStream('prices')

function listener() {
  const warnings = []
  return { warnings, logger: { ...silentLogger, warn: (...words) => void warnings.push(format(...words)), forComponent: undefined } }
}

describe.each(sized([150], [75, 150]))('at %d ms each way, the first item', { tags: ['slow'] }, (latency) => {
  it.each(['at once', 'after ready()', 'a minute later'])('of a producer that opens %s reaches 60 sites', (when) =>
    stage(
      1,
      async ({ node, nodes, pass }) => {
        const consumers = (await nodes(60, { logger: false })).map(({ streams }) => streams.consume(Prices))
        await pass(60_000)
        const { warnings, logger } = listener()
        const script = await node({ logger })
        if (when !== 'at once') await script.ready()
        if (when === 'a minute later') await pass(60_000)
        await script.streams.produce(Prices).send(1)
        await script.close()
        await pass(5_000)
        expect([consumers.filter((consumer) => consumer.tryReceive().ok).length, warnings]).toEqual([60, []])
      },
      { latency, traceLines: 0 },
    ),
  )
})

it('on a local network, a frozen consumer delays the first send by 1 s, and causes one warning when it subscribes', () =>
  stage(1, async ({ world, node, nodes, pass }) => {
    const [awake, ...frozen] = await nodes(3, { logger: false })
    for (const { streams } of [awake, ...frozen]) streams.consume(Prices)
    const { warnings, logger } = listener()
    const shop = await node({ logger })
    await pass(10_000)
    for (const each of frozen) world.pause(each)
    const start = world.now
    const producer = shop.streams.produce(Prices)
    await producer.send(1)
    expect(world.now - start).toBeCloseTo(1_000, 0)
    for (const each of frozen) world.resume(each)
    await producer.when.subscribed({ minimumOf: 3 })
    expect(warnings).toEqual([expect.stringContaining('has subscribed too late for the first items')])
  }))

it('a watcher that subscribes late causes no warning', () =>
  stage(1, async ({ world, node, pass }) => {
    const { warnings, logger } = listener()
    const shop = await node({ logger })
    const watcher = await node({ logger: false, discovery: { tags: ['mosaik-watcher'] } })
    watcher.streams.consume(Prices)
    shop.streams.consume(Prices, { includeLocal: true })
    await pass(5_000)
    world.pause(watcher)
    await shop.streams.produce(Prices).send(1)
    world.resume(watcher)
    await pass(5_000)
    expect(warnings).toEqual([])
  }))

it('a rollout of nodes that produce and consume logs no warning', () =>
  stage(1, async ({ world, node, pass }) => {
    const { warnings, logger } = listener()
    const run = (network) => {
      const consumer = network.streams.consume(Prices)
      const producer = network.streams.produce(Prices)
      void Array.fromAsync(consumer)
      void (async () => {
        for (;;) await producer.send(1).then(() => world.run(50))
      })().catch(() => {})
      return network
    }
    await node({ logger: false })
    const pods = []
    for (let i = 0; i < 3; i++) pods.push(run(await node({ logger })))
    await pass(10_000)
    for (const pod of pods) {
      const next = run(await node({ logger }))
      await next.ready()
      await pod.close()
    }
    await pass(60_000)
    expect(warnings).toEqual([])
  }))

it('pods that have each used callAll return to their earlier connections', { tags: ['slow'] }, () =>
  stage(
    1,
    async ({ nodes, pass }) => {
      const Clear = defineFunction('clear')
      const pods = await nodes(40, { logger: false })
      const connections = () => pods.reduce((sum, { discovery }) => sum + discovery.endpoint.connections.value.size, 0)
      for (const { functions } of pods) functions.serve(Clear, () => true)
      await pass(90_000)
      const before = connections()
      for (const { functions } of pods) expect((await functions.caller(Clear).callAll()).size).toBeGreaterThanOrEqual(39)
      await pass(300_000)
      expect(connections()).toBeLessThan(1.2 * before)
    },
    { traceLines: 0 },
  ),
)
