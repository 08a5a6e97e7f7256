import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { COPIES_PER_NODE, ON_CLIENT } from '../forms.ts'
import { CollectionWorld, type Node, outcome } from '../group/world.ts'
import { alone, brief, collected, counted, fork, Numbers, trio } from './maps.ts'

const keysOf = (map: Numbers): string => [...map.keys()].join(' ')

describe('a ttl', () => {
  it('ends an entry on every member, never early and at most 1 s late', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('ttl')
    const { nodes, maps } = await trio(world)
    const { version } = await world.run(maps[1].insert('a', 1, { ttl: '10s' }))
    const [events, changes] = [collected(maps[1].watch({ since: version })), collected(maps[1].changes())]
    await world.pass(9_950)
    expect(maps.map((map) => [map.get('a'), map.version])).toEqual(Array(3).fill([1, version]))
    await world.pass(1_000)
    expect(maps.map(({ size }) => size)).toEqual([0, 0, 0])
    expect(events.map(brief)).toEqual(['expire a:1>-'])
    expect(changes).toEqual([{ type: 'write', version: maps[0].version, method: 'remove', key: 'a', result: 1 }])
    expect(nodes.map((node) => counted(node, 'map_expired') / COPIES_PER_NODE)).toEqual([1, 1, 1])
  })

  it('is replaced, kept or set once, as each write promises', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('rules')
    const map = await alone(world)
    const [short, long] = [{ ttl: '5s' }, { ttl: '1m' }] as const
    const names = ['insert', 'extend', 'exchange', 'tx', 'update', 'given', 'increment', 'expire', 'never', 'removed', 'failed']
    await world.run(map.extend(names.map((name) => [name, 1]), short)) // prettier-ignore
    const results = await world.run(
      Promise.all([
        map.insert('insert', 2),
        map.extend([['extend', 2]], long),
        map.compareExchange('exchange', 1, 2),
        map.compareExchange('failed', 5, 2, long),
        map.compareExchange('nx', undefined, 2, short),
        map.transaction((tx) => (tx.insert('tx', 2), tx.insert('tx2', 2, short))),
        map.update('update', () => 2),
        map.update('given', () => 2, long),
        map.increment('increment', 1, long),
        map.increment('created', 1, short),
        map.expire('expire', '1m'),
        map.expire('never', 'never'),
        map.expire('missing', '1h'),
        map.remove('removed'),
        map.increment('removed'),
      ]),
    )
    expect(results.map(({ result }) => result)).toEqual([1, 1, true, false, true, undefined, 2, 2, 2, 1, true, true, false, 1, 1])
    await world.pass(6_000)
    expect(keysOf(map)).toBe('exchange expire extend given insert never removed tx')
    await world.run(Promise.all([map.insert('gone', 1, short), map.removeRange({ prefix: 'go' }), map.increment('gone')]))
    await world.pass(60_000)
    expect(keysOf(map)).toBe('exchange gone insert never removed tx')
    await world.run(Promise.all([map.insert('a', 1, { ...short, lease: true }), map.clear(), map.increment('a')]))
    await world.pass(10_000)
    expect(keysOf(map)).toBe('a')
  })

  it('is checked before anything is sent', async () => {
    await using world = new CollectionWorld('checks')
    const map = await alone(world)
    const calls = [
      map.insert('a', 1, { ttl: 0 }),
      map.extend([], { ttl: 'soon' as never }),
      map.increment('a', 1, { lease: 1 as never }),
      map.update('a', () => 1, { ttl: Infinity }),
      map.expire('a', undefined as never),
    ]
    expect(await Promise.all(calls.map(outcome))).toEqual(Array(5).fill('ERR_INVALID_OPTION'))
  })

  it('goes on in a snapshot, under a new leader and after a restart from disk', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('stores')
    const open = (node: Node): Numbers => {
      const storage = fileLog('/data', { disk: world.sim.disk(node.id).mount({ clock: node.endpoint.clock }) })
      return node.collections.writer(Numbers, { storage, retention: { entries: 16 } })
    }
    const first = await world.node()
    const before = open(first)
    await world.run(Promise.all([before.insert('ttl', 1, { ttl: '1m' }), before.insert('leased', 1, { lease: true })]))
    for (let i = 0; i < 100; i++) await world.run(before.increment('n'))
    await world.pass(20_000)
    world.crash(first)
    world.sim.disk(first.id).killAll()
    const map = open(await world.restart(first))
    await world.run(map.when.online())
    expect(Object.fromEntries(map)).toEqual({ leased: 1, n: 100, ttl: 1 })
    const late = open(await world.node())
    await world.together(map, late)
    await world.run(map.close())
    await world.pass(25_000)
    expect(keysOf(late)).toBe('n ttl')
    await world.pass(20_000)
    expect(keysOf(late)).toBe('n')
  })
})

describe('a leased entry', () => {
  it('stays while its handle lives, ends at once with close, and after leaseTimeout with a crash', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('lease')
    const { nodes, maps } = await trio(world)
    const [map, , crashing] = maps
    const closing = nodes[1].collections.writer(Numbers)
    await world.run(closing.extend([['closing', 1], ['taken', 1]], { lease: true })) // prettier-ignore
    await world.run(closing.insert('both', 1, { lease: true, ttl: '5s' }))
    await world.run(crashing.transaction((tx) => tx.insert('crashing', 1, { lease: true })))
    await world.run(Promise.all([map.insert('taken', 2), map.update('closing', () => 2), map.expire('crashing', '1h')]))
    await world.pass(30_000)
    const events = collected(map.watch())
    await world.run(closing.close())
    await world.pass(20)
    world.crash(nodes[2])
    await world.pass(4_000)
    expect(events.map(brief)).toEqual(['reset closing:->2 crashing:->1 taken:->2', 'expire closing:2>-'])
    await world.pass(3_000)
    expect(keysOf(map)).toBe('taken')
  })

  it('costs no renewal once it is gone', async () => {
    await using world = new CollectionWorld('idle')
    const map = await alone(world)
    await world.run(Promise.all([map.insert('a', 1, { lease: true }), map.remove('a')]))
    await world.pass(3_000)
    const committed = map.group.committed.value
    await world.pass(30_000)
    expect([map.group.committed.value, counted(world.nodes[0]!, 'leases_active')]).toEqual([committed, 0])
  })

  it.each([
    ['the log', 0],
    ['a snapshot', 100],
  ])('is inserted again where the key is free, when its owner wakes up and catches up from %s', { tags: ['slow'] }, async (_, writes) => {
    await using world = new CollectionWorld('laptop')
    const [map] = (await trio(world, { retention: { entries: 16 } })).maps
    const node = await world.node({ retention: { entries: 16 } })
    const laptop = node.collections.writer(Numbers, { preference: 'observer' })
    await world.run(laptop.extend(['free', 'taken', 'removed', 'dropped', 'updated', 'timed'].map((key) => [key, 1]), { lease: true })) // prettier-ignore
    await world.run(laptop.insert('over', 1, { lease: true, ttl: '8s' }))
    await world.run(Promise.all([map.remove('removed'), map.increment('updated'), map.expire('timed', '30s')]))
    await world.level(map, laptop)
    world.sim.pause(node.endpoint)
    await world.pass(10_000)
    expect(map.size).toBe(0)
    for (let i = 0; i <= writes; i++) await world.run(map.insert('taken', 7))
    world.sim.resume(node.endpoint)
    await world.run(laptop.remove('dropped'))
    await world.pass(5_000)
    expect(Object.fromEntries(map)).toEqual({ free: 1, taken: 7, timed: 1, updated: 2 })
    await world.pass(17_000)
    expect(keysOf(map)).toBe('free taken updated')
    await world.run(laptop.close())
    await world.pass(100)
    expect(keysOf(map)).toBe('taken')
  })

  it(
    'rejects with ERR_LEASE_LOST if its owner learns of the write only from a snapshot, in which it has ended',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('unseen')
      const [map] = (await trio(world, { retention: { entries: 16 } })).maps
      const node = await world.node({ retention: { entries: 16 } })
      const owner = node.collections.writer(Numbers, { preference: 'observer', leaseTimeout: '1s' })
      await world.run(owner.insert('a', 1, { lease: true }))
      const others = world.nodes.filter((each) => each !== node).map(({ endpoint }) => endpoint)
      const heal = world.sim.partition(others, [node.endpoint], { oneWay: true })
      const write = outcome(owner.insert('b', 1, { lease: true }))
      await world.pass(50)
      expect(keysOf(map)).toBe('a b')
      world.sim.pause(node.endpoint)
      await world.pass(3_000)
      for (let i = 0; i < 100; i++) await world.run(map.increment('n'))
      for (const other of others) world.sim.breakConnection(node.endpoint, other)
      heal()
      world.sim.resume(node.endpoint)
      expect(await world.run(write)).toBe('ERR_LEASE_LOST')
      await world.pass(2_000)
      expect(keysOf(map)).toBe('a n')
    },
  )

  it('is not inserted again after a transaction of its owner has removed it while the lease was lost', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('removed')
    const [map] = (await trio(world)).maps
    const node = await world.node()
    const owner = node.collections.writer(Numbers, { preference: 'observer', leaseTimeout: '1s' })
    await world.run(owner.extend(['blind', 'checked', 'conflict'].map((key) => [key, 1]), { lease: true })) // prettier-ignore
    const heal = world.partition(node)
    await world.run(map.insert('flag', 1))
    const calls = [
      owner.transaction((tx) => tx.remove('blind')),
      owner.transaction((tx) => tx.get('other') ?? tx.remove('checked')),
      owner.transaction((tx) => tx.get('flag') ?? tx.remove('conflict')),
    ]
    await world.pass(3_000)
    heal()
    await world.run(Promise.all(calls))
    await world.pass(5_000)
    expect(keysOf(map)).toBe('conflict flag')
  })

  it('is not inserted again after its owner has removed it by a comparison while there was no leader', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('leaderless')
    const { nodes, maps } = await trio(world)
    const owner = nodes[2].collections.writer(Numbers, { leaseTimeout: '2s' })
    await world.run(owner.extend(['exchanged', 'updated', 'kept'].map((key) => [key, 1]), { lease: true })) // prettier-ignore
    const heals = [world.partition(nodes[0]), world.partition(nodes[1])]
    const calls = [owner.compareExchange('exchanged', 1), owner.update('updated', () => undefined), owner.compareExchange('kept', 2)]
    await world.pass(3_000)
    for (const heal of heals) heal()
    expect((await world.run(Promise.all(calls))).map(({ result }) => result)).toEqual([true, undefined, false])
    await world.pass(5_000)
    expect([keysOf(maps[0]), counted(nodes[2], 'leases_lost')]).toEqual(['kept', 1])
  })

  it(
    'follows the writes that reached it before its lease ended, although its owner had given the lease up',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('late')
      const [map] = (await trio(world)).maps
      const node = await world.node()
      const owner = node.collections.writer(Numbers, { preference: 'observer', leaseTimeout: '1s' })
      await world.run(owner.extend(['removed', 'raised', 'borrowed'].map((key) => [key, 1]), { lease: true })) // prettier-ignore
      const heal = world.partition(node)
      await world.run(Promise.all([map.remove('removed'), map.increment('raised')]))
      await world.pass(3_000)
      expect([map.size, counted(node, 'leases_lost')]).toEqual([0, 1])
      await world.run(Promise.all([map.insert('borrowed', 7), map.remove('borrowed')]))
      heal()
      await world.pass(5_000)
      expect(Object.fromEntries(map)).toEqual({ borrowed: 1, raised: 2 })
    },
  )

  it(
    'is not inserted again after a transaction of its owner has removed it while the next lease was being opened',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('opening')
      const { nodes, maps } = await trio(world)
      const node = await world.node()
      const owner = node.collections.writer(Numbers, { preference: 'observer', leaseTimeout: '1s' })
      await world.run(owner.extend(['kept', 'removed'].map((key) => [key, 1]), { lease: true })) // prettier-ignore
      const heal = world.partition(node)
      await world.pass(3_000)
      heal()
      // The leader has the next lease before the owner learns of it.
      while (counted(nodes[0], 'leases_active') === 0) await world.pass(1)
      expect(owner.size).toBe(0)
      await world.run(owner.transaction((tx) => tx.remove('removed')))
      await world.pass(5_000)
      expect(keysOf(maps[0])).toBe('kept')
    },
  )

  it('keeps the order of calls that were made while the lease ran out', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('order')
    const [map] = (await trio(world)).maps
    const node = await world.node()
    const owner = node.collections.writer(Numbers, { preference: 'observer', leaseTimeout: '1s' })
    const lease = { lease: true }
    await world.run(owner.extend([['a', 1], ['b', 1]], lease)) // prettier-ignore
    const heal = world.partition(node)
    const calls = [owner.insert('a', 2, lease), owner.remove('b'), owner.insert('c', 1, lease), owner.remove('c'), owner.remove('d')]
    const last = owner.insert('d', 1, lease)
    await world.pass(3_000)
    heal()
    await world.run(Promise.all([...calls, last]))
    expect(Object.fromEntries(owner)).toEqual({ a: 2, d: 1 })
    await world.pass(5_000)
    expect(Object.fromEntries(map)).toEqual({ a: 2, d: 1 })
  })
})

describe('a merge of two lineages', () => {
  it('adds increments, lets a write beat an expiry, counts a ttl anew, and may tear a transaction', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('fork')
    const three = await trio(world)
    const [ours, , theirs] = three.maps
    await world.run(Promise.all([ours.increment('n', 10), ours.extend([['written', 1], ['renewed', 1], ['expired', 1]], { ttl: '20s' })])) // prettier-ignore
    const merge = await fork(world, three)
    const changes = collected(ours.changes())
    await world.run(Promise.all([ours.increment('n', 1), ours.update('both', () => 1), theirs.increment('n', 100)]))
    await world.run(Promise.all([theirs.insert('written', 2), theirs.expire('renewed', '1m'), theirs.insert('new', 1, { ttl: '1m' })]))
    await world.run(theirs.transaction((tx) => (tx.insert('both', 2), tx.insert('torn', 2))))
    await world.pass(30_000)
    await merge()
    for (const map of three.maps) expect(Object.fromEntries(map)).toEqual({ both: 1, n: 111, new: 1, renewed: 1, torn: 2, written: 2 })
    expect(changes.at(-1)).toMatchObject({ type: 'reset', ...(!ON_CLIENT && { displaced: [{ key: 'both', kept: 1, value: 2 }] }) })
    await world.pass(45_000)
    expect(ours.size).toBe(6)
    await world.pass(16_000)
    expect(keysOf(ours)).toBe('both n torn written')
  })

  it('leaves the leased entries of living owners, after each side has dropped those of the other', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('presence')
    const three = await trio(world)
    const [ours, , theirs] = three.maps
    await world.run(Promise.all([ours.insert('ours', 1, { lease: true }), theirs.insert('theirs', 1, { lease: true })]))
    const merge = await fork(world, three)
    await world.pass(10_000)
    expect([keysOf(ours), keysOf(theirs)]).toEqual(['ours', 'theirs'])
    const events = collected(ours.watch({ prefix: 'ours' }))
    await merge()
    await world.pass(10_000)
    expect(three.maps.map(keysOf)).toEqual(Array(3).fill('ours theirs'))
    expect(events.map(({ type }) => type)).toEqual(ON_CLIENT ? ['reset', 'reset'] : ['reset']) // a merge replaces a client's copies
    await world.run(theirs.close())
    await world.pass(100)
    expect(keysOf(ours)).toBe('ours')
  })
})
