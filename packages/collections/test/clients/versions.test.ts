import { expect, it } from 'vitest'
import { defineMap, defineVec } from '../../src/index.ts'
import { withClients } from './kit.ts'

const Counts = defineMap('counts')

it(
  'a client whose replica has lost its leader is online again only with the writes that it has missed',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [leader, ...followers] = await world.replicas({ consensus: 'fast' })
    const db = await world.client()
    const counts = db.reader(Counts)
    await db.ready()
    const own = leader.writer(Counts)
    const serving = world.nodeOf(world.serving(db, followers))
    const heal = world.partition(serving, world.nodeOf(db))
    await own.insert('missed', new Uint8Array(200_000))
    await counts.when.offline()
    world.sim.shapePath(world.nodeOf(leader).endpoint, serving.endpoint, { bandwidth: 1_000_000 })
    heal()
    await counts.when.online()
    expect(counts.has('missed')).toBe(true)
  }),
)

it(
  'the changes that a client has missed during a recovery have versions of the new lineage',
  { tags: ['slow'] },
  withClients(async (world) => {
    const replicas = await world.three({ quorum: 1 })
    const db = await world.client()
    const counts = db.reader(Counts)
    await db.ready()
    const changes = counts.changes()
    const survivor = world.serving(db, replicas)
    const { lineage } = survivor.group
    world.sim.pause(world.nodeOf(db).endpoint)
    for (const other of replicas) if (other !== survivor) world.crash(world.nodeOf(other))
    await world.wait(() => survivor.isOnline && survivor.group.lineage !== lineage)
    const { version } = await survivor.writer(Counts).insert('after', 1)
    world.sim.resume(world.nodeOf(db).endpoint)
    expect((await changes.next()).value).toMatchObject({ type: 'write', version })
  }),
)

it(
  'an empty batch waits for the copy, like any other write',
  withClients(async (world) => {
    const List = defineVec('list')
    const { version } = await (await world.database()).writer(List).extend([1, 2])
    expect(await (await world.client()).writer(List).extend([])).toEqual({ version, result: 2 })
  }),
)
