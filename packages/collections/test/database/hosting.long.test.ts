import { expect, it } from 'vitest'
import { defineMap, defineWorkQueue, openDatabase } from '../../src/index.ts'
import { metric } from '../group/lock-world.ts'
import { inWorld } from './kit.ts'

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
  'closed queues with failed jobs give their metrics to a queue with a worker',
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
  'a queue that runs without metrics gets them when it is opened, from one that keeps running its schedule',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    for (let i = 0; i <= 100; i++) await b.writer(defineWorkQueue(`q${i}`)).schedule('minutely', { cron: '* * * * *' }, i)
    await world.sleep(61_000)
    const { metrics } = world.nodeOf(a).endpoint
    const measured = () => ['q0', 'q99', 'q100'].filter((name) => metrics.text().includes(`name="${name}"`))
    expect(measured()).toEqual(['q0', 'q99'])
    const last = a.writer(defineWorkQueue('q100', {}, { attempts: 1 }))
    expect(measured()).toEqual(['q0', 'q100'])
    const [store] = /store="\w+"(?=.*name="q100")|(?<=name="q100".*)store="\w+"/.exec(metrics.text())
    const valueOf = (name) => metrics.text().split('\n').find((line) => line.includes(name) && line.includes(store))?.split(' ').at(-1) // prettier-ignore
    expect(['info', 'jobs_size', 'state="waiting"'].map(valueOf)).toEqual(['1', '1', '1'])
    last.work(() => Promise.reject(new Error('no')))
    await world.wait(() => last.counts.failed === 1)
    expect(valueOf('jobs_failures')).toBe('1')
    const unmeasured = b.writer(defineWorkQueue('q99'))
    await unmeasured.removeAll({ state: 'waiting' })
    await world.wait(() => unmeasured.counts.waiting === 1)
    await a.close()
    expect(measured()).toEqual([])
  }),
)

it(
  'a queue with a worker takes the metrics of one that only has a schedule',
  inWorld(async (world) => {
    const [a, b] = await world.three()
    for (let i = 0; i < 100; i++) await b.writer(defineWorkQueue(`q${i}`)).schedule('daily', { every: '1d' }, i)
    b.writer(defineWorkQueue('main')).work(() => {})
    await world.sleep(1_000)
    await a.reader(defineWorkQueue('q99')).close()
    expect(world.nodeOf(a).endpoint.metrics.text()).toContain('name="main"')
  }),
)

it(
  'a queue has metrics although many other collections are open',
  inWorld(async (world) => {
    const db = await world.database()
    for (let i = 0; i < 100; i++) db.writer(defineMap(`m${i}`))
    db.writer(defineWorkQueue('jobs'))
    expect(world.nodeOf(db).endpoint.metrics.text()).toContain('name="jobs"')
  }),
)

it(
  'a closed queue keeps showing its failures when many other collections open',
  inWorld(async (world) => {
    const db = await world.database()
    {
      await using jobs = db.writer(defineWorkQueue('jobs', {}, { attempts: 1 }))
      await using _ = jobs.work(() => Promise.reject(new Error('no')))
      await expect(jobs.result((await jobs.add(1)).id)).rejects.toThrow('no')
    }
    for (let i = 0; i < 100; i++) db.writer(defineMap(`m${i}`))
    expect(metric(world.nodeOf(db), 'jobs.failures')).toBe(1)
  }),
)

it(
  'a job that blocks a voter stays held back while handles open and close on the leader',
  inWorld(async (world) => {
    const [leader, ...followers] = await world.three({ consensus: {} })
    const queues = Array.from({ length: 101 }, (_, i) => defineWorkQueue(`q${i}`))
    for (const queue of queues.slice(0, -1)) await followers[0].writer(queue).schedule('daily', { every: '1d' }, 0)
    let starts = 0
    for (const db of followers)
      db.writer(queues[100]).work(() => {
        starts++
        world.sim.pause(world.nodeOf(db).endpoint)
        return world.sleep(120_000)
      })
    await world.sleep(1_000)
    await followers[0].writer(queues[100]).add(1, { delay: '1s' })
    await world.sleep(10_000)
    await leader.reader(queues[100]).close()
    for (let i = 0; i < 100; i++) leader.reader(defineMap(`m${i}`))
    await world.sleep(30_000)
    expect([starts, leader.isOnline]).toEqual([1, true])
  }),
)
