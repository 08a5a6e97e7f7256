import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { fill, REPLICA, resetsOf, withClients } from './kit.ts'

const Rows = defineMap('rows')

it(
  'clients keep their copies while the replicas are replaced, and then spread over the followers',
  { tags: ['slow'] },
  withClients(async (world) => {
    const replicas = await world.replicas()
    const clients = []
    while (clients.length < 6) clients.push(await world.client())
    const maps = clients.map((db) => db.writer(Rows))
    const write = () => Promise.all(maps.map((map) => map.increment('n')))
    await write()
    const resets = resetsOf(...maps)
    for (const [i, old] of replicas.entries()) {
      await Promise.all([old.close(), write()])
      replicas[i] = await world.database(REPLICA)
      await write()
    }
    const served = () => new Set(clients.map((db) => world.serving(db, replicas)))
    const isSpread = () => replicas.every((db) => served().has(db) !== db.group.isLeader)
    expect(await world.timed(world.wait(isSpread))).toBeLessThan(45_000)
    await write()
    expect(resets).toEqual([])
  }),
)

it(
  'a copy that was dropped for memory loads again once it fits',
  withClients(async (world) => {
    const own = (await world.database()).writer(Rows)
    const db = await world.client({}, { total: 1_000_000 })
    const rows = db.writer(Rows)
    await db.ready()
    await fill(own, 15)
    await world.sleep(5_000)
    expect([db.isOnline, world.warnings.filter((text) => text.includes('was dropped')).length]).toEqual([false, 1])
    await rows.removeRange({ from: 3 })
    expect(await world.timed(world.wait(() => db.isOnline))).toBeLessThan(3_000)
    await rows.set('after', 1)
    expect(rows.size).toBe(4)
  }),
)

it.each(['closed', 'killed'])('a client follows the successor of a replica that was %s within seconds', (how) =>
  withClients(async (world) => {
    const [old, db] = [await world.database(), await world.client()]
    const rows = db.writer(Rows)
    await rows.set('old', 1)
    if (how === 'closed') await old.close()
    world.crash(world.nodeOf(old))
    await world.database({ quorum: 1 })
    expect(await world.timed(world.wait(() => rows.isOnline && rows.size === 0))).toBeLessThan(5_000)
  })(),
)

it(
  'a client that is cut off from its replica waits for it, although another lineage leads',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [own, db] = [await world.database({ quorum: 1 }), await world.client()]
    await db.writer(Rows, { copy: false }).set('n', 1)
    const other = await world.database({ quorum: 1 })
    world.sim.partition([world.nodeOf(own).endpoint], [world.nodeOf(other).endpoint])
    await world.wait(() => [own, other].every(({ group }) => group.isLeader) && db.isOnline && own.group.lineage !== other.group.lineage)
    const { lineage } = db.group
    world.partition(world.nodeOf(world.serving(db, [own, other])))
    await world.sleep(20_000)
    expect([db.isOnline, db.group.lineage]).toEqual([false, lineage])
  }),
)
