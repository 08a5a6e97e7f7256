// A child lineage inherits entries that it did not know to be committed. The parent may have replaced them.
import { expect, it } from 'vitest'
import { defineMap, defineTopic } from '../../src/index.ts'
import { REPLICA, withClients } from './kit.ts'

const Rows = defineMap('rows')
const Events = defineTopic('events')

it(
  'the child of a deposed leader does not claim the writes of its successor',
  { tags: ['slow'] },
  withClients(async (world) => {
    const [old, ...others] = await world.replicas()
    const client = await world.client()
    const [own, rows] = [old.writer(Rows), client.writer(Rows)]
    const before = await rows.set('before', 1)
    await own.when.reaches(before)
    await world.sleep(2_000) // every replica now records the changes that a client may miss
    const heal = world.partition(world.nodeOf(old))
    const stranded = Array.from({ length: 20 }, (_, i) => own.set(i, i, { timeout: '1m' }))
    const lost = await rows.set('lost', 1)
    for (const db of others) world.crash(world.nodeOf(db))
    heal()
    world.shape(client, [await world.open(REPLICA)], { latency: 2_000 })
    await old.group.recover()
    expect((await Promise.all(stranded)).map(({ version }) => version.index)).toContain(lost.version.index)
    await rows.set('after', 1, { timeout: '1m' })
    expect(world.serving(client, [old])).toBe(old)
    expect([...rows]).toEqual([...own])
    for (const { when } of [own, rows]) {
      await when.reaches(before)
      await expect(when.reaches(lost)).rejects.toMatchObject({ code: 'ERR_SUPERSEDED' })
    }
  }),
)

it(
  'a client reads on behind an entry that the survivor has, but did not know to be committed',
  { tags: ['slow'] },
  withClients(async (world) => {
    const replicas = await world.replicas()
    const client = await world.client()
    const events = client.writer(Events)
    await events.append('first')
    const survivor = replicas.findLast((db) => db !== world.serving(client, replicas))
    const others = replicas.filter((db) => db !== survivor)
    world.shape(replicas[0], replicas.slice(1), { latency: 100 })
    const reader = events.read({ from: 1 })[Symbol.asyncIterator]()
    const appended = replicas[0].writer(Events).append('last')
    await world.sleep(150)
    const heal = world.partition(world.nodeOf(survivor))
    const last = await appended
    expect((await reader.next()).value.value).toBe('last')
    for (const db of others) world.crash(world.nodeOf(db))
    expect(survivor.group.committed.value).toBeLessThan(last.version.index)
    heal()
    await world.open(REPLICA)
    await survivor.group.recover()
    await events.append('next', { timeout: '1m' })
    await events.when.reaches(last)
    expect((await reader.next()).value.value).toBe('next')
  }),
)
