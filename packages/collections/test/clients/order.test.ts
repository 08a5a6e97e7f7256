import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { outcome } from '../group/world.ts'
import { fill, resetsOf, withClients } from './kit.ts'

const [Rows, Counts] = [defineMap('rows'), defineMap('counts')]
const [Jobs, Events, Locks] = [defineWorkQueue('jobs'), defineTopic('events'), defineLocks('locks')]
const REMOTE = { copy: false }

it(
  'a copy that is on its way holds up jobs, entries, locks and its own calls, and nothing else',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [replica, db] = [await world.database(), await world.client()]
    await fill(replica.writer(Rows), 30)
    const [jobs, events, locks, counts] = [db.writer(Jobs, REMOTE), db.writer(Events), db.writer(Locks), db.writer(Counts)]
    const seen = []
    const look = () => void seen.push(rows.isOnline)
    jobs.work(look)
    events.consume('cursor', look)
    await world.wait(() => db.isOnline && events.cursors.size === 1)
    world.shape(db, [replica], { bandwidth: 2_000_000 })
    const rows = db.writer(Rows)
    const waits = [rows.set('own', 1), rows.when.current(), db.ready(), locks.acquire('a'), events.read().next()]
    for (const wait of waits) void wait.then(look)
    await Promise.all([jobs.add(1), events.append(1), counts.set('n', 1), counts.fetch('n')])
    expect([rows.isOnline, db.isOnline]).toEqual([false, true])
    await world.wait(() => seen.length === 2 + waits.length)
    expect(seen).not.toContain(false)
  }),
)

it(
  'a write stays behind a transaction that shares its Map and waits for another one',
  withClients(async (world) => {
    const [, db] = [await world.database(), await world.client()]
    const counts = db.writer(Counts)
    await counts.set('n', 0)
    const rows = db.writer(Rows)
    await Promise.all([db.transaction((tx) => (tx.in(rows).insert('n', 1), tx.in(counts).insert('n', 1))), counts.set('n', 2)])
    expect(counts.get('n')).toBe(2)
  }),
)

it(
  'a job waits for a copy that is loaded again',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [replica, db] = [await world.database(), await world.client()]
    const [rows, found] = [db.reader(Rows), Promise.withResolvers()]
    const jobs = db.writer(Jobs, { ...REMOTE, leaseTimeout: '1m' })
    jobs.work(({ data }) => void (data > 0 && found.resolve(rows.has(data))))
    await jobs.result((await jobs.add(0)).id)
    const [resets, heal] = [resetsOf(rows), world.partition(world.nodeOf(db))]
    await rows.when.offline()
    await fill(replica.writer(Rows), 90)
    await replica.writer(Jobs).add(89)
    world.shape(db, [replica], { bandwidth: 10_000_000 })
    heal()
    expect(await found.promise).toBe(true)
    await world.wait(() => resets.length === 1)
  }),
)

it.each(['stays', 'moves'])('a strong read after an aborted write is final if the client %s', (how) =>
  withClients(async (world) => {
    const [leader, ...followers] = await world.replicas()
    const db = await world.client()
    const counts = db.writer(Counts)
    await counts.set('n', 0)
    const serving = world.serving(db, followers)
    if (how === 'stays') world.crash(world.nodeOf(leader))
    else world.shape(serving, [leader], { latency: 300 })
    const aborting = new AbortController()
    const write = outcome(counts.increment('n', 1, { signal: aborting.signal }))
    await world.sleep(20)
    aborting.abort()
    if (how === 'moves') world.sim.breakConnection(world.nodeOf(db).endpoint, world.nodeOf(serving).endpoint)
    const checked = await counts.fetch('n')
    await world.sleep(1_000)
    expect(await write).not.toBe('done')
    expect(await counts.fetch('n')).toBe(checked)
  })(),
)

it(
  'a client that is far behind keeps its lock, and is offline until it has caught up',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [replica, db] = [await world.database(), await world.client()]
    const [rows, lock] = [db.reader(Rows), await db.writer(Locks).acquire('a')]
    world.shape(db, [replica], { bandwidth: 400_000 })
    await fill(replica.writer(Rows), 60)
    expect(await world.timed(rows.when.offline())).toBeLessThan(11_000)
    expect(db.description.client.missing).toContain('10 s behind')
    await rows.when.online()
    expect([rows.size, lock.signal.aborted]).toEqual([60, false])
  }),
)

it(
  'renewals overtake a large write of their own client',
  withClients(async (world) => {
    const [replica, db] = [await world.database(), await world.client()]
    const lock = await db.writer(Locks).acquire('a')
    world.shape(db, [replica], { bandwidth: 400_000 })
    await db.writer(Rows, REMOTE).set('large', new Uint8Array(3_000_000))
    expect(lock.signal.aborted).toBe(false)
  }),
)

it.each([3_000, 60_000])('a client that has slept for %d ms is offline until it has caught up', (ms) =>
  withClients(async (world) => {
    const [replica, db] = [await world.database({ consensus: {} }), await world.client()]
    const counts = db.reader(Counts)
    await db.ready()
    world.sim.pause(world.nodeOf(db).endpoint)
    await world.sleep(ms)
    await replica.writer(Counts).set('n', 1)
    world.sim.resume(world.nodeOf(db).endpoint)
    expect(db.isOnline).toBe(false)
    await counts.when.online()
    expect(counts.get('n')).toBe(1)
  })(),
)

it(
  'a client without a copy gets the result of a job that the queue does not keep',
  withClients(async (world) => {
    const Sums = defineWorkQueue('sums', {}, { retention: { entries: 0 } })
    const [replica, db] = [await world.database(), await world.client()]
    replica.writer(Sums).work(({ data }) => world.sleep(5).then(() => data + 1))
    world.shape(db, [replica], { latency: 20 })
    const sums = db.writer(Sums, REMOTE)
    expect(await sums.result((await sums.add(1)).id)).toBe(2)
    expect(await sums.result((await db.transaction((tx) => tx.in(sums).add(2))).result)).toBe(3)
  }),
)
