import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { z } from 'zod'
import {
  defineCell,
  defineLocks,
  defineMap,
  defineOnce,
  definePriorityQueue,
  defineSet,
  defineTopic,
  defineVec,
  defineWorkQueue,
  openDatabase,
} from '../../src/index.ts'
import { current, expectLimit, failure, inForkingWorld, inWorld, names } from './kit.ts'

const [Orders, Locks, Jobs, Events] = [defineMap('orders'), defineLocks('locks'), defineWorkQueue('jobs'), defineTopic('events')]
const decimal = { encode: (n) => Buffer.from(`${n}`), decode: (bytes) => BigInt(Buffer.from(bytes).toString()) }

it(
  'a member holds collections that it has never opened, by log and by snapshot, and reads them with their codecs later',
  inWorld(async (world) => {
    const open = (db) => ({
      map: db.writer(defineMap('map', { key: decimal, value: decimal })),
      vec: db.writer(defineVec('vec', decimal)),
      set: db.writer(defineSet('set', decimal)),
      cell: db.writer(defineCell('cell', decimal)),
      once: db.writer(defineOnce('once', decimal)),
      ranks: db.writer(definePriorityQueue('ranks', { key: decimal, value: decimal }, { capacity: 2 })),
      jobs: db.writer(defineWorkQueue('jobs', { data: decimal, result: decimal })),
      topic: db.writer(defineTopic('topic', decimal)),
    })
    const [a, b] = await world.three({ retention: { entries: 4 } })
    const own = open(a)
    expect(a.list()).toEqual([])
    own.jobs.work(({ data }) => 2n * data)
    await own.map.extend(Array.from({ length: 5_000 }, (_, i) => [BigInt(i), 10n ** 200n]))
    await Promise.all([
      own.vec.extend([1n, 2n]),
      own.set.insert(3n),
      own.cell.write(4n),
      own.once.write(5n),
      own.ranks.extend([
        [1, 6n, 7n],
        [2, 8n, 9n],
      ]),
      own.topic.append(1n),
      own.jobs.add(21n, { id: 'j' }),
    ])
    const results = await Promise.all([own.map.insert(1n, 2n), own.vec.popBack(), own.cell.compareExchange(4n, 5n), own.ranks.popMax()])
    expect(results.map(({ result }) => result)).toEqual([10n ** 200n, 2n, true, [2, 8n, 9n]])
    for (let i = 0; i < 40; i++) await own.set.insert(3n)
    for (const db of [b, await world.database()]) {
      const { map, vec, set, cell, once, ranks, jobs, topic } = open(db)
      expect([
        map.size,
        map.get(1n),
        vec.indexOf(1n),
        [...set],
        set.has(3n),
        cell.get(),
        once.get(),
        [...ranks],
        [...topic.snapshot()],
        await jobs.result('j'),
      ]).toEqual([5_000, 2n, 0, [3n], true, 5n, 5n, [[1, 6n, 7n]], [1n], 42n])
      expect(db.list()).toContainEqual({ name: 'vec', version: undefined, kind: 'vec', entries: 1, bytes: expect.any(Number) })
    }
    expect(world.warnings).toEqual([])
  }),
)

it(
  'a value that a codec cannot read is stored; reading it throws, and removing it works',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const coded = b.writer(defineMap('orders', { value: decimal }))
    await coded.when.reaches(a.writer(Orders).insert('x', Buffer.from('tea')))
    expect(() => coded.get('x')).toThrow('codec')
    const removal = await coded.remove('x')
    expect(coded.size).toBe(0)
    expect(() => removal.result).toThrow('codec')
  }),
)

it(
  'a collection that is opened again takes the new schema',
  inWorld(async (world) => {
    const db = await world.database()
    const first = db.writer(defineMap('orders', { value: z.object({ a: z.number() }) }))
    await first.insert('x', { a: 1 })
    expect(first.get('x')).toEqual({ a: 1 })
    await first.close()
    expect(db.reader(defineMap('orders', { value: z.object({ a: z.number(), b: z.number().default(2) }) })).get('x')).toEqual({
      a: 1,
      b: 2,
    })
  }),
)

it(
  'options that belong elsewhere are refused, with the place for them',
  inWorld(async (world) => {
    const db = await world.database()
    const { collections } = world.nodeOf(db)
    expect(openDatabase(collections, 'shop')).toBe(db)
    expect(() => openDatabase(collections, 'shop', { secret: 'late' })).toThrow('secret differs')
    expect(() => openDatabase(collections, 'other', { sync: { fetchBatchSize: 5 } })).toThrow('fetchBatchSize')
    for (const requireTicket of ['pass', {}, [() => true]])
      expect(() => openDatabase(collections, 'other', { requireTicket })).toThrow(
        expect.objectContaining(failure('ERR_INVALID_OPTION', 'requireTicket')),
      )
    expect(() => db.writer(defineMap('m', {}, { consensus: 'fast' }))).toThrow('network.database("shop", { consensus')
    expect(() => db.reader(Orders, { preference: 'observer' })).toThrow('network.database("shop", { preference')
    expect(() => db.writer(definePriorityQueue('p', { priority: decimal }))).toThrow('priorities')
    await db.close()
    expect(() => db.writer(Orders)).toThrow('the database shop is closed')
    await openDatabase(collections, 'shop').writer(Orders).insert(1, 1)
  }),
)

it(
  'members with different timing form one steady group, and another secret is another database',
  inWorld(async (world) => {
    const all = [
      await world.database({ consensus: {} }),
      await world.database(),
      await world.database({ consensus: { heartbeatInterval: '1s', electionTimeout: '5s' } }),
    ]
    await world.sleep(15_000)
    let outages = 0
    for (const db of all)
      db.group.when.offline().then(
        () => outages++,
        () => {},
      )
    for (let i = 0; i < 30; i++) await Promise.all([all[i % 3].writer(Orders).increment('n'), world.sleep(100 * i)])
    expect([outages, all[0].reader(Orders).get('n')]).toEqual([0, 30])
    expect(names(await world.database({ secret: 'other' }))).toEqual([])
  }),
)

it(
  'another kind under the same name is refused until a drop, and another version is another collection',
  inWorld(async (world) => {
    const db = await world.database()
    const [map, vec] = [db.writer(Orders), db.writer(defineVec('orders'))]
    await map.insert(1, 1)
    await expect(vec.pushBack(1)).rejects.toMatchObject(failure('ERR_MACHINE_MISMATCH', 'kind map, but is used as vec'))
    expect(() => vec.length).toThrow('kind map')
    await db.writer(defineVec('orders', undefined, { version: 2 })).pushBack(1)
    const changes = map.changes()[Symbol.asyncIterator]()
    expect([(await db.drop('orders')).result, (await db.drop(Orders)).result, map.size, (await changes.next()).value.type]).toEqual([
      true,
      false,
      0,
      'reset',
    ])
    await vec.pushBack(1)
    for (const each of db.list()) await db.drop(each)
    expect(db.list()).toEqual([])
  }),
)

it(
  'a drop waits for locks, workers and consumers, ends the reads of a topic, and repeats no token',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const [locks, jobs, events] = [b.writer(Locks), b.writer(defineWorkQueue('jobs', {}, { concurrency: 1 })), b.writer(Events)]
    const [lock, worker, consumer] = [await locks.acquire('x'), jobs.work(() => {}), events.consume('c', () => {})]
    await events.append(1)
    const reading = Array.fromAsync(events.read()).catch((error) => error)
    for (const name of ['locks', 'jobs', 'events']) await expect(a.drop(name)).rejects.toMatchObject(failure('ERR_CONFLICT', name))
    await Promise.all([lock.release(), worker.close(), consumer.close()])
    for (const name of ['locks', 'jobs', 'events']) await a.drop(name)
    expect(await reading).toMatchObject(failure('ERR_SUPERSEDED', 'a drop'))
    await world.sleep(10_000)
    expect(a.list()).toEqual([])
    world.sim.stepClock(world.nodeOf(b).endpoint, -60_000)
    expect((await locks.acquire('x')).token).toBeGreaterThan(lock.token)
    jobs.work(() => new Promise(() => {}), { concurrency: 5 })
    await Promise.all([jobs.add(1), jobs.add(2)])
    expect(jobs.counts).toMatchObject({ active: 1, waiting: 1 })
  }),
)

it(
  "a handle's version follows its collection, and reaches takes any write",
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const orders = b.reader(Orders)
    const { version } = await a.writer(Orders).insert(1, 1)
    await orders.when.reaches(a.writer(Events).append(1))
    expect([orders.version, b.reader(Events).end]).toEqual([version, 1])
  }),
)

it(
  'the leader keeps the time of collections that nobody has open, and is silent afterwards',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const tenants = Array.from({ length: 600 }, (_, i) => b.writer(defineMap(`tenant ${i}`)))
    const jobs = b.writer(Jobs)
    await jobs.schedule('minutely', { cron: '* * * * *' }, null)
    await Promise.all(tenants.map((map) => map.insert('k', 1, { ttl: '5s' })))
    await b.close()
    const entries = () => a.list().reduce((sum, each) => sum + (each.kind === 'map' ? each.entries : 0), 0)
    await world.sleep(4_000)
    expect(entries()).toBe(600)
    await world.sleep(2_000)
    expect(entries()).toBe(0)
    await world.wait(() => a.list()[0].entries === 1)
    await a.drop(Jobs)
    await world.sleep(2_000)
    const { version } = a
    await world.sleep(60_000)
    expect(a.version).toEqual(version)
  }),
)

it(
  'one entry renews all leases of a node, and they end with it',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    for (let i = 0; i < 150; i++) await b.writer(defineMap(`room ${i}`)).insert('b', 1, { lease: true })
    await world.sleep(3_000)
    const { index } = b.version
    await world.sleep(15_000)
    expect(b.version.index - index).toBe(10)
    expect(
      world
        .nodeOf(b)
        .endpoint.metrics.text()
        .match(/^mosaik_collections_map_size/gm),
    ).toHaveLength(100)
    world.crash(world.nodeOf(b))
    await world.sleep(7_000)
    expect(a.list().filter(({ entries }) => entries > 0)).toEqual([])
  }),
)

it(
  'a flood of writes costs no lease',
  inWorld(async (world) => {
    const [a, b] = await world.three({ consensus: {} })
    world.sim.shapePath(world.nodeOf(b).endpoint, world.nodeOf(a).endpoint, { bandwidth: 8_000_000 })
    const [lock, orders, value, start] = [await b.writer(Locks).acquire('x'), b.writer(Orders), new Uint8Array(500_000), world.sim.now]
    await Promise.all(Array.from({ length: 150 }, () => orders.compareExchange('k', 0, value, { timeout: '1m' })))
    expect(world.sim.now - start).toBeGreaterThan(8_000)
    expect(lock.signal.reason).toBeUndefined()
  }),
)

it(
  'lineages merge collection by collection',
  inForkingWorld(async (world) => {
    const [a, b, c] = await world.three()
    const map = (db, name) => db.writer(defineMap(name))
    for (const name of ['kept', 'dropped', 'gone']) await map(c, name).insert('old', 1)
    const merge = await world.fork(c, a)
    await Promise.all([a.drop('dropped'), a.drop('gone'), map(a, 'kept').insert('k', 'a'), map(a, 'twice').insert(1, 1)])
    await Promise.all([map(c, 'dropped').insert('new', 1), map(c, 'kept').insert('k', 'c'), c.writer(defineVec('twice')).pushBack(1)])
    const events = c.writer(Events)
    await c.transaction((tx) => [1, 2, 3].forEach((n) => tx.in(events).append(n)))
    await merge()
    await current(b)
    expect(world.nodeOf(b).collections.describeDatabases()[0].displaced.latest).toEqual([
      { key: "[ 'kept', 'k' ]", kept: "'c'", value: "'a'" },
      { key: "'twice'", kept: "'map'", value: "'vec'" },
    ])
    expect(world.warnings).toContainEqual(expect.stringMatching(/database shop: a merge displaced 2 values .* Only a handle that is open/))
    for (const db of [a, b, c]) {
      expect(names(db)).toEqual(['dropped', 'events', 'kept', 'twice'])
      expect([[...map(db, 'dropped').keys()], map(db, 'kept').size, [...db.reader(Events).snapshot()]]).toEqual([['new'], 2, [1, 2, 3]])
    }
  }),
)

it(
  'a node warns once of a standalone collection with the same name',
  inWorld(async (world) => {
    await (await world.node()).collections.writer(Orders).when.online()
    const db = await world.database()
    for (const definition of [Orders, Orders, Events]) db.writer(definition)
    await world.sleep(5_000)
    expect(world.warnings).toEqual([expect.stringMatching(/orders: .* a peer has a standalone/)])
  }),
)

it(
  'a merge keeps a collection that one side has created again with another kind, and the tokens of dropped locks',
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    await c.writer(Orders).insert('old', 1)
    await (await c.writer(Locks).acquire('x')).release()
    const merge = await world.fork(c, a)
    await Promise.all([a.drop(Locks), c.drop(Orders)])
    await c.writer(defineVec('orders')).pushBack(1)
    const lock = await c.writer(defineLocks('brief')).acquire('x')
    await lock.release()
    await c.drop('brief')
    await merge()
    expect(a.list()).toMatchObject([{ name: 'orders', kind: 'vec', entries: 1 }])
    world.sim.stepClock(world.nodeOf(a).endpoint, -600_000)
    expect((await a.writer(Locks).acquire('x')).token).toBeGreaterThan(lock.token)
  }),
)

it.each(['remove', 'drop'])('a renewal on the other side of a fork does not undo a %s, with no handle open', (how) =>
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    const [ours, theirs] = [a.writer(Orders), c.writer(Orders)]
    await theirs.insert('session', 1, { ttl: '1h' })
    const merge = await world.fork(c, a)
    await (how === 'drop' ? a.drop(Orders) : ours.remove('session'))
    await theirs.expire('session', '2h')
    await Promise.all([ours.close(), theirs.close()])
    await merge()
    await world.sleep(1_000)
    expect(a.reader(Orders).has('session')).toBe(false)
  })(),
)

it(
  'a watch on a lagging member waits for the first write of a collection',
  inWorld(async (world) => {
    const [a, , c] = await world.three()
    world.sim.shapePath(world.nodeOf(a).endpoint, world.nodeOf(c).endpoint, { latency: 40 })
    const { version } = await a.writer(Orders).insert(1, 1)
    const event = c.reader(Orders).watch({ since: version })[Symbol.asyncIterator]().next()
    expect(c.list()).toEqual([])
    await a.writer(Orders).insert(2, 2)
    expect((await event).value).toMatchObject({ type: 'write', entries: [{ key: 2 }] })
  }),
)

it.each([
  ['an empty queue gives way', 'vec', async () => {}],
  ['a queue with only a schedule stays', 'work-queue', (jobs) => jobs.schedule('daily', { every: '24h' }, 1)],
])('where the other side of a fork has another kind, %s', (_, kind, prepare) =>
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    const jobs = a.writer(defineWorkQueue('jobs'))
    await jobs.remove((await jobs.add(1)).id)
    await current(c)
    const merge = await world.fork(c, a)
    await Promise.all([prepare(jobs), c.drop('jobs')])
    await c.writer(defineVec('jobs')).pushBack(1)
    await merge()
    expect(a.list()).toMatchObject([{ name: 'jobs', kind }])
  })(),
)

it(
  'reads that wait fail when their name gets another kind',
  inWorld(async (world) => {
    const db = await world.database()
    const reads = Promise.allSettled([
      Array.fromAsync(db.reader(defineMap('x')).watch()),
      Array.fromAsync(db.reader(defineTopic('x')).read()),
      db.reader(defineOnce('x')).value(),
      db
        .reader(defineLocks('x'))
        .holders('k')
        .until(({ length }) => length > 0),
    ])
    await db.writer(defineVec('x')).pushBack(1)
    expect((await reads).map(({ reason }) => reason.code)).toEqual(Array(4).fill('ERR_MACHINE_MISMATCH'))
    const map = db.reader(defineMap('x'))
    await map.close()
    expect(inspect(map)).toContain('kind vec')
    await expect(db.reader(defineWorkQueue('x')).result('id')).rejects.toMatchObject(failure('ERR_MACHINE_MISMATCH'))
  }),
)

it.each(['at once', 'while its worker is cut off'])('a queue that is dropped %s gets its limits again', (when) =>
  inWorld(async (world) => {
    const [a, b] = await world.three({ consensus: { recoveryTimeout: '5m' } })
    const jobs = b.writer(defineWorkQueue('jobs', {}, { concurrency: 1 }))
    if (when === 'at once') await b.drop('jobs')
    jobs.work(() => world.sleep(5_000), { concurrency: 5 })
    if (when !== 'at once') {
      await world.sleep(1_000)
      const heal = world.partition(world.nodeOf(b))
      await world.sleep(30_000)
      await a.drop('jobs')
      heal()
      await world.wait(() => a.list().length > 0)
    }
    await expectLimit(world, a)
  })(),
)

it(
  'the error of a transaction carries none of the stored values',
  inWorld(async (world) => {
    const [, b] = await world.three()
    const orders = b.writer(Orders)
    await orders.extend(Array.from({ length: 100 }, (_, i) => [i, 'private']))
    world.partition(world.nodeOf(b))
    const error = await b.transaction((tx) => tx.in(orders).insert(1, 1), { timeout: 100 }).catch((cause) => cause)
    expect([error.code, JSON.stringify(error).length < 200]).toEqual(['ERR_UNKNOWN', true])
  }),
)

it.each(sized(['500ms'], ['1m', '500ms']))(
  'a flood that the leader accepts faster than it commits costs no lease, with a timeout of %s',
  (timeout) =>
    inWorld(async (world) => {
      const [a, ...followers] = await world.three({ consensus: {} })
      for (const each of followers) world.sim.shapePath(world.nodeOf(a).endpoint, world.nodeOf(each).endpoint, { bandwidth: 800_000 })
      const [lock, orders, value, end] = [
        await a.writer(Locks).acquire('x'),
        a.writer(Orders),
        new Uint8Array(100_000),
        world.sim.now + 30_000,
      ]
      const flood = async () => {
        while (world.sim.now < end)
          await orders
            .compareExchange('k', 0, value, { timeout })
            .catch(({ message }) => expect(message).toMatch(/deadline|earlier writes/))
      }
      await Promise.all(Array.from({ length: 80 }, flood))
      await orders.insert(1, 1)
      expect(lock.signal.reason).toBeUndefined()
    })(),
)

it(
  'retries do not fill the log while commits take longer than forwardTimeout',
  inWorld(async (world) => {
    const [a, ...followers] = await world.three({ consensus: {} })
    for (const each of followers) world.sim.shapePath(world.nodeOf(a).endpoint, world.nodeOf(each).endpoint, { bandwidth: 100_000 })
    const [orders, { index }] = [a.writer(Orders), a.version]
    const write = async (_, key) => {
      for (let i = 0; i < 10; i++) await orders.insert(key, new Uint8Array(30_000), { timeout: '5m' })
    }
    await Promise.all(Array.from({ length: 8 }, write))
    expect(a.version.index - index).toBeLessThan(120)
  }),
)

it(
  'a storage that is no log store is refused at once',
  inWorld(async (world) => {
    const { collections } = await world.node()
    for (const open of [(options) => openDatabase(collections, 'shop', options), (options) => collections.writer(Orders, options)])
      expect(() => open({ storage: 'memory' })).toThrow('pass memoryLog()')
  }),
)

it(
  'an id does not open a second collection beside the one that has it',
  inWorld(async (world) => {
    const db = await world.database()
    for (const id of [Locks.id, Locks.id.toUpperCase()]) expect(() => db.writer(defineLocks(id))).toThrow('the form of an id')
    await expect(db.drop(Locks.id)).rejects.toThrow('the form of an id')
  }),
)
