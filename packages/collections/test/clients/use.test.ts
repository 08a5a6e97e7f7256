import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineTopic, defineVec, defineWorkQueue } from '../../src/index.ts'
import { failure } from '../database/kit.ts'
import { withClients } from './kit.ts'

const [Flags, Orders, Events] = [defineMap('flags'), defineMap('orders'), defineTopic('events')]
const Mails = defineWorkQueue('mails')
const REMOTE = { copy: false }

it(
  'a client copies only what it opens, never votes, and reads its own writes',
  withClients(async (world) => {
    const [leader] = await world.replicas()
    await leader.writer(Flags).insert('beta', true)
    await leader.writer(Orders).insert(1, 'tea')
    const db = await world.client()
    const flags = db.writer(Flags)
    expect(() => flags.get('beta')).toThrow(expect.objectContaining(failure('ERR_OFFLINE')))
    const first = flags.watch()[Symbol.asyncIterator]().next()
    await flags.insert('dark', false)
    expect((await first).value.entries).toMatchObject([{ key: 'beta' }])
    expect([...flags]).toEqual([
      ['beta', true],
      ['dark', false],
    ])
    expect(db.list().map(({ name }) => name)).toEqual(['flags'])
    expect(await db.fetchList()).toEqual(leader.list())
    expect(leader.group.members.value).toHaveLength(3)
    expect(db.group).toMatchObject({ isLeader: false, leader: leader.group.leader, lineage: leader.group.lineage })
    expect(db.description.client.replica).not.toBe(leader.group.leader)
    expect(world.warnings).toEqual([])
  }),
)

it.each(['client', 'replica'])('a handle without a copy fetches and writes on a %s, and has no synchronous read', (role) =>
  withClients(async (world) => {
    const [, follower] = await world.replicas()
    const db = role === 'client' ? await world.client() : follower
    const [orders, mails, events] = [db.writer(Orders, REMOTE), db.writer(Mails, REMOTE), db.writer(Events, REMOTE)]
    await orders.extend([1, 2, 3].map((id) => [id, { id }]))
    expect(await orders.fetch(2)).toEqual({ id: 2 })
    expect(await orders.fetchMany([3, 4])).toEqual([{ id: 3 }, undefined])
    expect(await orders.fetchRange({ from: 2, reverse: true, limit: 1 })).toEqual([[3, { id: 3 }]])
    const { id } = await mails.add('hello')
    expect(await mails.fetch(id)).toMatchObject({ id, data: 'hello', state: 'waiting' })
    expect(await mails.fetchCounts()).toMatchObject({ waiting: 1, active: 0 })
    expect((await events.append('a')).result).toBe(0)
    for (const read of [() => orders.get(1), () => orders.watch(), () => mails.counts, () => events.read(), () => events.changes()])
      expect(read).toThrow(/copy: false/)
    expect(() => db.writer(defineVec('list'), REMOTE)).toThrow(/needs a copy/)
    expect((await mails.removeAll({ state: 'waiting' })).result).toBe(1)
  })(),
)

it(
  'a transaction without copies is stopped at each missing key, even if it catches that, and leaves no key behind',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [leader] = await world.replicas()
    await leader.writer(Orders).extend(Array.from({ length: 100 }, (_, i) => [i, i + 1]))
    const db = await world.client()
    const orders = db.writer(Orders, REMOTE)
    const follow = (steps) =>
      db.transaction((tx) => {
        let key = 0
        try {
          for (let i = 0; i < steps; i++) key = tx.in(orders).get(key)
        } catch {
          key = -1
        }
        tx.in(orders).insert('end', key)
        return key
      })
    expect((await follow(64)).result).toBe(64)
    await expect(follow(65)).rejects.toMatchObject({ code: 'ERR_TOO_LARGE', message: expect.stringContaining('with a copy') })
    expect(await orders.fetch('end')).toBe(64)
    expect(db.describe().map(({ size }) => size)).toEqual([0])
  }),
)

it(
  'clients with and without copies take turns at one key',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [leader] = await world.replicas()
    const maps = [leader.writer(Orders)]
    for (const copy of [true, false, false]) maps.push((await world.client()).writer(Orders, { copy }))
    await Promise.all(maps.flatMap((map) => Array.from({ length: 50 }, () => map.update('n', (n = 0) => n + 1))))
    expect(await maps[3].fetch('n')).toBe(200)
  }),
)

it(
  'a worker without a copy holds only its own jobs, and another client gets their results',
  { tags: ['slow'] },
  withClients(async (world) => {
    await world.replicas()
    const [web, pod] = [await world.client(), await world.client()]
    const [mails, own, orders] = [web.writer(Mails, REMOTE), pod.writer(Mails, REMOTE), pod.writer(Orders, REMOTE)]
    const added = await Promise.all(Array.from({ length: 40 }, (_, i) => mails.add(i)))
    let most = 0
    const handle = async (job) => {
      most = Math.max(most, pod.describe()[0].size)
      await pod.transaction((tx) => (tx.in(orders).increment('sum', job.data), tx.complete(job, 2 * job.data)))
    }
    own.work(handle, { concurrency: 2 })
    expect(await Promise.all(added.map(({ id }) => mails.result(id)))).toEqual(added.map((_, i) => 2 * i))
    expect(await orders.fetch('sum')).toBe(780)
    expect(most).toBeLessThanOrEqual(4)
    await expect(mails.result('none')).rejects.toMatchObject(failure('ERR_NOT_FOUND'))
    expect([web, pod].map((db) => db.describe()[0].size)).toEqual([0, 0])
    expect(world.warnings).toEqual([])
  }),
)

it(
  'an add without a copy waits for room in a full queue',
  withClients(async (world) => {
    const [leader] = await world.replicas()
    const Small = defineWorkQueue('small', {}, { capacity: 1 })
    const jobs = (await world.client()).writer(Small, REMOTE)
    await jobs.add(1)
    const waiting = jobs.add(2)
    await world.sleep(1_000)
    const { index } = leader.version
    await world.sleep(1_000)
    expect(leader.version.index).toBe(index)
    leader.writer(Small).work(() => {})
    expect((await waiting).result).toBe(true)
  }),
)

it(
  'leased entries and locks of a client last while it runs, and end with it',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [leader] = await world.replicas()
    const [db, Locks] = [await world.client(), defineLocks('locks')]
    await db.writer(Orders, REMOTE).insert('here', 1, { lease: true })
    const lock = await db.writer(Locks).acquire('a')
    const [orders, locks] = [leader.reader(Orders), leader.writer(Locks)]
    await world.sleep(20_000)
    expect([orders.has('here'), lock.signal.aborted]).toEqual([true, false])
    world.crash(world.nodeOf(db))
    await locks.acquire('a')
    await world.wait(() => !orders.has('here'))
  }),
)

it(
  'a copy that does not fit is dropped, while writes and fetches continue',
  withClients(async (world) => {
    const [leader] = await world.replicas()
    const db = await world.client({}, { total: 1_000_000 })
    const [orders, flags] = [db.writer(Orders), db.writer(Flags)]
    const watched = Array.fromAsync(orders.watch(), ({ type }) => type).catch(({ code }) => code)
    await flags.insert('a', 1)
    for (let i = 0; i < 12; i++) await orders.insert(i, 'x'.repeat(100_000))
    expect(() => orders.get(0)).toThrow(expect.objectContaining({ code: 'ERR_FULL', message: expect.stringContaining('copy: false') }))
    expect(await watched).toBe('ERR_FULL')
    expect([db.isOnline, flags.get('a'), (await orders.fetch(11)).length]).toEqual([false, 1, 100_000])
    expect((await leader.fetchList()).at(-1).entries).toBe(12)
  }),
)

it(
  'a client needs the secret of its database, and says what it waits for',
  withClients(async (world) => {
    await world.replicas({ secret: 'right' })
    await (await world.client({ secret: 'right' })).writer(Flags).insert('a', 1)
    const write = (await world.client({ secret: 'wrong' })).writer(Flags).insert('a', 2)
    await expect(write).rejects.toMatchObject({ code: 'ERR_OFFLINE', message: expect.stringContaining('no replica is known') })
  }),
)

it(
  'a replica refuses the writes of a client at its memory limit, but not its removals',
  withClients(async (world) => {
    await (await world.open({}, { total: 200_000 })).ready()
    const orders = (await world.client()).writer(Orders, REMOTE)
    await orders.insert(1, 'x'.repeat(300_000))
    await expect(orders.insert(2, 'x')).rejects.toMatchObject(failure('ERR_FULL'))
    await orders.remove(1)
    await orders.insert(2, 'x')
  }),
)

it.each([
  ['is not awaited', 1, (start) => void start().catch(() => {})],
  ['times out, which the handler catches', 2, (start, job) => start(job.attempt === 1 ? { timeout: 0 } : {}).catch(() => {})],
])('a job keeps the writes of a transaction that has to fetch a key after tx.complete, and %s', (_, attempt, run) =>
  withClients(async (world) => {
    await world.replicas()
    const pod = await world.client()
    const [mails, orders] = [pod.writer(Mails, REMOTE), pod.writer(Orders, REMOTE)]
    const body = (tx, job) => [tx.complete(job, job.attempt), tx.in(orders).insert('n', (tx.in(orders).get('n') ?? 0) + 1)]
    mails.work((job) => run((options) => pod.transaction((tx) => body(tx, job), options), job))
    const result = await mails.result((await mails.add(1, { attempts: 2 })).id)
    expect([result, await orders.fetch('n')]).toEqual([attempt, 1])
  })(),
)

it(
  "a handler's transactions without tx.complete neither delay nor fail its job",
  withClients(async (world) => {
    await world.replicas()
    const pod = await world.client()
    const [mails, orders] = [pod.writer(Mails, REMOTE), pod.writer(Orders, REMOTE)]
    const count = (options) => pod.transaction((tx) => tx.in(orders).insert('n', (tx.in(orders).get('n') ?? 0) + 1), options)
    let isDone = false
    let flushing = Promise.resolve()
    async function flush() {
      while (!isDone) await count()
    }
    mails.work(async (job) => {
      await expect(count({ timeout: 0 })).rejects.toThrow()
      flushing = flush()
      return job.attempt
    })
    expect(await mails.result((await mails.add(1)).id)).toBe(1)
    isDone = true
    await flushing
  }),
)
