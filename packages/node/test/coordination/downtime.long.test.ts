import { defineMap, defineTopic, defineWorkQueue } from '@mosaik/collections'
import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import type { Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Links = defineMap<string, number>('links')
const Jobs = defineWorkQueue<string>('jobs')
const Events = defineTopic<string>('events', undefined, { retention: { age: '15m' } })

type Stop = 'killed' | 'closed together' | 'closed in turn'
const STOPS: readonly Stop[] = ['killed', 'closed together', 'closed in turn']

/** Starts `count` replicas on disk. `open` opens a node's collection. */
async function service<H>(count: number, open: (node: Network, options: { storage: ReturnType<typeof fileLog> }) => H) {
  const world = simWorld({ seed: count, latency: { min: 0.2, max: 1 } })
  const nodes: Network[] = []
  const bootstrap = (): string[] => nodes.flatMap(({ local }) => local.addresses.slice(0, 1))
  const openAll = (): H[] =>
    nodes.map((node) =>
      open(node, { storage: fileLog('/log', { disk: world.disk(node.local.id).mount({ clock: node.discovery.endpoint.clock }) }) }),
    )
  while (nodes.length < count) nodes.push(await world.run(world.node('downtime', { logger: false, discovery: { bootstrap: bootstrap() } })))
  const handle = openAll()[0] as H
  await world.run('15s')
  return {
    world,
    nodes,
    handle,
    async stop(how: Stop): Promise<void> {
      if (how === 'closed together') await world.run(Promise.all(nodes.map((node) => node.close())))
      for (const node of nodes) {
        if (how === 'closed in turn') await world.run(node.close()).then(() => world.run('2s'))
        world.crash(node)
        world.disk(node.local.id).killAll()
      }
    },
    async restart(beforeOpening = (): void => {}): Promise<H[]> {
      for (const [i, node] of nodes.entries()) nodes[i] = await world.run(world.restart(node))
      beforeOpening()
      for (const [i, node] of nodes.entries()) node.discovery.dial(...bootstrap().slice(0, i))
      return openAll()
    },
    [Symbol.asyncDispose]: () => world.close(),
  }
}
const links = (count: number) => service(count, ({ collections }, options) => collections.writer(Links, options))

describe.each(STOPS)('after all members were %s', (how) => {
  it.each(sized([3], [1, 3]))('the first reads and writes of %i members see that a ttl has passed', async (count) => {
    await using all = await links(count)
    const { world, handle } = all
    await world.run(async () => {
      await handle.insert('kept', 1, { ttl: '61m' })
      await Promise.all(Array.from({ length: 5_000 }, (_, i) => handle.insert(`${i}`, 1, { ttl: '15m' })))
      await all.stop(how)
    })
    await world.skip('1h')
    const maps = await all.restart()
    const seen = maps.flatMap((map) => [
      map.compareExchange('4999', 1, 2).then(({ result }) => result),
      map.transaction((tx) => tx.get('4998')).then(({ result }) => result),
      map.when.online().then(() => map.size),
    ])
    expect(await world.run(Promise.all(seen))).toEqual(maps.flatMap(() => [false, undefined, 1]))
    await world.run('1m')
    expect(maps[0]?.size).toBe(0)
  })

  it('a delay and a schedule have advanced', async () => {
    await using all = await service(3, ({ collections }, options) => collections.writer(Jobs, options))
    await all.world.run(async () => {
      await all.handle.add('delayed', { delay: '15m' })
      await all.handle.schedule('often', { every: '10m' }, 'scheduled')
      await all.stop(how)
    })
    await all.world.skip('1h')
    const [queue] = await all.restart()
    expect(await all.world.run(queue!.when.online().then(() => queue!.counts))).toMatchObject({ waiting: 2, delayed: 0 })
  })

  it('the only entry of a topic has aged, although it was the last write', async () => {
    await using all = await service(3, ({ collections }, options) => collections.writer(Events, options))
    await all.world.run(all.handle.append('x').then(() => all.stop(how)))
    await all.world.skip('1h')
    const [topic] = await all.restart()
    expect(await all.world.run(topic!.when.online().then(() => [topic!.start, topic!.snapshot()]))).toEqual([1, []])
  })

  it.each([0, 1, 2].flatMap((wrong) => ['behind before', 'ahead after'].map((when) => [wrong, when] as const)))(
    'clock %i, which is %s the stop, ends nothing early',
    async (wrong, when) => {
      await using all = await links(3)
      const { world, nodes } = all
      if (when === 'behind before') world.stepClock(nodes[wrong]!, -8_000)
      const began = world.now
      await world.run(all.handle.insert('token', 1, { ttl: '2m' }))
      await all.stop(how)
      await world.skip('1m')
      const [map] = await all.restart(() => world.stepClock(nodes[wrong]!, 8_000))
      await world.run(began + 119_900 - world.now)
      expect([map!.isOnline, map!.has('token')]).toEqual([true, true])
      await world.run('1s')
      expect([map!.has('token'), map!.group.level]).toEqual([false, 1])
    },
  )
})

it('the last member to stop counts a downtime only when a second clock confirms it', async () => {
  await using all = await links(3)
  const { world, nodes } = all
  await world.run(all.handle.insert('token', 1, { ttl: '15m' }))
  await all.stop('closed in turn')
  await world.skip('1h')
  let heal = (): void => {}
  const maps = await all.restart(() => (heal = world.partition([nodes[2]!])))
  await world.run(maps[2]!.when.online())
  expect(maps[2]!.has('token')).toBe(true)
  heal()
  await world.run('30s')
  expect(maps.map((map) => [map.isOnline, map.has('token')])).toEqual(maps.map(() => [true, false]))
})
