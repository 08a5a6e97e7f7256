import { sleep } from '@mosaik/core'
import { defineLocks, defineMap, defineOnce, definePriorityQueue, defineWorkQueue } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { withMonitor } from '../../src/connect.ts'
import { locateCollection, withFullName } from '../../src/data/collections/find.ts'
import { openFound } from '../../src/data/collections/open.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { createScene } from './scene.ts'
import { simulate } from './simulated.ts'

const { signal } = new AbortController()

async function visitorOf(world, network) {
  const visitor = await world.node('shop', { discovery: { tags: [VISITOR], bootstrap: network.local.addresses } })
  await visitor.discovery.catalog.until((catalog) => catalog.get(network.local.id)?.groups.size > 0)
  return withMonitor(visitor)
}

it('commands use the definitions that reports leave out', () =>
  simulate(async ({ node, mosaik }) => {
    const db = (await node('ann')).database('shop')
    await Promise.all(Array.from({ length: 256 }, (_, i) => db.writer(defineMap(`tenant ${i}`)).insert(1, 'x'.repeat(5_000))))
    db.writer(defineWorkQueue('jobs', {}, { capacity: 1, backoff: { initial: '1s', max: undefined }, retention: { entries: Infinity } }))
    await mosaik('jobs jobs add 1')
    await expect(mosaik('jobs jobs add 2')).rejects.toMatchObject({ code: 'ERR_FULL' })
  }))

it('a command that writes follows a rolling release', () =>
  simulate(async ({ node }, world) => {
    const ann = await node('ann')
    await ann.database('shop').writer(defineMap('orders')).insert(0, 0)
    using client = await visitorOf(world, ann)
    const found = await locateCollection(client, { name: 'orders', kind: 'map' }, signal)
    const orders = await openFound(client, found, { signal })
    const db = (await node('bob')).database('shop')
    await db.ready()
    await ann.close()
    await sleep(world.clock, 1_000)
    await orders.insert(1, 1)
    expect(db.reader(defineMap('orders')).size).toBe(2)
  }))

it('the live page finds the full name of a collection', () =>
  simulate(async ({ node }, world) => {
    const [ann, name] = [await node('ann'), 'long'.repeat(20)]
    await ann.database('shop').writer(defineMap(name)).insert(0, 0)
    using client = await visitorOf(world, ann)
    const [reported] = (await client.monitor.refresh()).collections
    expect([reported.name === name, (await withFullName(client, reported, signal)).name]).toEqual([false, name])
  }))

it.each([true, false])('doctor finds a definition that does not fit its database (written: %s)', (isWritten) =>
  simulate(async ({ node, mosaik }) => {
    const open = (db, capacity) => db.writer(definePriorityQueue('top', {}, { capacity }))
    const db = (await node('ann')).database('shop')
    const top = open(db, 10)
    await (isWritten ? top.insert(1, 'a', 1) : top.when.online())
    if (isWritten) await Promise.all(Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant ${i}`)).insert(1, 'x'.repeat(999))))
    await open((await node('bob')).database('shop'), 20).when.online()
    const findings = []
    await expect(mosaik('doctor', { onValue: ({ text }) => void findings.push(text) })).rejects.toMatchObject({ code: 'ERR_UNHEALTHY' })
    expect(findings).toContain(
      'top is defined as a priority-queue of capacity 20 on bob, but is a priority-queue of capacity 10 elsewhere in its database',
    )
  }),
)

it('doctor says that two databases of one name differ in their secret', () =>
  simulate(async ({ node, mosaik }) => {
    await Promise.all([(await node('ann')).database('shop', { secret: 'sesame' }).ready(), (await node('bob')).database('shop').ready()])
    const findings = []
    await expect(mosaik('doctor', { onValue: (each) => void findings.push(each) })).rejects.toMatchObject({ code: 'ERR_UNHEALTHY' })
    expect(findings).toContainEqual(
      expect.objectContaining({ text: expect.stringContaining('with a secret on ann'), help: expect.stringContaining('same `secret`') }),
    )
  }))

it('many commands that start at once all find the service', async () => {
  await using world = simWorld({ seed: 1, lan: true })
  const { node, mosaik } = createScene((name, discovery) => world.node(name, { discovery }))
  await world.run(async () => {
    const jobs = (await node('ann')).database('shop').writer(defineWorkQueue('jobs'))
    await jobs.when.online()
    await Promise.all(Array.from({ length: 24 }, (_, i) => mosaik(`jobs jobs add ${i}`)))
    expect(jobs.counts.waiting).toBe(24)
  })
})

it('a transfer says that the database has only one voter', () =>
  simulate(async ({ node, mosaik }) => {
    await (await node('ann')).database('shop').ready()
    await expect(mosaik('group shop transfer')).rejects.toThrow('only one voter')
  }))

it('bench write chooses among the kinds that it can measure, and leaves a Once alone', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    const [shop, other] = [ann.database('shop'), ann.database('other')]
    await Promise.all([shop.writer(defineLocks('it')).acquire('x'), other.writer(defineMap('it')).insert(1, 1)])
    expect((await mosaik('bench write it --seconds 1'))[0].perSecond).toBeGreaterThan(0)
    await expect(mosaik('bench write it --group ffff')).rejects.toThrow('leave out --group')
    await ann.database('third').writer(defineOnce('it')).write(1)
    await expect(mosaik('bench write it')).rejects.toThrow('--database third')
    await expect(mosaik('bench write it --database third')).rejects.toThrow('after a drop')
    other.writer(defineMap('unwritten'))
    await expect(mosaik('bench write unwritten')).rejects.toThrow('would create')
    expect(other.list()).toMatchObject([{ name: 'it' }])
  }))

it('--group takes the id of a database, and names it after a wrong one', () =>
  simulate(async ({ node, mosaik }) => {
    const db = (await node('ann')).database('shop')
    await db.writer(defineMap('stock')).insert('bolts', 1)
    const id = db.group.id.slice(0, 10)
    expect(await mosaik(`map stock get bolts --group ${id}`)).toEqual([1])
    await expect(mosaik('map stock get bolts --group ffff')).rejects.toThrow(`or pass ${id}`)
  }))

it('a namesake of another kind does not hide a database that could not be searched', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    const db = ann.database('shop', { secret: 'sesame' })
    await Promise.all(Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant-${i}`)).insert(1, 1)))
    await ann.collections.writer(defineLocks('tenant-299')).when.online()
    for (const command of ['map tenant-299 get 1', 'bench write tenant-299'])
      await expect(mosaik(command)).rejects.toThrow(/locks[^]*--collection-secret/)
  }))

it('group does not choose between a standalone collection and a namesake that reports leave out', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    await Promise.all(
      Array.from({ length: 300 }, (_, i) =>
        ann
          .database('shop')
          .writer(defineMap(`tenant-${i}`))
          .insert(1, 1),
      ),
    )
    await ann.collections.writer(defineMap('tenant-299')).when.online()
    await expect(mosaik('group tenant-299')).rejects.toThrow('2 groups are called')
  }))

it('the error for a missing key counts all keys, although the command has only a sample', () =>
  simulate(async ({ node, mosaik }) => {
    await (await node('ann')).database('shop').writer(defineMap('users')).extend(Array(505).fill(1).entries())
    await expect(mosaik('map users get nobody')).rejects.toThrow('and 500 more')
  }))

it('the error for a mistyped name suggests a collection that reports leave out', () =>
  simulate(async ({ node, mosaik }) => {
    const db = (await node('ann')).database('shop')
    await Promise.all(Array.from({ length: 300 }, (_, i) => db.writer(defineMap(`tenant-${i}`)).insert(1, 'x'.repeat(999))))
    await db.writer(defineOnce('config')).write(1)
    for (const command of ['once confg get', 'bench write confg']) await expect(mosaik(command)).rejects.toThrow('did you mean "config"')
  }))

it('commands find a collection by its id, also beside a name with half a surrogate pair', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    const users = ann.database('shop', { secret: 'sesame' }).writer(defineMap('users'))
    await Promise.all([users.insert('a', 1), ann.database('shop😀'.slice(0, 5)).ready()])
    await mosaik(`map ${users.id} set b 2 --collection-secret sesame`)
    expect([...users.keys()]).toEqual(['a', 'b'])
  }))

it('the choices for an ambiguous name do not include a name that a report has cut short', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    for (const name of ['long'.repeat(20), 'other']) await ann.database(name).writer(defineMap('it')).insert('k', name)
    const [flag] = await mosaik('map it get k').catch(({ message }) => /--\w+ \w+/.exec(message))
    expect(await mosaik(`map it get k ${flag}`)).toEqual(['long'.repeat(20)])
  }))

it('commands and logs use the ids that ls shows for a database with a secret', () =>
  simulate(async ({ node, mosaik }) => {
    const ann = await node('ann')
    const db = ann.database('shop', { secret: 'sesame' })
    await db.writer(defineMap('stock')).insert('tea', 5)
    const [[database], [stock]] = [await mosaik('ls databases'), await mosaik('ls collections')]
    for (const id of [database.id, database.group])
      expect(await mosaik(`map stock get tea --collection-secret sesame --database ${id.slice(0, 10)}`)).toEqual([5])
    expect(await mosaik(`group ${database.id.slice(0, 10)}`)).toMatchObject([{ id: database.group }])
    await expect(mosaik(`map ${stock.id.slice(0, 10)} ls`)).rejects.toThrow('pass its name')
    await expect(mosaik('map stokc ls')).rejects.toThrow('withhold the names')
    expect(ann.metrics.text()).toContain(`name="${stock.id.slice(0, 10)}"`)
  }))
