import { sleep } from '@mosaik/core'
import { defineCell, defineLocks, defineMap, defineTopic, defineWorkQueue } from '@mosaik/node'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished, vi } from 'vitest'
import { withMonitor } from '../../src/connect.ts'
import { restoreCollections } from '../../src/data/backup/restore.ts'
import { saveCollections } from '../../src/data/backup/save.ts'
import { allDetailsOf } from '../../src/data/collections/details.ts'
import { locateCollection } from '../../src/data/collections/find.ts'
import { openFound } from '../../src/data/collections/open.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { inWorld } from '../backup/rig.ts'
import * as setup from '../backup/setup.ts'
import { createScene } from './scene.ts'
import { simulate } from './simulated.ts'

const { signal } = new AbortController()
const Orders = defineMap('orders')
/** The links of `simulate` take 6 s for six of these. */
const LARGE = 'x'.repeat(1e6)

async function visitorOf(world) {
  const visitor = await world.node('shop', { discovery: { tags: [VISITOR] } })
  await visitor.discovery.catalog.until((catalog) => [...catalog].some(({ groups }) => groups.size > 0))
  return withMonitor(visitor)
}

it('commands that write or read single entries copy nothing, and others only their collection', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik, background }, world) => {
    const db = (await node('ann')).database('shop')
    const [orders, jobs, events] = [db.writer(Orders), db.writer(defineWorkQueue('jobs')), db.writer(defineTopic('events'))]
    for (let i = 0; i < 6; i++) await Promise.all([orders.insert(`k${i}`, LARGE), jobs.add(LARGE), events.append(LARGE)])
    await Promise.all([db.writer(defineCell('mode')).write('on'), db.writer(defineLocks('locks')).acquire('x')])
    const quickly = async (work) => {
      const start = world.now
      const result = await (typeof work === 'string' ? mosaik(work) : work())
      expect(world.now - start, String(work)).toBeLessThan(3_000)
      return result
    }
    for (const command of ['map orders set 7 8', 'jobs jobs add 9 --id new', 'topic events append 1', 'jobs jobs pause'])
      await quickly(command)
    expect([orders.get('7'), jobs.get('new').data, events.end, jobs.isPaused]).toEqual(['8', '9', 7, true])
    expect(await quickly('map orders get 7')).toEqual(['8'])
    expect(await quickly('jobs jobs get new')).toMatchObject([{ data: '9', state: 'waiting' }])
    expect(await quickly('jobs jobs counts')).toMatchObject([{ waiting: 7 }])
    expect(await quickly('jobs jobs remove-all waiting')).toEqual([{ removed: 7 }])
    expect(await quickly('locks locks ls')).toMatchObject([{ lock: 'x' }])
    await using watch = background('cell mode watch')
    await sleep(world.clock, 2_000) // a watch prints nothing before the first change
    await db.writer(defineCell('mode')).write('on')
    await quickly(() => watch.next())

    using client = await visitorOf(world)
    const queue = await openFound(client, await locateCollection(client, { name: 'jobs', kind: 'work-queue' }, signal), {
      signal,
      copy: false,
    })
    expect(allDetailsOf(client, queue).queue.isPaused).toBe(true) // `jobs counts` shows it on a terminal
    const options = { signal, secrets: [], onProgress: () => {}, onCopied: () => {}, onRestored: () => {} }
    const backup = await quickly(() => saveCollections(client, { ...options, only: ['mode'], exclude: [], stale: false }))
    await db.writer(defineCell('mode')).write('off')
    await quickly(() => restoreCollections(client, backup.collections, { ...options, replace: true }))
    expect(db.reader(defineCell('mode')).get()).toBe('on')
  }),
)

it.each([
  ['has left', (_, replica) => replica.close()],
  ['is cut off from the others', (world, replica, others) => world.partition([replica], others)],
])('a command that writes moves on when its replica %s', (_, fail) =>
  inWorld(async ({ world }) => {
    const members = await Array.fromAsync({ length: 3 }, () => world.node('shop', { replicas: 3 }))
    await Promise.all(members.map((each) => each.database('shop').writer(Orders).insert(0, 0)))
    using client = await visitorOf(world)
    const orders = await openFound(client, await locateCollection(client, { name: 'orders', kind: 'map' }, signal), { signal, copy: false })
    const [{ client: link }] = client.network.collections.describeDatabases()
    const others = members.filter(({ local }) => local.id !== link.replica)
    await fail(
      world,
      members.find(({ local }) => local.id === link.replica),
      others,
    )
    await orders.insert(1, 1)
    expect(await others[0].database('shop').reader(Orders).fetch(1)).toBe(1)
  }),
)

it('without a majority, a command fails at once, and a stale backup still works', { tags: ['slow'] }, () =>
  inWorld(async ({ world, save }) => {
    const members = await Array.fromAsync({ length: 3 }, () => world.node('shop', { replicas: 3 }))
    await Promise.all(members.map((each) => each.database('shop').writer(Orders).insert(0, 0)))
    world.partition([members[0]], [members[1]])
    world.partition([members[2]], members.slice(0, 2))
    await sleep(world.clock, 10_000)
    const { mosaik } = createScene((name, discovery) => world.node(name, { discovery }))
    await expect(mosaik('map orders get 0')).rejects.toThrow('no majority')
    await expect(mosaik('map orders set 0 1')).rejects.toThrow(/^the service may be starting, so try again.*no majority.*--stale$/)
    expect((await save({ stale: true, only: ['orders'] })).collections).toMatchObject([{ entries: 1, isStale: true }])
  }),
)

it.each([
  [40_000, 'opened'],
  [600_000, 'not-yet-valid'],
])('a command waits a minute for its ticket, which is %i ms early', { tags: ['slow'] }, (ahead, outcome) =>
  simulate(async ({ node }, world) => {
    const ann = await node('ann')
    setup.start(ann)
    await ann.database('shop', setup.options('shop')).writer(defineMap('orders')).insert(0, 0)
    using client = { ...(await visitorOf(world, ann)), setup: { module: setup, names: ['shop'] } }
    setup.start(client.network, ahead)
    const found = await locateCollection(client, { name: 'orders', kind: 'map' }, signal)
    expect(await openFound(client, found, { signal }).then(() => 'opened', String)).toContain(outcome)
  }),
)

it('a recovery waits for its ticket too', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    setup.start(ann)
    await ann.collections.writer(defineMap('orders', undefined, { consensus: 'fast', ...setup.options('orders') })).insert(0, 0)
    vi.stubEnv('ISSUER_AHEAD_MS', '50000')
    onTestFinished(() => void vi.unstubAllEnvs())
    const file = fileURLToPath(new URL('../backup/setup.ts', import.meta.url))
    expect(await mosaik(['group', 'orders', 'recover', '--setup', file])).toMatchObject([{ leader: ann.local.id }])
  }),
)

it('jobs ls --limit copies the queue only if the first jobs are large', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    const jobs = (await node('ann')).database('shop').writer(defineWorkQueue('jobs'))
    await jobs.add('first', { id: 'late', delay: '1h' })
    await jobs.add('second', { id: 'soon' })
    for (let i = 0; i < 6; i++) await jobs.add(LARGE)
    const start = world.now
    const first = await mosaik('jobs jobs ls --limit 2')
    expect(world.now - start).toBeLessThan(3_000)
    expect(await mosaik('jobs jobs ls waiting --limit 1')).toMatchObject([{ id: 'soon', data: 'second' }])
    expect(await jobs.fetchFirst(7)).toBeUndefined()
    const more = await mosaik('jobs jobs ls --limit 7')
    expect([more.length, more.slice(0, 2)]).toEqual([7, first])
    expect(first.map(({ id }) => id)).toEqual(['late', 'soon'])
  }),
)
