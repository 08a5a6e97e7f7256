// @module-tag slow
/** A local read never answers from a state that was not loaded, and the calls that can wait do so. */
import { defineProcedure } from '@mosaik/collections'
import { expect, it } from 'vitest'
import { defineLocks, defineOnce, defineVec } from '../../src/index.ts'
import { Orders, ordersOf, outcome, story } from './pods.ts'

const OFFLINE = expect.objectContaining({ code: 'ERR_OFFLINE' })
const OPTIONS = { volume: 'v', replicas: 3 }
const [Locks, Seed, Lines] = [defineLocks('locks'), defineOnce('seed'), defineVec('lines')]
const countOrders = defineProcedure('count orders', (db) => () => db.reader(Orders).size)

/** Follows the collections in every way that can wait. Each reads when it is woken, and `seen` has its first result. */
function follow(source) {
  const [orders, locks, seed] = [source.reader(Orders), source.reader(Locks), source.reader(Seed)]
  const seen = {}
  const note = (how, read = () => orders.size) => {
    try {
      seen[how] ??= read()
    } catch (error) {
      seen[how] ??= error.code
    }
  }
  const loop = async (how, items, read) => {
    for await (const item of items) note(how, read && (() => read(item)))
  }
  orders.listen(() => note('listen'))
  void loop('changes', orders.changes())
  void loop('watch', orders.watch(), ({ entries }) => entries.length)
  void loop('holders', locks.holders('payout'), (holders) => holders.length)
  void loop('free', locks.holders('refund'), (holders) => holders.length)
  void orders.when.updated().then(() => note('updated'))
  void seed.value().then((value) => note('value', () => value))
  return seen
}

const CURRENT = { listen: 3, changes: 3, watch: 3, updated: 3, holders: 1, free: 0, value: 7 }

async function fill(source) {
  for (const key of 'abc') await source.writer(Orders).set(key, 1)
  await source.writer(Seed).write(7)
  await source.writer(Locks).acquire('payout')
}

it(
  'a replica that restarts without a majority refuses reads, and its listeners and loops wait for the catch-up',
  story(async ({ add, start, kill, sleep }) => {
    const before = await add(3, (node) => node.database('shop'), OPTIONS)
    await fill(before.handles[0])
    await sleep(2_000)
    kill(...before.nodes)

    const node = await start([], { ...OPTIONS, volume: 'v0' })
    const db = node.database('shop')
    const seen = follow(db)
    const holders = db.reader(Locks).holders('payout')
    const isFree = outcome(holders.until(({ length }) => length === 0))
    const stopped = new AbortController()
    const aborted = db.reader(Orders).changes({ signal: stopped.signal })[Symbol.asyncIterator]().next()
    const closing = db.reader(Orders)
    const closed = closing.changes()[Symbol.asyncIterator]().next()
    await sleep(10_000)
    expect(db.version.index).toBeGreaterThan(0)
    for (const read of [() => db.reader(Orders).has('a'), () => db.list(), () => holders.value]) expect(read).toThrow(OFFLINE)
    expect([seen, await Promise.race([isFree, sleep(1)])]).toEqual([{}, undefined])
    stopped.abort('stopped')
    await expect(aborted).rejects.toBe('stopped')
    await closing.close()
    expect(await closed).toEqual({ done: true, value: undefined })

    ordersOf(await start([node], { ...OPTIONS, volume: 'v1' }))
    await db.ready()
    await sleep(100)
    expect(seen).toEqual(CURRENT)
  }),
)

it(
  "a client's listeners and loops wait for its copies",
  story(async ({ start, sleep }) => {
    const replica = await start()
    await fill(replica.database('shop'))
    const seen = follow((await start([replica], { client: true })).database('shop'))
    await sleep(2_000)
    expect(seen).toEqual(CURRENT)
  }),
)

it(
  'a standalone collection that a rollout adds refuses reads, and its listeners and loops wait for the catch-up',
  story(async ({ add, areReady, sleep }) => {
    const { nodes } = await add(3, (node) => node.database('settings'), OPTIONS)
    await areReady(nodes)
    const orders = nodes[0].collections.writer(Orders)
    for (const definition of [Locks, Seed]) nodes[0].collections.writer(definition)
    await nodes[0].ready()
    expect(() => orders.size).toThrow(/when\.online\(\).*one rollout to open it, and the next to read it/)
    const seen = follow(nodes[0].collections)
    await sleep(5_000)
    expect(seen).toEqual({})

    for (const { collections } of nodes) for (const definition of [Orders, Locks, Seed]) collections.writer(definition)
    await fill(nodes[1].collections)
    await sleep(1_000)
    expect(Object.keys(seen).sort()).toEqual(Object.keys(CURRENT).sort())
    expect(Object.values(seen)).not.toContain('ERR_OFFLINE')
  }),
)

it(
  'a standalone collection without a writer reads as empty',
  story(async ({ start, sleep }) => {
    const orders = (await start()).collections.reader(Orders)
    await sleep(30_000)
    expect(orders.size).toBe(0)
  }),
)

it(
  'any completed call allows reads, whichever is the first of a restarted replica',
  story(async ({ start, stop }) => {
    const calls = {
      write: (db) => db.writer(Lines).pushBack('x'),
      'empty write': (db) => db.writer(Lines).extend([]),
      fetch: (db) => db.reader(Orders).fetch('a'),
      'the empty version': (db) => db.reader(Orders).when.reaches(db.version),
      transaction: async (db) => expect((await db.transaction(() => db.reader(Orders).size)).result).toBe(1),
      procedure: async (db) => expect(await countOrders(db)(null)).toBe(1),
    }
    const first = await start([], { volume: 'a' })
    await ordersOf(first).set('a', 1)
    await stop(first)
    for (const [name, call] of Object.entries(calls)) {
      const node = await start([], { volume: 'a' })
      await call(node.database('shop'))
      expect([name, ordersOf(node).size]).toEqual([name, 1])
      await stop(node)
    }
  }),
)

it(
  'a completed write allows reads before the replica has confirmed that it is online',
  story(async ({ start }) => {
    const node = await start()
    const orders = ordersOf(node)
    // The replica's own strong read is late, as when a new leader refuses it once.
    node.database('shop').host.log.group.query = () => new Promise(() => {})
    let calls = 0
    orders.listen(() => calls++)
    await orders.set('a', 1)
    expect([orders.isOnline, orders.get('a'), calls > 0]).toEqual([false, 1, true])
  }),
)

it(
  'a replica without a majority can be read at a version that the program names',
  story(async ({ add, start, kill, sleep }) => {
    const before = await add(3, ordersOf, OPTIONS)
    const { version } = await before.handles[0].set('a', 1)
    await before.handles[0].set('b', 1)
    await sleep(2_000)
    kill(...before.nodes)
    const orders = ordersOf(await start([], { ...OPTIONS, volume: 'v0' }))
    await orders.when.reaches(version)
    expect(orders.get('a')).toBe(1)
  }),
)

it(
  'the group of a joining replica does not show as online while its reads throw',
  story(async ({ world, start, sleep }) => {
    const first = await start()
    await ordersOf(first).set('a', 1)
    const second = await start([first])
    world.shapePath(first, second, { latency: 100 })
    const orders = ordersOf(second)
    while (!orders.group.isOnline) await sleep(10)
    expect(orders.size).toBe(1)
  }),
)

it(
  'a joining replica can be read as soon as its group is online',
  story(async ({ world, start }) => {
    const first = await start()
    await ordersOf(first).set('a', 1)
    const second = await start([first])
    world.shapePath(first, second, { latency: 100 })
    const orders = ordersOf(second)
    await orders.group.when.online()
    expect(orders.size).toBe(1)
  }),
)
