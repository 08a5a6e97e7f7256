import { expect, it } from 'vitest'
import { Journal } from '../group/world.ts'
import { current, MixedGroup, previous } from './mixed.ts'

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
