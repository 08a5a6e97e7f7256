import { definePubSub, defineStream } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'

const Events = defineStream('events')

/** Starts three nodes that have consumed the stream for a while, and a producer on the first. */
async function start(world, { producer, lastConsumer } = {}) {
  const nodes = []
  while (nodes.length < 3) nodes.push(await world.node('app', { logger: false, bootstrap: nodes[0]?.local.addresses ?? [] }))
  const consumers = nodes.map(({ streams }, index) => streams.consume(Events, { includeLocal: true, ...(index === 2 && lastConsumer) }))
  await world.run('5s')
  const heard = () => consumers.map((consumer) => [1, 2, 3].filter(() => consumer.tryReceive().ok).length)
  return { nodes, heard, began: world.now, producer: nodes[0].streams.produce(Events, producer) }
}

describe('the first items of a producer', () => {
  const newWorld = () => simWorld({ seed: 1, latency: { min: 1, max: 20 } })

  it.each(['at once', 'when it is online'])('reach every known consumer if they are sent %s', async (when) => {
    await using world = newWorld()
    const { producer, heard, began } = await start(world)
    if (when !== 'at once') await world.run(producer.when.online())
    await world.run(Promise.all([producer.send(1), producer.send(2)]))
    expect(world.now - began).toBeLessThan(500)
    await world.run('1s')
    expect(heard()).toEqual([2, 2, 2])
  })

  it('wait one second for a consumer that refuses the producer', async () => {
    await using world = newWorld()
    const { producer, began } = await start(world, { lastConsumer: { require: () => false } })
    await world.run(producer.send(1))
    expect(world.now - began).toBe(1_000)
  })

  it('wait only for onlineWhen if that is set', async () => {
    await using world = newWorld()
    const { producer, began } = await start(world, { producer: { onlineWhen: { minimumOf: 1 } }, lastConsumer: { require: () => false } })
    await world.run(producer.send(1))
    expect(world.now - began).toBeLessThan(500)
  })

  it('go to the connected consumers when the producer closes', async () => {
    await using world = newWorld()
    const { producer, heard } = await start(world, { lastConsumer: { require: () => false } })
    await world.run('500ms')
    await world.run(Promise.all([producer.send(1), producer.close()]))
    expect(heard()).toEqual([1, 1, 0])
  })

  it('are not held beyond 16 MiB', async () => {
    await using world = newWorld()
    const { producer, began } = await start(world, { lastConsumer: { require: () => false } })
    await world.run(Promise.all([9, 9, 0].map((mebibytes) => producer.send(new Uint8Array(mebibytes * 2 ** 20)))))
    expect(world.now - began).toBeLessThan(500)
  })

  it('reach the other nodes of a pubSub, even if its node closes while it waits for one', async () => {
    await using world = newWorld()
    const [{ nodes }, heard] = [await start(world), []]
    for (const { streams } of nodes.slice(1)) streams.pubSub(definePubSub('news')).subscribe('a', (value) => heard.push(value))
    await world.run('5s')
    world.pause(nodes[2])
    nodes[0].streams.pubSub(definePubSub('news')).publish('a', 1)
    await world.run('500ms')
    await world.run(nodes[0].close())
    expect(heard).toEqual([1])
    world.resume(nodes[2])
  })
})

describe.each([1, 120])('a script that is %d ms away from its network', (latency) => {
  const News = definePubSub('news')

  it.each(['its bootstrap node', 'a node that it finds late'])('sends its first item to all consumers, through %s', async (way) => {
    await using world = simWorld({ seed: 1, latency })
    const { nodes, heard } = await start(world)
    const { addresses } = nodes[1].local
    const script = await world.node('app', { logger: false, bootstrap: way === 'its bootstrap node' ? addresses : [] })
    world.clock.after(5_000, () => way !== 'its bootstrap node' && void script.discovery.syncWith(addresses[0]))
    await world.run(script.streams.produce(Events).send(1))
    await world.run(script.close())
    expect(heard()).toEqual([1, 1, 1])
  })

  it.each(['pubSub', 'network'])('publishes to all nodes, although it closes its %s at once', async (closed) => {
    await using world = simWorld({ seed: 1, latency })
    const [{ nodes }, heard] = [await start(world), []]
    for (const { streams } of nodes) streams.pubSub(News).subscribe('a', (value) => heard.push(value))
    await world.run('5s')
    const script = await world.node('app', { logger: false, bootstrap: nodes[0].local.addresses })
    script.streams.pubSub(News).publish('a', 1)
    await world.run(closed === 'network' ? script.close() : script.streams.pubSub(News).close())
    expect(heard).toEqual([1, 1, 1])
  })
})
