import { createLink } from '@mosaik/core'
import type { Link } from '@mosaik/core'
import { defineMap, defineStream, groupKey, inspect } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import type { SimNodeOptions, SimWorld } from '@mosaik/node/testing'
import { describe, expect, test } from 'vitest'

const PROTOCOL = '/mosaik/inspect/1.0'
const Ticks = defineStream<number>('ticks')
const Prices = defineMap<string, number>('prices', undefined, {
  version: 3,
  consensus: { preset: 'fast', minMembers: 2 },
  sync: { fetchBatchSize: 500 },
})

async function nodes(world: SimWorld, count: number, options: SimNodeOptions = {}): Promise<Network[]> {
  const all = [await world.node('net', options)]
  const { addresses } = (all[0] as Network).local
  while (all.length < count) all.push(await world.node('net', { ...options, discovery: { ...options.discovery, bootstrap: addresses } }))
  await world.run(Promise.all(all.map(({ discovery }) => discovery.catalog.until(({ size }) => size === count - 1))))
  return all
}

const codeOf = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'no error',
    (error: { code?: string }) => error.code,
  )

test('any node tells of any other, and of itself, what that one does', async () => {
  await using world = simWorld({ seed: 'truth' })
  const [one, two, three] = (await nodes(world, 3, { discovery: { about: { label: 'matcher', version: '1.2.3' } } })) as [
    Network,
    Network,
    Network,
  ]
  const producer = two.streams.produce(Ticks, { lagging: 'drop', bufferSize: 10 })
  const consumer = three.streams.consume(Ticks, { bufferSize: 5 })
  one.streams.consume(Ticks)
  await world.run(producer.when.subscribed({ minimumOf: 2 }))
  for (let i = 0; i < 30; i++) producer.trySend(i)
  await world.run('100ms')
  expect(consumer.tryReceive()).toMatchObject({ ok: true })

  for (const reader of [one, two]) {
    const report = await world.run(inspect(reader, two.local.id))
    expect(report.node).toMatchObject({ peerId: two.local.id, label: 'matcher', version: '1.2.3', addresses: two.local.addresses })
    expect(report.node.startedAt).toBe(two.discovery.me.startedAt)
    expect(new Set(report.links.map(({ peerId }) => peerId))).toEqual(new Set([one.local.id, three.local.id]))
    for (const { rtt, transport, relay } of report.links) {
      expect(rtt).toBeGreaterThan(0)
      expect([transport, relay]).toEqual(['quic', undefined])
    }
    const [stream] = report.streams
    expect(report.streams).toHaveLength(1)
    expect(stream).toMatchObject({ name: 'ticks', id: Ticks.id, role: 'producer', isOnline: true, bufferSize: 10 })
    expect(stream?.total).toEqual({ items: 30, bytes: producer.stats.bytes, dropped: 15 })
    expect(stream?.peers.find(({ peerId }) => peerId === three.local.id)).toMatchObject({
      isConnected: true,
      queued: 9,
      total: { dropped: 15 },
    })
  }
  const [stream] = (await world.run(inspect(one, three.local.id))).streams
  expect(stream).toMatchObject({ role: 'consumer', total: { items: 1 }, peers: [{ peerId: two.local.id, queued: 5 }] })
})

test('rates are those of the time that was measured', async () => {
  await using world = simWorld({ seed: 'rates' })
  const [one, two] = (await nodes(world, 2)) as [Network, Network]
  const producer = two.streams.produce(Ticks)
  const consumer = one.streams.consume(Ticks)
  await world.run(producer.when.subscribed())
  void (async () => {
    for await (const tick of consumer) expect(tick).toBe(7)
  })()
  const send = (): void => {
    producer.trySend(7)
    two.discovery.endpoint.clock.after(10, send)
  }
  send()
  await world.run('3s')
  const { streams } = await world.run(inspect(one, two.local.id, { measure: '2s' }))
  expect(streams[0]?.rate?.items).toBeGreaterThan(90)
  expect(streams[0]?.rate?.items).toBeLessThan(110)
  expect(streams[0]?.peers[0]?.rate?.items).toBeCloseTo(streams[0]?.rate?.items as number, 0)
})

test('a group says how many more voters it may lose', async () => {
  await using world = simWorld({ seed: 'groups' })
  const all = await nodes(world, 4)
  const groups = all.map(({ groups: own }) =>
    own.join({ key: groupKey('k'), name: 'leaders', consensus: { preset: 'fast', maxVoters: 3 } }),
  )
  await world.run(groups[0]!.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === 3))
  const reader = all.find((_, i) =>
    groups[i]!.members.value.every(({ peerId, standing }) => peerId !== all[i]!.local.id || standing !== 'voter'),
  )!
  const leader = groups.find(({ isLeader }) => isLeader)!.leader!
  const read = async (): Promise<unknown> => (await world.run(inspect(reader, leader))).groups[0]
  expect(await read()).toMatchObject({
    name: 'leaders',
    kind: 'group',
    role: 'leader',
    leader,
    voters: { total: 3, up: 3, needed: 2 },
    mayLose: 1,
  })

  const victim = groups[0]!.members.value.find(({ peerId, standing }) => standing === 'voter' && peerId !== leader)!.peerId
  await world.run(groups[all.indexOf(reader)]!.close()) // a learner would take the victim's place
  world.crash(all.find(({ local }) => local.id === victim)!)
  await world.run('2s')
  expect(await read()).toMatchObject({
    mayLose: 0,
    members: expect.arrayContaining([expect.objectContaining({ peerId: victim, isReachable: false })]),
  })
})

test('another program opens a collection by what its owner says, whatever consensus options it has', async () => {
  await using world = simWorld({ seed: 'collections' })
  const [one, two, three] = (await nodes(world, 3)) as [Network, Network, Network]
  const prices = one.collections.writer(Prices)
  two.collections.writer(Prices)
  await world.run(prices.insert('ETH', 3200))
  const { collections, groups } = await world.run(inspect(three, one.local.id))
  const [found] = collections
  expect(found).toMatchObject({ name: 'prices', kind: 'map', size: 1, isCurrent: true, version: prices.version, group: prices.group.id })
  expect(groups).toMatchObject([{ id: prices.group.id, name: 'prices', kind: 'map' }])

  const replica = three.collections.reader(defineMap<string, number>(found!.name!, undefined, found!.definition.options))
  await world.run(replica.when.online())
  expect([...replica]).toEqual([['ETH', 3200]])
  expect(replica.group.status().members.find(({ peerId }) => peerId === three.local.id)?.standing).toBe('observer')
})

test('the catalog shows labels and names, unless a node withholds them; a secret hides its collection', async () => {
  await using world = simWorld({ seed: 'names' })
  const [one, two] = (await nodes(world, 2, { discovery: { about: { label: 'a\u001b[2J\nb' } } })) as [Network, Network]
  const shy = await world.node('net', { discovery: { about: false, bootstrap: one.local.addresses } })
  for (const node of [two, shy]) {
    node.streams.produce(Ticks)
    node.collections.writer(Prices)
    node.collections.writer(defineMap('hidden', undefined, { secret: 's' }))
  }
  await world.run(one.discovery.catalog.until((catalog) => [two, shy].every(({ local }) => catalog.get(local.id)?.groups.size === 2)))
  const about = one.discovery.catalog.value.get(two.local.id)?.about
  expect(about?.label).toBe('a [2J b')
  expect([...about!.names.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1))).toEqual([
    { kind: 'map', name: 'prices' },
    { kind: 'stream', name: 'ticks' },
  ])
  expect(one.discovery.catalog.value.get(shy.local.id)?.about).toEqual({
    label: undefined,
    version: undefined,
    mosaik: undefined,
    names: new Map(),
  })
  const { streams, collections, node } = await world.run(inspect(one, shy.local.id))
  expect([node.label, streams[0]?.name, collections[0]?.name]).toEqual([undefined, undefined, undefined])
  expect(one.discovery.catalog.value.get(two.local.id)?.tickets).toEqual([])
})

describe('who may ask', () => {
  test('nobody where it is turned off, but the node itself', async () => {
    await using world = simWorld({ seed: 'off' })
    const [one, two] = (await nodes(world, 2, { inspect: false })) as [Network, Network]
    expect(await world.run(codeOf(inspect(one, two.local.id)))).toBe('ERR_NOT_SERVED')
    expect((await world.run(inspect(one, one.local.id))).node.peerId).toBe(one.local.id)
  })

  test('only who holds the ticket that the node wants', async () => {
    await using world = simWorld({ seed: 'tickets' })
    const { createTicket, uniqueId } = await import('@mosaik/core')
    const operators = { class: uniqueId('operator'), signature: uniqueId('any'), validate: () => 'never' as const }
    const [one, two] = (await nodes(world, 2, { inspect: { requireTicket: operators } })) as [Network, Network]
    expect(await world.run(codeOf(inspect(one, two.local.id)))).toBe('ERR_NOT_ALLOWED')
    one.discovery.addTicket(createTicket('operator', 'me'))
    await world.run('1s')
    expect((await world.run(inspect(one, two.local.id))).node.peerId).toBe(two.local.id)
  })

  test('not with a requireTicket that is no validator', async () => {
    await using world = simWorld({ seed: 'no validator' })
    await expect(nodes(world, 1, { inspect: { requireTicket: 'operator' } })).rejects.toThrow('requireTicket is not a ticket validator')
  })

  test('not without end: one peer gets some at once, then four a second', async () => {
    await using world = simWorld({ seed: 'often' })
    const [one, two] = (await nodes(world, 2)) as [Network, Network]
    const outcomes: unknown[] = []
    for (let i = 0; i < 100; i++) outcomes.push(await world.run(codeOf(inspect(one, two.local.id))))
    expect(outcomes.filter((outcome) => outcome === 'ERR_BUSY').length).toBeGreaterThan(10)
    await world.run('5s')
    expect(await world.run(codeOf(inspect(one, two.local.id)))).toBe('no error')
  })

  test('not on many links at a time', async () => {
    await using world = simWorld({ seed: 'links' })
    const [one, two] = (await nodes(world, 2)) as [Network, Network]
    const { endpoint } = one.discovery
    const links: Link[] = []
    for (let i = 0; i < 6; i++)
      links.push(createLink(await world.run(endpoint.open(two.local.id, PROTOCOL)), { clock: endpoint.clock, firstMessageMs: 0 }))
    await world.run('1s')
    expect(links.filter(({ ended }) => ended?.code === 429)).toHaveLength(2)
    await world.run('30s')
    expect(links.every(({ ended }) => ended !== undefined)).toBe(true)
  })
})
