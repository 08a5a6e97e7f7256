import { defineMap, defineStream, inspect } from '@mosaik/node'
import type { DiscoveryEvent, Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, test } from 'vitest'

test('a node that only looks on sees everything, and leaves no trace, however it ends', async () => {
  await using world = simWorld({ seed: 'hidden' })
  const one = await world.node('net')
  const bootstrap = one.local.addresses
  const two = await world.node('net', { discovery: { bootstrap } })
  await world.run(one.discovery.catalog.until(({ size }) => size === 1))
  await world.run('10s')
  const events: DiscoveryEvent[] = []
  for (const { discovery } of [one, two]) {
    void (async () => {
      for await (const event of discovery.events()) events.push(event)
    })()
  }
  const visit = async (): Promise<Network> => {
    const visitor = await world.node('net', { discovery: { bootstrap, hidden: true } })
    await world.run(visitor.discovery.catalog.until(({ size }) => size === 2))
    expect((await world.run(inspect(visitor, two.local.id))).node.peerId).toBe(two.local.id)
    two.discovery.addTags('news')
    await world.run(visitor.discovery.catalog.until((catalog) => catalog.get(two.local.id)?.hasTag('news') === true))
    two.discovery.removeTags('news')
    await world.run('60s')
    return visitor
  }
  await world.run((await visit()).close())
  world.crash(await visit())
  await world.run('60s')
  expect([one, two].map(({ discovery }) => discovery.catalog.value.size)).toEqual([1, 1])
  const subjects = events.map((event) => ('entry' in event ? event.entry.peerId : 'peerId' in event ? event.peerId : event.type))
  expect(new Set(subjects)).toEqual(new Set([one.local.id, two.local.id]))
  expect(events.some((event) => 'entry' in event && event.entry.unreachableSince !== undefined)).toBe(false)
})

test('it says so where it would have to be known', async () => {
  await using world = simWorld({ seed: 'hidden calls' })
  const { streams, collections } = await world.node('net', { discovery: { hidden: true } })
  const Ticks = defineStream<number>('ticks')
  for (const call of [() => streams.produce(Ticks), () => streams.consume(Ticks), () => collections.reader(defineMap('m'))])
    expect(call).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining('hidden') as string }) as Error,
    )
})

test('an observer reads and writes a collection, never founds one, and leaves nothing of itself in it', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'observer' })
  const Prices = defineMap<string, number>('prices', undefined, { consensus: 'fast' })
  const one = await world.node('net')
  const two = await world.node('net', { discovery: { bootstrap: one.local.addresses } })
  const visitor = await world.node('net', { discovery: { bootstrap: one.local.addresses } })
  const looking = visitor.collections.writer(Prices, { preference: 'observer' })
  await world.run('30s')
  expect(looking.group.lineage).toBeUndefined()
  const writers = [one, two].map(({ collections }) => collections.writer(Prices))
  await world.run(looking.when.online())
  await world.run(looking.insert('ETH', 1))
  const before = looking.group.leader
  await world.run(looking.group.transferLeadership())
  expect(looking.group.leader).not.toBe(before)
  await world.run(visitor.close())
  await world.run('5s')
  for (const { group } of writers) {
    const members = group.members.value.map(({ peerId, standing }) => [peerId, standing] as const)
    expect(new Map(members)).toEqual(new Map([one, two].map(({ local }) => [local.id, 'voter'])))
  }
  expect(writers.map((prices) => [...prices])).toEqual([[['ETH', 1]], [['ETH', 1]]])
})
