import { readKeyOf } from '@mosaik/collections'
import { expect, it } from 'vitest'
import { readGroupState } from '../../src/index.ts'
import { Journal } from '../group/world.ts'
import { collect, current, MixedGroup, previous } from './mixed.ts'

/** A place that only reads runs a client, and the others run replicas without an application. */
const join = (program, groups, storage, client) => {
  const db = program.openDatabase(program.createCollections(groups), 'shop', client ? { client } : { storage, replicas: 3 })
  return { db, group: db.group }
}

/** Returns a function that uses a lock, a contended transaction and a job. */
async function startWork({ db, program, endpoint }) {
  const rows = db.writer(program.defineMap('rows'))
  const jobs = db.writer(program.defineWorkQueue('jobs'), { copy: false })
  const lock = await db.writer(program.defineLocks('locks')).acquire(endpoint.id)
  jobs.work(({ data }) => data + 1)
  return async () => {
    const { result: id } = await db.transaction((tx) => {
      tx.holds(lock)
      tx.in(rows).insert('n', (tx.in(rows).get('n') ?? 0) + 1)
      return tx.in(jobs).add(1)
    })
    expect(await jobs.result(id)).toBe(2)
    return await rows.fetch('n')
  }
}

it('clients of both releases work while their replicas are upgraded and rolled back', { tags: ['slow'] }, async () => {
  await using mixed = new MixedGroup('clients', 'disk', join)
  const { world } = mixed
  const replicas = [await mixed.add(previous), await mixed.add(previous), await mixed.add(previous)]
  await mixed.settled(replicas)
  const clients = [await mixed.add(previous, true), await mixed.add(current, true)]
  const works = await world.run(Promise.all(clients.map(({ run }) => startWork(run))))
  let total = 0
  const changes = []
  for (const { run } of clients) void collect(run.db.writer(run.program.defineMap('rows')).changes(), changes)
  const work = async () => expect(Math.max(...(await Promise.all([...works, ...works].map((each) => each()))))).toBe((total += 4))
  await world.run(work())

  // A write is lost with its link, so a replica of the previous release gets a fence.
  const { db, endpoint } = clients[1].run
  const [rows, aborting] = [db.writer(current.defineMap('rows')), new AbortController()]
  const write = rows.set('doubtful', 1, { signal: aborting.signal }).catch(() => 'aborted')
  await world.run(1)
  aborting.abort()
  world.breakConnection(endpoint, replicas.find((place) => place.endpoint.id === db.description.client.replica).endpoint)
  const checked = await world.run(rows.fetch('doubtful'))

  for (const program of [current, previous]) {
    await world.run(11_000) // longer than a client may be behind
    expect(clients.map(({ run }) => run.db.isOnline)).toEqual([true, true])
    for (const place of replicas) {
      await world.run(mixed.stop(place, 'closed').then(() => Promise.all([mixed.start(place, program), work()])))
      await mixed.settled(replicas)
    }
  }
  await world.run(work())
  expect([await write, rows.get('doubtful')]).toEqual(['aborted', checked])
  expect(clients.flatMap(({ warnings }) => warnings)).toEqual([])
  expect(new Set(changes.map(({ type }) => type))).toEqual(new Set(['write']))
})

it.for([
  ['previous', previous, previous],
  ['previous and this', previous, current],
  ['this and the previous', current, previous],
])('a client and the third replica notice two restored volumes (%s release)', { tags: ['slow'] }, async ([name, restored, third]) => {
  await using mixed = new MixedGroup(`restored ${name}`, 'disk', join)
  const { world } = mixed
  const replicas = [await mixed.add(restored), await mixed.add(restored), await mixed.add(third)]
  await mixed.settled(replicas)
  const client = await mixed.add(current, true)
  const rows = client.run.db.writer(current.defineMap('rows'))
  await world.run(rows.set('copied', 1))
  const copies = replicas.slice(0, 2).map(({ disk }) => ({ disk, copy: disk.copy() }))
  for (let i = 0; i < 40; i++) await world.run(rows.set(i, 1))
  for (const place of replicas) await world.run(mixed.stop(place, 'killed'))
  for (const { disk, copy } of copies) {
    for (const path of disk.paths()) disk.put(path, undefined)
    for (const path of copy.paths()) disk.put(path, copy.read(path))
  }
  for (const place of replicas.slice(0, 2)) await world.run(mixed.start(place, restored))
  await world.run(rows.when.current({ timeout: '1m' }))
  expect([...rows.keys()]).toEqual(['copied'])
  expect(client.warnings.filter((line) => line.includes('lacks entries that this client has seen'))).toHaveLength(1)
  await world.run(rows.set('meanwhile', 1))
  await world.run(mixed.start(replicas[2], third))
  while (!rows.has(0)) await world.run(rows.when.updated())
  expect(rows.size).toBe(42)
})

it("members of the previous release apply the batches and fences of a group's client", async () => {
  await using mixed = new MixedGroup('group clients', 'disk', (program, groups, storage, isClient) => ({
    group: groups.join({
      key: program.groupKey('lines'),
      machine: new Journal(),
      ...(isClient ? { copy: false } : { storage, replicas: 3 }),
    }),
  }))
  const { world } = mixed
  const members = [await mixed.add(previous), await mixed.add(previous), await mixed.add(previous)]
  await mixed.settled(members)
  const { run, endpoint } = await mixed.add(current, true)
  expect((await world.run(run.group.executeMany(['a', 'b']))).replies).toEqual([1, 2])
  const leader = await mixed.settled(members)
  const index = leader.group.committed.value + 1 // of the fence, which follows a write that is lost with its link

  const heal = world.partition(endpoint)
  await expect(world.run(run.group.execute('lost', { timeout: 100 }))).rejects.toMatchObject({ code: 'ERR_UNKNOWN' })
  for (const member of members) world.breakConnection(endpoint, member.endpoint)
  heal()
  for (const { group } of mixed.runs.toReversed()) expect(await world.run(group.query('all'))).toEqual({ result: ['a', 'b'], index })
})

it('a replica of the previous release refuses a read key, and serves it once it is upgraded', { tags: ['slow'] }, async () => {
  const secret = readKeyOf('shop', 'sesame')
  await using mixed = new MixedGroup('read key', 'disk', (program, groups, storage, client) => {
    const options = client ? { client, secret } : { storage, replicas: 1, secret: 'sesame' }
    const db = program.openDatabase(program.createCollections(groups), 'shop', options)
    return { db, group: db.group }
  })
  const { world } = mixed
  const replica = await mixed.add(previous)
  await world.run(replica.run.db.writer(previous.defineMap('rows')).set('a', 1))
  const { db, endpoint } = (await mixed.add(current, true)).run
  const rows = db.writer(current.defineMap('rows'))
  await expect(world.run(rows.fetch('a'))).rejects.toThrow('refuses the read key, as releases before 0.15 do')
  const copy = () => world.run(readGroupState(endpoint, { member: replica.endpoint.id, group: db.group.id, key: current.groupKey(secret) }))
  await expect(copy()).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  await world.run(mixed.stop(replica, 'closed').then(() => mixed.start(replica, current)))
  expect(await world.run(rows.fetch('a'))).toBe(1)
  expect((await copy()).count).toBeGreaterThan(0)
})
