import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineTopic, defineVec, defineWorkQueue } from '../../src/index.ts'
import { expectLimit, failure, inForkingWorld, inWorld, names } from './kit.ts'

const [Orders, Locks, Events] = [defineMap('orders'), defineLocks('locks'), defineTopic('events')]
const Jobs = defineWorkQueue('jobs', {}, { concurrency: 1 })
const NO_FORK = { consensus: { recoveryTimeout: '5m' } }

it(
  'a queue gets its limits when a collection of another kind has made way',
  inWorld(async (world) => {
    const db = await world.database()
    const map = db.writer(defineMap('jobs'))
    await map.insert(1, 1)
    await map.close()
    const jobs = db.writer(Jobs)
    await expect(jobs.add(0)).rejects.toMatchObject(failure('ERR_MACHINE_MISMATCH'))
    await db.drop(Jobs)
    jobs.work(() => world.sleep(5_000), { concurrency: 5 })
    await expectLimit(world, db)
    expect(world.warnings).toEqual([expect.stringContaining('another kind or capacity')])
  }),
)

it(
  'a consumer starts when a collection of another kind has made way, and warns once until then',
  inWorld(async (world) => {
    const db = await world.database()
    await db.writer(defineMap('events')).insert(1, 1)
    const [events, seen] = [db.writer(Events), []]
    events.consume('audit', ({ value }) => void seen.push(value))
    const closed = events.consume('other', () => {})
    await world.sleep(10_000)
    await closed.close()
    await db.drop('events')
    await events.append('first')
    await world.sleep(2_000)
    expect([seen, [...events.cursors.keys()]]).toEqual([['first'], ['audit']])
    expect(world.warnings.filter((text) => text.includes('a consumer waits'))).toHaveLength(2)
  }),
)

it(
  'a worker warns once while a collection of another kind has its name',
  inWorld(async (world) => {
    const db = await world.database()
    await db.writer(defineMap('jobs')).insert(1, 1)
    const jobs = db.writer(defineWorkQueue('jobs'))
    jobs.work(() => 'done')
    await world.sleep(10_000)
    await db.drop('jobs')
    expect(await jobs.result((await jobs.add(1)).id)).toBe('done')
    expect(world.warnings.filter((text) => text.includes('worker'))).toEqual([expect.stringContaining('a worker waits')])
  }),
)

it(
  'a worker that has waited for its queue also warns if the queue then has no room for it',
  inWorld(async (world) => {
    const db = await world.database()
    await db.writer(defineMap('jobs')).insert(1, 1)
    const jobs = db.writer(defineWorkQueue('jobs'))
    jobs.work(() => {})
    await world.sleep(100)
    await db.drop('jobs')
    for (let i = 0; i < 10_000; i++) jobs.work(() => {})
    await world.sleep(2_000)
    expect(world.warnings.filter((text) => text.includes('worker'))).toEqual([
      expect.stringContaining('a worker waits'),
      expect.stringContaining('already has 10000 workers'),
    ])
  }),
)

it.each(['ends', 'continues'])('a queue keeps its limits if the side that %s has dropped it', (side) =>
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    const [working, dropping] = side === 'ends' ? [a, c] : [c, a]
    working.writer(Jobs).work(() => world.sleep(5_000), { concurrency: 5 })
    await world.sleep(1_000)
    const merge = await world.fork(c, a)
    await world.sleep(15_000)
    await dropping.drop(Jobs)
    await merge()
    await world.sleep(5_000)
    await expectLimit(world, a)
  })(),
)

it(
  'a worker that starts before its node has seen a drop keeps to the limits of its queue',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const jobs = b.writer(Jobs)
    await world.sleep(1_000)
    const dropped = a.drop(Jobs)
    const added = [jobs.add(1), jobs.add(2)]
    jobs.work(() => world.sleep(5_000), { concurrency: 5 })
    await Promise.all([dropped, ...added, world.sleep(1_000)])
    expect(jobs.counts).toMatchObject({ active: 1, waiting: 1 })
  }),
)

it(
  'a handle does not restore a limit that another definition has lifted',
  inWorld(async (world) => {
    const db = await world.database()
    const older = db.writer(Jobs)
    db.writer(defineWorkQueue('jobs', {}, { concurrency: Infinity })).work(() => world.sleep(5_000), { concurrency: 5 })
    await world.sleep(1_000)
    await Promise.all([older.add(1), older.add(2), world.sleep(1_000)])
    expect(older.counts.active).toBe(2)
  }),
)

it(
  'a leased entry stays dropped, although its owner was cut off and has lost the lease since',
  inWorld(async (world) => {
    const [a, b] = await world.three(NO_FORK)
    await b.writer(Orders).insert('mine', 1, { lease: true })
    const heal = world.partition(world.nodeOf(b))
    await a.drop(Orders)
    await world.sleep(20_000)
    heal()
    await world.sleep(30_000)
    expect([b.isOnline, names(a)]).toEqual([true, []])
  }),
)

it(
  'a consumer that has missed a drop reads the new topic from its start',
  inWorld(async (world) => {
    const [a, b] = await world.three(NO_FORK)
    const [events, seen] = [b.writer(Events), []]
    await events.append('old')
    events.consume('audit', ({ value }) => void seen.push(value), { from: 1 })
    await world.sleep(1_000)
    const heal = world.partition(world.nodeOf(b))
    await world.sleep(20_000)
    await a.drop(Events)
    for (const value of ['x', 'y']) await a.writer(Events).append(value)
    heal()
    await world.wait(() => seen.includes('y'))
    expect(seen).toEqual(['x', 'y'])
  }),
)

it(
  "a topic's read ends if the other side of a fork has dropped the topic",
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    await c.writer(Events).append('old')
    const entries = c.reader(Events).read()[Symbol.asyncIterator]()
    await entries.next()
    const merge = await world.fork(c, a)
    await a.drop(Events)
    for (const value of ['x', 'y']) await a.writer(Events).append(value)
    await merge()
    await expect(entries.next()).rejects.toMatchObject(failure('ERR_SUPERSEDED'))
  }),
)

it(
  'idle Locks give way in a merge to the collection that has replaced them',
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    await (await c.writer(Locks).acquire('x')).release()
    const merge = await world.fork(c, a)
    await c.drop(Locks)
    await c.writer(defineVec('locks')).pushBack(1)
    await merge()
    expect(a.list()).toMatchObject([{ kind: 'vec', entries: 1 }])
  }),
)

it(
  'a holder learns of a higher token, although the other side of a fork has dropped its Locks',
  inForkingWorld(async (world) => {
    const [a, , c] = await world.three()
    const held = await a.writer(Locks).acquire('x')
    await world.sleep(1_000)
    const merge = await world.fork(c, a)
    await (await c.writer(Locks).acquire('x', { timeout: '2m' })).release()
    await c.drop(Locks)
    expect(held.signal.aborted).toBe(false)
    await merge()
    await world.sleep(1_000)
    expect(held.signal.reason).toMatchObject(failure('ERR_LEASE_LOST'))
  }),
)

it.each(['before', 'after'])('waits for a change fail if another kind takes the name %s they begin', (when) =>
  inWorld(async (world) => {
    const db = await world.database()
    const take = () => db.writer(defineVec('orders')).pushBack(1)
    if (when === 'before') await take()
    const orders = db.reader(Orders)
    const waits = Promise.allSettled([orders.when.updated(), orders.changes()[Symbol.asyncIterator]().next()])
    if (when === 'after') await take()
    expect(await waits).toMatchObject(Array(2).fill({ reason: failure('ERR_MACHINE_MISMATCH') }))
  })(),
)

it(
  'limits return if a write reaches the log behind a drop that its node has not applied',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const [jobs, cache] = [b.writer(Jobs), b.writer(defineMap('cache', {}, { maxEntries: 1 }))]
    await Promise.all([cache.insert(0, 0), world.sleep(1_000)])
    await Promise.all([a.drop(Jobs), a.drop('cache'), jobs.pause(), jobs.resume(), cache.insert(1, 1), cache.insert(2, 2)])
    await world.sleep(1_000)
    expect([...cache.keys()]).toEqual([2])
    a.writer(defineWorkQueue('jobs')).work(() => world.sleep(5_000), { concurrency: 5 })
    await expectLimit(world, a)
  }),
)

it(
  'a consumer whose claim follows a drop reads the new topic from its start',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const [events, seen] = [b.writer(Events), []]
    await events.append('old')
    const dropped = a.drop(Events)
    events.consume('audit', ({ value }) => void seen.push(value), { from: 1 })
    await Promise.all([dropped, world.sleep(1_000)])
    for (const value of ['x', 'y']) await events.append(value)
    await world.wait(() => seen.includes('y'))
    expect(seen).toEqual(['x', 'y'])
  }),
)

it(
  'a transaction runs again if the kind that it has met was dropped before',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    await b.writer(defineVec('orders')).pushBack(1)
    world.sim.shapePath(world.nodeOf(a).endpoint, world.nodeOf(b).endpoint, { latency: 40 })
    await a.drop('orders')
    expect(names(b)).toEqual(['orders'])
    expect((await b.writer(Orders).update(1, () => 1)).result).toBe(1)
  }),
)

it(
  'the reset of a drop has the version of the drop',
  inWorld(async (world) => {
    const db = await world.database()
    const orders = db.writer(Orders)
    await orders.insert(1, 1)
    const first = orders.changes()[Symbol.asyncIterator]().next()
    const [{ version }] = await Promise.all([db.drop(Orders), orders.insert(2, 2)])
    expect((await first).value).toEqual({ type: 'reset', version })
  }),
)

it(
  "a queue that a node only hosts takes no series from the node's open collections",
  inWorld(async (world) => {
    const [a, b] = await world.three()
    await Promise.all(Array.from({ length: 100 }, (_, i) => a.writer(defineWorkQueue(`queue ${i}`)).schedule('s', { every: '1h' }, 1)))
    await b.writer(Orders).when.current()
    b.writer(Events)
    expect(world.nodeOf(b).endpoint.metrics.text()).toContain('name="events"')
  }),
)

it(
  'an idle handle does not impose its limits on a Map that another has created again',
  inWorld(async (world) => {
    const db = await world.database()
    await db.writer(defineMap('cache', {}, { maxEntries: 1 })).insert(0, 0)
    await db.drop('cache')
    const cache = db.writer(defineMap('cache', {}, { maxEntries: Infinity }))
    await Promise.all([cache.insert(1, 1), cache.insert(2, 2), world.sleep(1_000)])
    expect(cache.size).toBe(2)
  }),
)

it(
  'a result is not lost if its queue is dropped in the same batch',
  inWorld(async (world) => {
    const [a, b] = await world.three(NO_FORK)
    const jobs = a.writer(Jobs)
    const added = await jobs.add(1)
    await b.reader(Jobs).when.reaches(added)
    const result = b.reader(Jobs).result(added.id)
    const heal = world.partition(world.nodeOf(b))
    await world.sleep(10_000)
    const worker = jobs.work(() => 42)
    await jobs.result(added.id)
    await worker.close()
    await a.drop(Jobs)
    heal()
    expect(await result).toBe(42)
  }),
)
