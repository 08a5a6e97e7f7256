import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { sleep, uniqueId } from '@mosaik/core'
import { createInspector } from '@mosaik/inspect'
import { defineMap, defineTopic, defineVec, defineWorkQueue } from '@mosaik/node'
import { expect, it } from 'vitest'
import { loadPrevious } from '../../../../packages/raft/test/releases/released.ts'
import { decodeBackup, encodeBackup } from '../../src/data/backup/file.ts'
import { withMonitor } from '../../src/connect.ts'
import { untilLoaded, useDatabase } from '../../src/data/collections/open.ts'
import { createCollectionCache } from '../../src/ui/collection-cache.ts'
import { simulate } from '../commands/simulated.ts'
import { inWorld } from './rig.ts'

const [Jobs, Events, Orders] = [defineWorkQueue('jobs'), defineTopic('events'), defineMap('orders', {}, { version: 2 })]
const open = (home) => ({ jobs: home.writer(Jobs), events: home.writer(Events), orders: home.writer(Orders) })

it('saves a busy database at one version, and restores it before any handler runs', () =>
  inWorld(async ({ world, node, save, restore }) => {
    const db = (await node()).database('shop', { secret: 'sesame' })
    const { jobs, events, orders } = open(db)
    await orders.insert('brief', 1, { ttl: '30s' })
    await sleep(world.clock, 20_000)
    expect((await save()).missing).toMatchObject([{ reason: expect.stringContaining('--collection-secret') }])
    let backup
    void save({ secrets: ['sesame'] }).then((saved) => (backup = saved))
    for (let n = 0; backup === undefined; n++)
      await Promise.all([
        db.transaction((tx) => [tx.in(jobs).add(n), tx.in(events).append(n), tx.in(orders).insert(n, n)]),
        sleep(world.clock, 3),
      ])
    const count = backup.collections[1].entries
    expect(backup.collections.map(({ name, entries }) => [name, entries])).toEqual([
      ['orders', count + 1],
      ['jobs', count],
      ['events', count],
    ])

    const staging = open((await node('staging')).database('shop', { secret: 'sesame' }))
    const seen = []
    staging.jobs.work(({ data }) => void seen.push(staging.orders.has(data)))
    staging.events.consume('audit', ({ value }) => void seen.push(staging.orders.has(value)))
    await staging.orders.when.online()
    await restore({ collections: backup.collections.toReversed() }, { secrets: ['sesame'], replace: false }, 'staging')
    expect(staging.orders.has('brief')).toBe(true)
    await sleep(world.clock, 11_000)
    expect([seen, staging.orders.has('brief')]).toEqual([Array(2 * count).fill(true), false])
  }))

it.each([
  ['maxEntries', { maxEntries: 4 }, { x: 1, y: 1 }],
  ['maxBytes', { maxBytes: 3_200_000 }, { c: 1, d: 1, e: 'e'.repeat(3e6) }],
])('restores a Map that is at its %s without evicting an entry', (_, limits, later) =>
  inWorld(async ({ node, save, restore }) => {
    const map = (await node()).database('shop').writer(defineMap('cache', undefined, limits))
    const saved = Object.entries({ a: 1, c: 'c'.repeat(1e6), d: 'd'.repeat(1e6), e: 1 })
    await map.extend(saved)
    const backup = await save()
    await map.removeMany(['c', 'd'])
    await map.extend(Object.entries(later))
    expect(await restore(backup)).toMatchObject([{ differing: 0 }])
    expect([...map.keys()]).toEqual(saved.map(([key]) => key))
  }),
)

it('counts a ttl when it makes room in a bounded Map', () =>
  inWorld(async ({ node, save, restore }) => {
    const map = (await node()).database('shop').writer(defineMap('cache', undefined, { maxBytes: 1_000 }))
    await Promise.all([map.insert('keep', 1), map.insert('b', 'yy'), map.insert('a', 'x', { ttl: '1h' })])
    const backup = await save()
    await Promise.all([map.insert('a', 'xx'), map.insert('b', 'y', { ttl: '1h' })])
    await restore(backup)
    expect(Object.fromEntries(map)).toEqual({ a: 'x', b: 'yy', keep: 1 })
  }))

it('moves a backup of release 0.5.1 into a database that has nothing open, and back', async () => {
  const file = await decodeBackup(readFileSync(new URL('release-0.5.1.backup', import.meta.url)), 'the file')
  const contentOf = (home) => [
    [...home.writer(defineWorkQueue('mails')).jobs()].map(({ id, state }) => `${id} ${state}`),
    [...home.writer(defineTopic('orders')).snapshot()],
  ]
  const [saved, content] = await inWorld(async ({ node, save, restore }) => {
    const db = (await node()).database('shop')
    const list = db.writer(defineVec('mails'))
    await list.pushBack(1)
    await list.close()
    await expect(restore(file)).rejects.toThrow('pass --database')
    await expect(restore(file, { database: 'shop' })).rejects.toThrow('with the kind vec')
    await db.drop('mails')
    await restore(file, { database: 'shop', replace: false })
    await expect(restore(file, { database: 'shop', replace: false })).rejects.toThrow('--replace')
    return [await save({ only: ['shop'] }), contentOf(db)]
  })
  expect(content[0]).toEqual(['sent completed', 'bounced failed', 'running waiting', 'new waiting', 'later delayed'])
  const read = await decodeBackup(await buffer(encodeBackup(saved)), 'the file')
  await inWorld(async ({ node, restore }) => {
    const network = await node()
    contentOf(network.collections)
    await network.ready()
    await restore(read, { database: false })
    expect(contentOf(network.collections)).toEqual(content)
  })
})

it('a command finds any collection, and reads one key without downloading the others', () =>
  simulate(async ({ node, mosaik }, world) => {
    const network = await node('ann')
    const db = network.database('shop')
    await Promise.all(Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant-${i}`)).insert('k', 'x'.repeat(300 - i))))
    await db.writer(Orders).extend(Array.from({ length: 10_000 }, (_, i) => [i, `${i}`.padEnd(1_000)]))
    const start = world.now
    expect(await mosaik('map orders get 9999')).toEqual(['9999'.padEnd(1_000)])
    expect(world.now - start).toBeLessThan(5_000) // the Map takes 10 s
    expect(await mosaik('map tenant-299 get k')).toEqual(['x'])
    expect(await mosaik('group tenant-299')).toMatchObject([{ name: 'shop' }])
    await network.database('other').writer(Orders).insert(9999, 'other')
    await expect(mosaik('map orders get 9999')).rejects.toThrow(/--database \w+ or --database \w+/)
    expect(await mosaik('map orders get 9999 --database other')).toEqual(['other'])
  }))

it.each(['the previous release', 'release 0.6.0'])('a service of %s moves into a database by the steps of the manual', (release) =>
  inWorld(async ({ world, save, restore }) => {
    const old = loadPrevious()
    const three = (start) => Array.fromAsync({ length: 3 }, start)
    const before = await three(async () => {
      const endpoint = await world.endpoint('shop')
      const discovery = await old.createDiscovery(endpoint)
      const groups = old.createGroups(discovery)
      const collections = old.createCollections(groups)
      createInspector({ discovery, groups, collections, streams: { describe: () => [] } }) // the bundle has no inspector
      const definitions = [old.defineWorkQueue('jobs'), old.defineTopic('events'), old.defineMap('orders', {}, { version: 2 })]
      const [jobs, events, orders] = definitions.map((each) => collections.writer(each, { quorum: 2 }))
      return { endpoint, jobs, events, orders }
    })
    for (const [n, { jobs, events, orders }] of before.entries())
      await Promise.all([jobs.add(n), events.append(n), orders.insert(n, { n })])
    const file =
      release === 'release 0.6.0'
        ? readFileSync(new URL('release-0.6.0.backup', import.meta.url))
        : await buffer(encodeBackup(await save()))
    for (const { endpoint } of before) world.crash(endpoint)

    const mailed = []
    const after = await three(async () => open((await world.node('shop', { replicas: 3 })).database('shop')))
    for (const { jobs, orders } of after) jobs.work(({ data }) => void mailed.push(orders.get(data).n))
    for (const { orders } of after) await orders.when.online()
    await restore(await decodeBackup(file, 'the file'), { database: 'shop', replace: false })
    for (const { jobs, events, orders } of after) {
      while (jobs.counts.completed < 3) await jobs.when.updated()
      expect([[...events.snapshot()], [...orders.keys()], mailed.toSorted((a, b) => a - b)]).toEqual(Array(3).fill([0, 1, 2]))
    }
  }),
)

it('a filter must say whether it means a database or the collection of the same name', () =>
  inWorld(async ({ node, save }) => {
    const { jobs, orders } = open((await node()).database('orders'))
    await Promise.all([jobs.add(1), orders.insert(1, 1)])
    const saved = async (filter) => (await save(filter)).collections.map(({ name }) => name).join()
    for (const filter of [{ only: ['orders'] }, { exclude: ['orders'] }]) await expect(saved(filter)).rejects.toThrow('names both')
    expect([await saved({ only: ['orders/'] }), await saved({ only: ['/orders'] })]).toEqual(['jobs,orders,events', 'orders'])
  }))

it('filters know secret names, and a database that they leave out need not be readable', () =>
  inWorld(async ({ node, save }) => {
    const network = await node()
    const vault = network.database('vault', { secret: 'sesame' })
    await Promise.all(Array.from({ length: 300 }, (_, i) => vault.writer(defineMap(`tenant-${i}`)).insert(1, 1)))
    await network.collections.writer(defineMap('vault', {}, { secret: 'own' })).insert(1, 1)
    await expect(save({ exclude: ['vault'] })).rejects.toThrow('names both')
    for (const filter of [{ exclude: ['vault/'] }, { only: ['/vault'] }])
      expect(await save({ ...filter, secrets: ['own'] })).toMatchObject({ collections: [{ entries: 1 }], missing: [] })
  }))

it('a backup is incomplete if none of its secrets fits, and warns of a single one that does not', () =>
  inWorld(async ({ node, save }) => {
    const network = await node()
    await network.database('open').writer(defineMap('prices')).insert(1, 1)
    const leftOut = []
    const missing = async (options) => (await save({ ...options, onLeftOut: (title) => leftOut.push(title) })).missing
    expect(await missing({ secrets: ['down'] })).toMatchObject([{ title: 'secret 1 of --collection-secret' }])
    expect(await missing({ secrets: ['down'], exclude: ['archive'] })).toEqual([])
    expect(await missing({ secrets: ['down'], only: ['open'] })).toEqual([])

    await network.database('empty', { secret: 'unused' }).ready()
    expect(await missing({ secrets: ['unused'] })).toEqual([])
    await network.database('vault', { secret: 'sesame' }).writer(defineMap('cards')).insert(1, 1)
    expect(await missing({ secrets: ['sesame', 'unused'], exclude: ['vault'] })).toEqual([])
    expect(leftOut).toEqual([])
    expect(await missing({ secrets: ['sesame', 'unused', 'down'] })).toEqual([])
    expect(leftOut).toContain('the data of secret 3 of --collection-secret')
  }))

it('a command uses the definition of a member that has opened the queue', () =>
  simulate(async ({ node, mosaik }) => {
    await (await node('ann')).database('shop').ready()
    await (
      await node('bob')
    )
      .database('shop')
      .writer(defineWorkQueue('jobs', {}, { capacity: 1 }))
      .add(1)
    await expect(mosaik('jobs jobs add 2')).rejects.toMatchObject({ code: 'ERR_FULL' })
  }))

it('the live page leaves a database with its last collection', () =>
  inWorld(async ({ world, node }) => {
    const database = (await node()).database('shop')
    const cache = createCollectionCache({
      clock: world.clock,
      open: async (name) => ({ handle: database.reader(defineMap(name)), database }),
    })
    const online = []
    for (const lease of [await cache.acquire('shop-a'), await cache.acquire('shop-b')]) {
      lease[Symbol.dispose]()
      await sleep(world.clock, 30_000)
      online.push(database.isOnline)
    }
    expect(online).toEqual([true, false])
  }))

it('a failure to open one collection leaves the database open for the others', () =>
  inWorld(async ({ world, node }) => {
    const [ann, page] = [await node(), await node()]
    const db = ann.database('shop')
    await db.ready()
    using client = withMonitor(page)
    const { signal } = new AbortController()
    const join = async () => {
      const opened = await useDatabase(
        client,
        { id: uniqueId('shop'), name: 'shop', group: db.group.id, definition: { validators: 0 } },
        undefined,
      )
      return await untilLoaded(client, opened, signal).then(() => opened)
    }
    const orders = (await join()).reader(Orders)
    world.partition([ann])
    await orders.when.offline()
    await expect(join()).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
    world.heal()
    await orders.when.reaches(await db.writer(Orders).insert(1, 1))
    expect(orders.size).toBe(1)
  }))

it('the live page opens a collection again when another kind has taken its name', () =>
  inWorld(async ({ world, node }) => {
    const db = (await node()).database('shop')
    await db.ready()
    let define = defineMap
    const cache = createCollectionCache({ clock: world.clock, open: async () => ({ handle: db.reader(define('x')) }) })
    using _before = await cache.acquire('shop-x')
    await db.writer((define = defineVec)('x')).pushBack(1)
    using after = await cache.acquire('shop-x')
    expect([...after.collection.handle]).toEqual([1])
  }))

it('a command guesses the type of a value from the entries behind a large one', () =>
  simulate(async ({ node, mosaik }) => {
    const db = (await node('ann')).database('shop')
    const [mixed, texts] = [db.writer(defineMap('mixed')), db.writer(defineMap('texts'))]
    await Promise.all([mixed.extend(Object.entries({ a: 'a'.repeat(3e5), b: [1, 'b'.repeat(2e3)] })), texts.insert('a', 'a'.repeat(2e3))])
    for (const name of ['mixed', 'texts']) await mosaik(`map ${name} set k 7`)
    expect([mixed.get('k'), texts.get('k')]).toEqual([7, '7'])
  }))

it('bench write takes the flag that chooses between two versions', () =>
  simulate(async ({ node, mosaik }) => {
    const db = (await node('ann')).database('shop')
    for (const definition of [Orders, defineMap('orders')]) await db.writer(definition).insert(1, 1)
    const [flag] = await mosaik('bench write orders --seconds 1').catch(({ message }) => /--group \w+(?= \(in shop,)/.exec(message))
    expect((await mosaik(`bench write orders --seconds 1 ${flag}`))[0].perSecond).toBeGreaterThan(0)
  }))
