import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { defineLocks, defineMap, defineTopic, defineVec, defineWorkQueue } from '../../src/index.ts'
import { current } from '../database/kit.ts'
import { bytesOf, REPLICA, withClients } from './kit.ts'

const [Counts, Cache, List] = [defineMap('counts'), defineMap('cache', {}, { maxEntries: 20 }), defineVec('list')]
const [Jobs, Locks, Events] = [defineWorkQueue('jobs'), defineLocks('locks'), defineTopic('events')]
const FAULTS = {
  killed: (world, db) => world.crash(world.nodeOf(db)),
  paused: (world, db) => void world.sim.pause(world.nodeOf(db).endpoint),
  closed: (_, db) => void db.close(),
}
const CASES = Object.keys(FAULTS).flatMap((fault) => [true, false].map((copy) => ({ fault, copy })))

it.each(CASES)(
  'when its replica is $fault, a client (copy: $copy) applies each write once and in order, and keeps its leases',
  ({ fault, copy }) =>
    withClients(async (world) => {
      const replicas = await world.replicas()
      const db = await world.client()
      const counts = db.writer(Counts, { copy })
      await counts.insert('here', 0, { lease: true })
      const resets = []
      const changes = copy ? counts.changes() : []
      void (async () => {
        for await (const change of changes) if (change.type === 'reset') resets.push(change)
      })()
      await world.sleep(100)
      const timed = async () => {
        const began = world.sim.now
        return [(await counts.increment('n')).result, world.sim.now - began]
      }
      const writes = []
      for (let i = 0; i < 500; i++) {
        if (i === 50) FAULTS[fault](world, world.serving(db, replicas))
        writes.push(timed())
        await world.sleep(i < 60 ? 1 : 20)
      }
      const outcomes = await Promise.all(writes)
      expect(outcomes.map(([sum]) => sum)).toEqual(writes.map((_, i) => i + 1))
      expect(Math.max(...outcomes.map(([, ms]) => ms))).toBeLessThan(fault === 'closed' ? 500 : 3_500)
      expect(await counts.fetch('here')).toBe(0)
      expect([resets, world.warnings.filter((text) => text.includes('lease'))]).toEqual([[], []])
    })(),
)

it(
  'a client that has failed to connect for a long time still leaves a silent replica quickly',
  withClients(async (world) => {
    const replicas = await world.replicas()
    const db = await world.client()
    const counts = db.writer(Counts)
    await db.ready()
    const heal = world.partition(world.nodeOf(db))
    await world.sleep(25_000)
    heal()
    await counts.increment('n', 1, { timeout: '1m' })
    await world.sleep(10_000)
    FAULTS.paused(world, world.serving(db, replicas))
    const began = world.sim.now
    await counts.increment('n')
    expect(world.sim.now - began).toBeLessThan(3_500)
  }),
)

it(
  'a client with a copy settles on a leader if it reaches only the leaders of two lineages',
  withClients(async (world) => {
    const [one, other] = [await world.database({ quorum: 1 }), await world.database({ quorum: 1 })]
    await world.wait(() => one.group.members.value.length === 2)
    const db = await world.client()
    db.reader(Counts)
    await db.ready()
    world.sim.partition([world.nodeOf(one).endpoint], [world.nodeOf(other).endpoint])
    await world.wait(() => one.group.isLeader && other.group.isLeader && one.group.lineage !== other.group.lineage)
    await world.sleep(35_000) // until the client has forgotten that both had no leader
    await db.writer(Counts).set('n', 1, { timeout: '40s' })
    expect([one, other].filter((each) => each.reader(Counts).has('n'))).toHaveLength(1)
  }),
)

it(
  'a client that has missed more than the replicas keep gets all its copies again, at one version',
  withClients(async (world) => {
    const [leader] = await world.replicas()
    const db = await world.client()
    const [counts, list] = [db.reader(Counts), db.reader(List)]
    await db.ready()
    const heal = world.partition(world.nodeOf(db))
    const [ownCounts, ownList] = [leader.writer(Counts), leader.writer(List)]
    for (let i = 0; i < 10; i++) await Promise.all([ownCounts.insert(i, new Uint8Array(1_000_000)), ownList.pushBack(i)])
    await db.group.when.offline()
    heal()
    await list.when.updated()
    expect([counts.size, list.snapshot().length]).toEqual([10, 10])
  }),
)

it(
  'the copies of a client follow a merge, and its leases end with the lineage that has ended',
  withClients(async (world) => {
    const replicas = await world.three({ quorum: 1 })
    const clients = [await world.client(), await world.client()]
    const maps = clients.map((db) => db.writer(Counts))
    for (const map of maps) await map.increment('n')
    const cut = world.serving(clients[0], replicas)
    const other = replicas.find((db) => db !== cut)
    const heal = world.partition(world.nodeOf(cut), world.nodeOf(clients[0]))
    await world.wait(() => clients.every(({ isOnline }) => isOnline) && cut.isOnline && clients[0].group.lineage !== other.group.lineage)
    await Promise.all(maps.map((map, i) => map.insert(`side ${i}`, i)))
    heal()
    await world.wait(() => maps.every((map) => map.isOnline && map.size === 3))
    await current(other, ...clients)
    for (const db of clients) expect(bytesOf(db, 'counts')).toBe(bytesOf(other, 'counts'))
  }),
)

it(
  'a large removal reaches a copy in steps, and as one change',
  withClients(async (world) => {
    await world.database()
    const counts = (await world.client()).writer(Counts)
    await counts.extend(Array.from({ length: 30_000 }, (_, i) => [i, i]))
    const sizes = []
    const removal = counts.removeRange({ from: 10 })
    void counts.insert('after', 1)
    let isDone = false
    const look = () => void (sizes.push(counts.size) && !isDone && world.sim.clock.after(1, look))
    look()
    expect((await removal).result).toBe(29_990)
    isDone = true
    expect(sizes.filter((size) => size !== 30_000 && size > 11)).toEqual([])
    expect(counts.size).toBeLessThanOrEqual(11)
  }),
)

it.each(sized([1], [1, 2, 3, 4, 5, 6]))(
  'copies equal their replicas through kills and drops, and each job has its effect once (seed %d)',
  (seed) =>
    withClients(async (world) => {
      const replicas = await world.replicas()
      const [web, late, worker] = [await world.client(), await world.client(), await world.client()]
      const open = (db) => [Counts, Cache, List, Jobs, Locks, Events].map((definition) => db.writer(definition))
      const [counts, cache, list, jobs, locks, events] = open(web)
      const effects = worker.writer(Counts, { copy: false })
      const complete = (job) =>
        worker.transaction((tx) => (tx.in(effects).insert('jobs', (tx.in(effects).get('jobs') ?? 0) + 1), tx.complete(job)))
      worker.writer(Jobs, { copy: false }).work(complete, { concurrency: 3 })
      // Other collections use up tokens and attempts, which all collections of a database share.
      worker.writer(defineWorkQueue('other')).work(() => {})
      const [otherJobs, otherLocks] = [replicas[0].writer(defineWorkQueue('other')), worker.writer(defineLocks('other locks'))]
      await otherJobs.schedule('tick', { every: 1_000 }, 0)
      const ids = []
      for (let i = 0; i < 120; i++) {
        if (i % 40 === 20) {
          const victim = world.serving(i === 60 ? worker : web, replicas)
          world.crash(world.nodeOf(victim))
          replicas[replicas.indexOf(victim)] = await world.open(REPLICA)
        }
        if (i === 50) open(late)
        if (i === 70) await web.drop(List)
        await using _ = await (i % 2 === 0 ? locks : otherLocks).acquire(`lock ${i % 3}`, { timeout: '1m' })
        const added = web.transaction((tx) => (tx.in(events).append(i), tx.in(counts).increment('n'), tx.in(jobs).add(i, { delay: i % 7 })))
        await Promise.all([cache.insert(i, i, i % 3 === 0 ? { lease: true } : { ttl: 500 + i }), list.pushBack(i), world.sleep(200)])
        ids.push((await added).result)
      }
      await Promise.all(ids.map((id) => jobs.result(id)))
      expect(await counts.fetchMany(['n', 'jobs'])).toEqual([120, 120])
      await world.sleep(3_000)
      await current(replicas[0], web, late)
      for (const name of ['counts', 'cache', 'list', 'jobs', 'locks', 'events'])
        expect([name, bytesOf(web, name), bytesOf(late, name)]).toEqual([name, bytesOf(replicas[0], name), bytesOf(replicas[0], name)])
    }, seed)(),
)

it(
  'a copy applies no write twice if its link ends during a large removal',
  withClients(async (world) => {
    const replicas = await world.replicas()
    const db = await world.client()
    const [counts, own] = [db.reader(Counts), replicas[0].writer(Counts)]
    await own.extend(Array.from({ length: 40_000 }, (_, i) => [i, i]))
    await counts.when.current()
    const [{ endpoint }, serving] = [world.nodeOf(db), world.nodeOf(world.serving(db, replicas))]
    let isBroken = false
    // Each step of the removal takes time, as in a real process.
    endpoint.clock.turn = (task) => {
      if (counts.get('n') === 1) isBroken ||= world.sim.breakConnection(endpoint, serving.endpoint)
      endpoint.clock.after(0, task)
    }
    await Promise.all([own.increment('n'), own.removeRange({ from: 10, to: 40_000 }), own.increment('n')])
    await world.sleep(2_000)
    await counts.when.current()
    expect([isBroken, counts.size, counts.get('n')]).toEqual([true, 11, 2])
  }),
)

it(
  'a client leaves a replica that is still catching up',
  withClients(async (world) => {
    const replicas = await world.replicas()
    const own = replicas[0].writer(Cache)
    for (let i = 0; i < 12; i++) await own.insert(i, new Uint8Array(1_000_000))
    const late = await world.open(REPLICA)
    for (const db of replicas) world.sim.shapePath(world.nodeOf(db).endpoint, world.nodeOf(late).endpoint, { bandwidth: 200_000 })
    await world.wait(() => late.group.leader !== undefined)
    const db = await world.client()
    for (const each of replicas) world.sim.shapePath(world.nodeOf(each).endpoint, world.nodeOf(db).endpoint, { latency: 20 })
    const began = world.sim.now
    await db.writer(Counts, { copy: false }).increment('n')
    expect([world.sim.now - began < 3_000, late.isOnline]).toEqual([true, false])
  }),
)
