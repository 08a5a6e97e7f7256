import { expect, it } from 'vitest'
import { defineMap, defineWorkQueue, openDatabase } from '../../src/index.ts'
import { metric } from '../group/lock-world.ts'
import { current, inWorld } from './kit.ts'

const Orders = defineMap('orders')
const namesake = expect.stringMatching(/orders: .* a peer has a standalone/)

it(
  'a node warns of a standalone namesake on a peer that connects later',
  inWorld(async (world) => {
    ;(await world.database()).writer(Orders)
    await world.sleep(10_000)
    ;(await world.node()).collections.writer(Orders)
    await world.sleep(10_000)
    expect(world.warnings).toEqual([namesake])
  }),
)

it(
  'a node warns of a standalone namesake that appears on a peer just after it has opened the collection',
  inWorld(async (world) => {
    const [db, peer] = [await world.database(), await world.node()]
    await world.sleep(10_000)
    db.writer(Orders)
    peer.collections.writer(Orders)
    await world.sleep(10_000)
    expect(world.warnings).toEqual([namesake])
  }),
)

it(
  'a node warns of a standalone namesake although its first handle closes at once',
  inWorld(async (world) => {
    await (await world.node()).collections.writer(Orders).when.online()
    const { collections } = world.nodeOf(await world.database())
    await openDatabase(collections, 'other').writer(Orders).close()
    await world.sleep(5_000)
    expect(world.warnings).toContainEqual(namesake)
  }),
)

it(
  'a leader that has not opened a queue shows its failures after the last worker has gone',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    const jobs = b.writer(defineWorkQueue('jobs', {}, { attempts: 1 }))
    const worker = jobs.work(() => Promise.reject(new Error('no')))
    await expect(jobs.result((await jobs.add(1)).id)).rejects.toThrow('no')
    await worker.close()
    await world.sleep(1_000)
    expect(metric(world.nodeOf(a), 'jobs.failures')).toBe(1)
  }),
)

it(
  'an open queue has metrics although many others run for their schedules',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    for (let i = 0; i <= 100; i++) await b.writer(defineWorkQueue(`q${i}`)).schedule('daily', { every: '1d' }, i)
    await current(a)
    const text = () => world.nodeOf(a).endpoint.metrics.text()
    expect([text().includes('name="q99"'), text().includes('name="q100"')]).toEqual([true, false])
    a.writer(defineWorkQueue('q100'))
    expect(text()).toContain('name="q100"')
  }),
)

it(
  'closed queues with failed jobs give their metrics to an open collection and to a queue with a worker',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    for (let i = 0; i < 100; i++) {
      await using jobs = b.writer(defineWorkQueue(`q${i}`, {}, { attempts: 1 }))
      await using _ = jobs.work(() => Promise.reject(new Error('no')))
      await expect(jobs.result((await jobs.add(1)).id)).rejects.toThrow('no')
    }
    b.writer(defineWorkQueue('live')).work(() => {})
    await world.sleep(1_000)
    for (const db of [a, b]) expect(world.nodeOf(db).endpoint.metrics.text()).toContain('name="live"')
  }),
)

it(
  'a closed queue that gives its metrics to an open collection keeps running its schedule',
  inWorld(async (world) => {
    const db = await world.database()
    for (let i = 0; i < 100; i++) {
      await using jobs = db.writer(defineWorkQueue(`q${i}`))
      await jobs.schedule('minutely', { cron: '* * * * *' }, i)
    }
    db.writer(Orders)
    expect(world.nodeOf(db).endpoint.metrics.text()).toContain('name="orders"')
    await world.sleep(61_000)
    expect(db.list().filter(({ entries }) => entries > 0)).toHaveLength(100)
  }),
)
