import { fileLog } from '@mosaik/raft'
import { expect, it } from 'vitest'
import { defineMap, defineOnce, defineTopic, defineVec, defineWorkQueue, openDatabase } from '../../src/index.ts'
import { inWorld } from './kit.ts'

const [Orders, Jobs, Events] = [defineMap('orders'), defineWorkQueue('jobs'), defineTopic('events')]
const OPTIONS = { consensus: { recoveryTimeout: '5m' }, retention: { entries: 32, resubmitBytes: 0 } }

/** Runs a test with a database on a disk. `replay` fails one write to it, so that the member applies its log again. */
const onDisk = (test, options) =>
  inWorld(async (world) => {
    const node = await world.node()
    const disk = world.sim.disk('disk')
    const storage = fileLog('/log', { disk: disk.mount({ clock: node.endpoint.clock }) })
    const db = openDatabase(node.collections, 'shop', { ...OPTIONS, ...options, storage })
    const other = db.writer(defineMap('other'))
    const snapshot = async () => {
      for (let i = 0; i < 70; i++) await other.insert(0, i)
      await world.sleep(2_000)
    }
    const replay = async () => {
      disk.plan({ call: 1, error: 'EIO' })
      await expect(other.insert(1, 1)).rejects.toMatchObject({ code: 'ERR_STORAGE' })
      await world.sleep(30_000)
      expect(db.isOnline).toBe(true)
    }
    await test({ world, node, disk, db, snapshot, replay })
  })

/** Resolves when a joining member has installed its snapshot, and allows reads of that state. */
async function untilSnapshot(handle) {
  await handle.group.position.until(({ index }) => index > 0)
  await handle.when.reaches(handle.version)
}

it(
  'a replayed drop does not remove a later leased entry',
  onDisk(async ({ db, replay }) => {
    const orders = db.writer(Orders)
    await orders.insert('mine', 1, { lease: true })
    await db.drop(Orders)
    await orders.insert('mine', 2, { lease: true })
    await replay()
    expect([...orders]).toEqual([['mine', 2]])
  }),
)

it(
  "a topic's read yields nothing of a dropped topic that the replay passes",
  onDisk(async ({ db, snapshot, replay }) => {
    const events = db.writer(Events)
    for (const value of ['a', 'b', 'c']) await events.append(`old ${value}`)
    await snapshot()
    await db.drop(Events)
    await events.append('first')
    const entries = events.read()[Symbol.asyncIterator]()
    await entries.next()
    const next = entries.next()
    await replay()
    await events.append('second')
    expect((await next).value.value).toBe('second')
  }),
)

it(
  'a result is not that of an earlier job which the replay passes',
  onDisk(async ({ db, snapshot, replay }) => {
    const jobs = db.writer(Jobs)
    const worker = jobs.work(() => 'old')
    await jobs.result((await jobs.add(1, { id: 'x' })).id)
    await worker.close()
    await snapshot()
    await jobs.remove('x')
    const result = jobs.result((await jobs.add(2, { id: 'x' })).id)
    await replay()
    jobs.work(() => 'new')
    expect(await result).toBe('new')
  }),
)

it(
  'a replay does not bring back the limit of an older definition',
  onDisk(async ({ world, db, replay }) => {
    db.writer(defineWorkQueue('jobs', {}, { concurrency: 8 })).work(() => world.sleep(5_000), { concurrency: 8 })
    const jobs = db.writer(defineWorkQueue('jobs', {}, { concurrency: 1 }))
    await world.sleep(1_000)
    await replay()
    await Promise.all([jobs.add(1), jobs.add(2), world.sleep(1_000)])
    expect(jobs.counts.active).toBe(1)
  }),
)

it(
  'a member that joins does not fail on the kind that its snapshot still has',
  onDisk(async ({ world, db, snapshot }) => {
    await db.writer(defineVec('orders')).pushBack(1)
    await snapshot()
    await db.drop('orders')
    await db.writer(Orders).insert(1, 1)
    const orders = openDatabase((await world.node()).collections, 'shop', OPTIONS).reader(Orders)
    for await (const _ of orders.watch()) if (orders.size > 0) break
    expect([...orders]).toEqual([[1, 1]])
  }),
)

it(
  'a member that joins takes neither a dropped value nor an earlier result for the current one',
  onDisk(async ({ world, db, snapshot }) => {
    const [Seed, jobs] = [defineOnce('seed'), db.writer(Jobs)]
    const worker = jobs.work(() => 'old')
    await Promise.all([db.writer(Seed).write('old'), jobs.result((await jobs.add(1, { id: 'x' })).id)])
    await worker.close()
    await snapshot()
    await Promise.all([db.drop(Seed), jobs.remove('x'), jobs.add(2, { id: 'x' })])
    const joined = openDatabase((await world.node()).collections, 'shop', OPTIONS)
    const waits = Promise.all([joined.reader(Seed).value(), joined.reader(Jobs).result('x')])
    await joined.ready()
    jobs.work(() => 'new')
    await db.writer(Seed).write('new')
    expect(await waits).toEqual(['new', 'new'])
  }),
)

it(
  'a result that arrives during a replay is not lost with its job',
  inWorld(async (world) => {
    const Brief = defineWorkQueue('brief', {}, { retention: { entries: 0 } })
    const jobs = (await world.database(OPTIONS)).writer(Brief)
    const [node, disk] = [await world.node(), world.sim.disk('disk')]
    const storage = fileLog('/log', { disk: disk.mount({ clock: node.endpoint.clock }) })
    const waiting = openDatabase(node.collections, 'shop', { ...OPTIONS, storage, preference: 'observer' }).reader(Brief)
    const added = await jobs.add(1)
    await waiting.when.reaches(added)
    const result = waiting.result(added.id)
    await world.sleep(1_000)
    disk.plan({ call: 1, error: 'EIO' })
    jobs.work(() => waiting.when.offline().then(() => 42))
    expect(await result).toBe(42)
  }),
)

it(
  'a replica that replays without a leader returns a result that it has',
  { tags: ['slow'] },
  onDisk(
    async ({ world, node, disk, db, snapshot }) => {
      const jobs = db.writer(Jobs)
      jobs.work(() => 42)
      await jobs.result((await jobs.add(1, { id: 'x' })).id)
      await snapshot()
      for (let i = 0; i < 2; i++) await world.database({ ...OPTIONS, quorum: 1 })
      await db.group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === 3)
      disk.plan({ call: 1, error: 'EIO' })
      await Promise.allSettled([jobs.remove('none'), jobs.when.offline()])
      world.partition(node)
      await world.sleep(3_000)
      expect([await jobs.result('x'), db.isOnline]).toEqual([42, false])
    },
    { quorum: 1 },
  ), // otherwise the only disk would vote alone
)

it(
  'a write that is called during a replay brings back the limits of a dropped Map',
  onDisk(async ({ world, db, snapshot }) => {
    const Cache = defineMap('cache', {}, { maxEntries: 1 })
    await db.writer(Cache).insert(0, 0)
    await snapshot()
    const joined = openDatabase((await world.node()).collections, 'shop', { ...OPTIONS, preference: 'observer' })
    await db.drop(Cache)
    const cache = joined.writer(Cache)
    await untilSnapshot(cache)
    expect([cache.size, cache.isOnline]).toEqual([1, false])
    await cache.extend(Object.entries({ a: 1, b: 2 }))
    await world.sleep(1_000)
    expect(cache.size).toBe(1)
  }),
)

it.each([false, true])('a member that joins does not return a result that only its snapshot has (cut off: %s)', (isCutOff) =>
  onDisk(async ({ world, db, snapshot }) => {
    const jobs = db.writer(Jobs)
    jobs.work(() => 'old')
    await jobs.result((await jobs.add(1, { id: 'x' })).id)
    await snapshot()
    await jobs.remove('x')
    const node = await world.node()
    const joined = openDatabase(node.collections, 'shop', OPTIONS).reader(Jobs)
    await untilSnapshot(joined)
    const heal = isCutOff ? world.partition(node) : () => {}
    if (isCutOff) await joined.group.when.offline()
    expect(joined.get('x').result).toBe('old')
    const result = joined.result('x').catch((error) => error.code)
    await world.sleep(2_000)
    heal()
    expect(await result).toBe('ERR_NOT_FOUND')
  })(),
)
