import { databaseKeyOf, unpackItems } from '@mosaik/collections/internal'
import { canonical, decodeCanonical, silentLogger, sleep, uniqueId } from '@mosaik/core'
import { createInspector } from '@mosaik/inspect'
import { defineCell, defineLocks, defineMap, defineTopic, defineWorkQueue } from '@mosaik/node'
import { readGroupState } from '@mosaik/raft'
import { expect, it, vi } from 'vitest'
import { release } from '../../../../packages/raft/test/releases/released.ts'
import { withMonitor } from '../../src/connect.ts'
import { restoreCollections } from '../../src/data/backup/restore.ts'
import { saveCollections } from '../../src/data/backup/save.ts'
import { allDetailsOf } from '../../src/data/collections/details.ts'
import { locateCollection } from '../../src/data/collections/find.ts'
import { openFound } from '../../src/data/collections/open.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { inWorld } from '../backup/rig.ts'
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

it('commands that write or read single entries copy nothing, and others only their collection', () =>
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
  }))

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

it('commands work with replicas of release 0.6.0, and become clients with the first upgraded one', () =>
  inWorld(async ({ world, save, restore }) => {
    const old = release('0.6.0')
    const discovery = await old.createDiscovery(await world.endpoint('shop'))
    const groups = old.createGroups(discovery)
    const collections = old.createCollections(groups)
    createInspector({ discovery, groups, collections, streams: { describe: () => [] } }) // the bundle has no inspector
    const orders = old.openDatabase(collections, 'shop').writer(old.defineMap('orders'))
    await orders.insert('tea', 1)
    const { node, mosaik } = createScene((name, options) => world.node(name, { discovery: options }))
    const warn = vi.fn<() => void>()
    const get = () => mosaik('map orders get tea', { logger: { ...silentLogger, warn } })
    const backup = await save()
    await mosaik('map orders set tea 2')
    expect([await get(), orders.get('tea')]).toEqual([[2], 2])
    expect(warn.mock.calls.join()).toContain('copies the whole database')
    await restore(backup)
    await (await node('ann')).database('shop').ready()
    warn.mockClear()
    expect([await get(), warn.mock.calls]).toEqual([[1], []])
  }))

it('without a majority, a command fails at once, and a stale backup still works', () =>
  inWorld(async ({ world, save }) => {
    const members = await Array.fromAsync({ length: 3 }, () => world.node('shop', { replicas: 3 }))
    await Promise.all(members.map((each) => each.database('shop').writer(Orders).insert(0, 0)))
    world.partition([members[0]], [members[1]])
    world.partition([members[2]], members.slice(0, 2))
    await sleep(world.clock, 10_000)
    const { mosaik } = createScene((name, discovery) => world.node(name, { discovery }))
    await expect(mosaik('map orders get 0')).rejects.toThrow('no majority')
    expect((await save({ stale: true, only: ['orders'] })).collections).toMatchObject([{ entries: 1, isStale: true }])
  }))

it('a replica answers the questions with which the command line of release 0.6 reads a key and writes', () =>
  inWorld(async ({ node }) => {
    const [ann, visitor] = [await node(), await node()]
    const db = ann.database('shop')
    const orders = db.writer(Orders)
    await orders.extend(Array.from({ length: 200 }, (_, i) => [i, `value ${i}`]))
    const execute = vi.spyOn(db.host.log, 'execute')
    await orders.insert(0, 'again')
    const command = db.host.root.machine.codecs.command.encode(execute.mock.lastCall[0])
    await orders.remove(0)
    const asking = { member: ann.local.id, group: db.group.id, key: databaseKeyOf(uniqueId('shop'), undefined) }
    const ask = async (question) => (await readGroupState(visitor.discovery.endpoint, { ...asking, question: canonical(question) })).items
    const [[, response]] = unpackItems(await ask({ command }))
    expect([decodeCanonical(response), orders.get(0)]).toMatchObject([{ index: orders.version.index }, 'again'])
    const items = Buffer.from(await ask({ name: 'orders', keys: [150] }))
    expect([99, 149, 150].map((i) => items.includes(`value ${i}`))).toEqual([true, false, true])
  }))
