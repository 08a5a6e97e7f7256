import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineTopic } from '../../src/index.ts'
import { append, collect, members, metric, ordersOf } from './topic-kit.ts'
import { CollectionWorld, type Node, outcome } from './world.ts'

describe('append', () => {
  it('numbers the entries from 0, alike on every member', async () => {
    await using world = new CollectionWorld('append')
    const [a, b, c] = await members(world, 3)
    expect([a.topic.start, a.topic.end]).toEqual([0, 0])
    const changes = c.topic.changes()[Symbol.asyncIterator]()
    expect([await append(world, a.topic, 'ab'), await append(world, b.topic, 'c')]).toEqual([[0, 1], [2]])
    const before = b.topic.snapshot()
    await append(world, b.topic, 'd')
    for (const { topic } of [a, b, c]) expect(await world.run(collect(topic.read({ to: 4 })))).toBe('0a 1b 2c 3d')
    expect([[...before], c.topic.end, metric(c.node, 'size')]).toEqual([['a', 'b', 'c'], 4, ['4']])
    expect((await changes.next()).value).toMatchObject({ type: 'write', method: 'append', value: 'a', result: 0 })
  })

  it('returns the position of the entry with the same id, for as long as that entry is kept', async () => {
    await using world = new CollectionWorld('ids')
    const [{ topic, warnings }] = await members(world, 1, { retention: { entries: 2 } })
    const positions = []
    for (const id of 'xyxzxy') positions.push((await world.run(topic.append(id, { id, timeout: '1s' }))).result)
    expect([positions, warnings]).toEqual([[0, 1, 0, 2, 3, 4], []])
  })

  it('checks values against the schema, and gives each reader its own copy', async () => {
    await using world = new CollectionWorld('schema')
    const topic = (await world.node()).collections.writer(
      defineTopic('typed', z.object({ n: z.number(), tag: z.string().default('none') })),
    )
    expect(await world.run(outcome(topic.append({ n: 'one' } as never)))).toBe('ERR_INVALID_DATUM')
    await world.run(topic.append({ n: 1 }))
    for await (const { value } of topic.read({ to: 1 })) value.n++
    expect([...topic.snapshot()]).toEqual([{ n: 1, tag: 'none' }])
  })

  it('refuses invalid arguments at once', async () => {
    await using world = new CollectionWorld('invalid')
    const [{ topic }] = await members(world, 1)
    const calls = [
      ...['', 'x'.repeat(1_025), '\ud800'].flatMap((name) => [
        () => topic.append('a', { id: name }),
        () => topic.seek(name, 0),
        () => topic.consume(name, () => {}),
      ]),
      ...[-1, 0.5].flatMap((at) => [
        () => topic.seek('c', at),
        () => topic.read({ from: at }),
        () => topic.read({ to: at }),
        () => topic.consume('c', () => {}, { from: at }),
      ]),
      () => topic.consume('c', undefined as never),
      () => ordersOf({ retention: { entries: -1 } }),
    ]
    for (const call of calls) expect(await outcome(Promise.try<unknown, []>(call)), String(call)).toBe('ERR_INVALID_OPTION')
  })
})

describe('retention', () => {
  it.each([{ entries: 2 }, { bytes: 5 }, { entries: 9, bytes: 4, age: '1h' }] as const)(
    'of %o removes the oldest entries, whatever the cursors',
    async (retention) => {
      await using world = new CollectionWorld('limits')
      const [{ topic }] = await members(world, 1, { retention })
      await world.run(topic.seek('slow', 0))
      await append(world, topic, 'abcde')
      expect([topic.start, topic.end, [...topic.snapshot()]]).toEqual([3, 5, ['d', 'e']])
    },
  )

  it('keeps 64 MiB by default, and `Infinity` lifts that', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('default')
    const { collections } = await world.node()
    const [usual, lifted] = [{ entries: 99 }, { bytes: Infinity }].map((retention) =>
      collections.writer(defineTopic('large', undefined, { retention })),
    )
    const value = new Uint8Array(8 * 2 ** 20 - 5) // its CBOR has a header of 5 bytes
    for (let i = 0; i < 9; i++) await world.run(usual!.append(value))
    expect(usual!.start).toBe(1)
    await world.run(lifted!.append(value))
    expect([usual!.start, usual!.end]).toEqual([1, 10])
  })

  it('is not part of the id: the limits that were named last apply', async () => {
    await using world = new CollectionWorld('last')
    const [{ topic }] = await members(world, 1, { retention: { entries: Infinity, age: Infinity } })
    const other = (await world.node()).collections.writer(ordersOf({ retention: { entries: 1, age: '1s' } }))
    await append(world, topic, 'ab')
    await append(world, other, 'c')
    await append(world, topic, 'd')
    await world.pass(5_000)
    expect([...other.snapshot()]).toEqual(['c', 'd'])
  })

  it('removes an entry no earlier than its age and at most 1 s later, whatever the wall clocks say', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('age')
    const all = await members(world, 3, { retention: { age: '1m' } })
    const [{ topic }] = all
    await append(world, topic, 'a')
    for (const { node } of all) world.sim.stepClock(node.endpoint, 30_000)
    await world.pass(10_000)
    await append(world, topic, 'b')
    const { version } = topic
    await world.pass(49_900)
    expect([topic.start, topic.version]).toEqual([0, version])
    await world.pass(1_000)
    expect(topic.start).toBe(1)
    expect(topic.version.index).toBeGreaterThan(version.index)
    await world.pass(10_100)
    expect(all.map((each) => [each.topic.start, each.topic.end])).toEqual(all.map(() => [2, 2]))
  })
})

describe('read', () => {
  it('yields a range, and waits for entries that are not there yet', async () => {
    await using world = new CollectionWorld('range')
    const [{ topic }] = await members(world, 1)
    await append(world, topic, 'abc')
    const reads = [
      { from: 1, to: 2 },
      { from: 2, to: 5 },
      { from: 4, to: 6 },
      { from: 2, to: 2 },
    ].map((range) => collect(topic.read(range)))
    await world.pass(100)
    await append(world, topic, 'defg')
    expect(await world.run(Promise.all(reads))).toEqual(['1b', '2c 3d 4e', '4e 5f', ''])
  })

  it('starts at the oldest entry, and reports the entries that it has missed', async () => {
    await using world = new CollectionWorld('missed')
    const [{ topic, node }] = await members(world, 1, { retention: { entries: 2 } })
    await append(world, topic, 'abcd')
    const late = (await world.node()).collections.reader(ordersOf())
    expect(await world.run(collect(late.read({ to: 4 })))).toBe('2c 3d')
    expect([await collect(topic.read({ from: 0, to: 4 })), await collect(topic.read({ from: 0, to: 1 }))]).toEqual(['2c-2 3d', ''])
    const slow = topic.read({ to: 8 })
    await slow[Symbol.asyncIterator]().next()
    await append(world, topic, 'efgh')
    expect([await collect(slow), metric(node, 'missed')]).toEqual(['6g-3 7h', ['6']])
  })

  it("ends with its handle, and rejects with its signal's reason", async () => {
    await using world = new CollectionWorld('ends')
    const [{ topic, node }] = await members(world, 1)
    const other = node.collections.reader(ordersOf())
    const abort = new AbortController()
    const reads = Promise.allSettled([collect(other.read()), collect(topic.read({ signal: abort.signal }))])
    await append(world, topic, 'a')
    await world.pass(10)
    abort.abort('enough')
    await world.run(other.close())
    expect(await reads).toMatchObject([{ value: '0a' }, { reason: 'enough' }])
  })
})

it('keeps entries, ids, cursors and ages on disk across a restart, and passes them on in a snapshot', { tags: ['slow'] }, async () => {
  await using world = new CollectionWorld('disk')
  const Orders = ordersOf({ retention: { entries: 3, age: '2m' } })
  const open = (node: Node) =>
    node.collections.writer(Orders, {
      storage: fileLog('/data', { disk: world.sim.disk('a').mount({ clock: node.endpoint.clock }) }),
      retention: { entries: 4 },
    })
  const first = await world.node()
  const before = open(first)
  await world.run(before.seek('c', 38))
  for (let i = 0; i < 40; i++) await world.run(before.append('x', { id: `${i}` }))
  await world.pass(1_000)
  world.crash(first)
  world.sim.disk('a').cutPower()
  const topic = open(await world.restart(first))
  const node = await world.node()
  const reader = node.collections.reader(Orders)
  await world.together(topic, reader)
  expect(node.endpoint.metrics.text()).toMatch(/^mosaik_collections_syncs_started\S* [1-9]/m)
  for (const each of [topic, reader])
    expect([await collect(each.read({ to: 40 })), [...each.cursors]]).toEqual(['37x 38x 39x', [['c', 38]]])
  await world.pass(100_000)
  expect((await world.run(topic.append('y', { id: '38' }))).result).toBe(38)
  await world.pass(25_000)
  expect([topic.start, reader.start]).toEqual([40, 40])
})
