import { format } from 'node:util'
import { defineMap } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { Keyv } from 'keyv'
import { Keyv as Keyv5 } from 'keyv-5'
import { Server } from 'socket.io'
import { createStorage } from 'unstorage'
import { describe, expect, it } from 'vitest'
import { graphqlPubSub } from '../src/graphql-subscriptions.ts'
import { keyvStore } from '../src/keyv.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { RateLimiterMosaik } from '../src/rate-limiter-flexible.ts'
import { sessionStore } from '../src/session.ts'
import { createAdapter } from '../src/socket.io.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { balanced } from './replicas.ts'

/** Runs `body` with what `create` returns for each of three simulated replicas, the leader first, or for three clients of those. */
const onNodes = (role, create, body) => async () => {
  await using world = simWorld({ seed: 1, latency: { min: 1, max: 5 } })
  const replicas = []
  const start = (options) => world.node('app', { ...options, logger: false, bootstrap: replicas[0]?.local.addresses ?? [] })
  while (replicas.length < 3) replicas.push(await start({ replicas: 3 }))
  await world.run(Promise.all(replicas.map((node) => node.database('app').ready())))
  replicas.sort((a, b) => b.database('app').group.isLeader - a.database('app').group.isLeader)
  const nodes = role === 'replicas' ? replicas : []
  while (nodes.length < 3) nodes.push(await start({ client: true }))
  const all = nodes.map((node) => create(node.database('app'), node))
  const pass = (ms) => new Promise((resolve) => world.clock.after(ms, resolve))
  await world.run(Promise.all(nodes.map((node) => node.ready())))
  await world.run(() => body(all, { world, nodes, pass, map: (name) => replicas[0].database('app').reader(defineMap(name)) }))
}
const ROLES = ['replicas', 'clients']

it('refuses a wrong source at once, and a failed promise at each call', async () => {
  expect(() => sessionStore({ streams: {} })).toThrow('sessionStore needs network.database(name)')
  expect(() => graphqlPubSub(undefined)).toThrow('needs the result of createNetwork')
  expect(() => new RateLimiterMosaik({ points: 1, duration: 1, blockDuration: 9, batch: 9 })).toThrow('remove one of the two')
  await expect(keyvStore(Promise.reject(new Error('no port'))).get('a')).rejects.toThrow('no port')
})

it('logs a failed refund of a rate limit instead of rejecting', async () => {
  await using world = simWorld({ seed: 1 })
  const errors = []
  await world.node('app', { logger: { debug() {}, info() {}, warn() {}, error: (...parts) => errors.push(format(...parts)) } })
  await rateLimitStore(Promise.reject(new Error('no port'))).decrement('a')
  expect(errors).toEqual([expect.stringMatching(/the refund of a rate limit threw: no port/)])
})

it('waits for the first leader of a node that has just started', async () => {
  await using world = simWorld({ seed: 1 })
  expect(await world.run(keyvStore((await world.node('app')).collections).set('a', 1))).toBe(true)
})

it(
  'gives a burst of writes more time than a single one',
  onNodes(
    'replicas',
    (db) => keyvStore(db),
    async ([store], { world, nodes }) => {
      for (const node of nodes.slice(1)) world.shapePath(nodes[0], node, { bandwidth: 110_000 })
      const began = world.now
      await Promise.all(Array.from({ length: 8_000 }, (_, n) => store.set(`key ${n}`, 'x'.repeat(10))))
      expect(world.now - began).toBeGreaterThan(1_750)
    },
  ),
)

it.each([
  [5, Keyv5],
  [6, Keyv],
])('Keyv %d with the options for revoked tokens rejects a read that is cut off, instead of missing', (_, Library) =>
  onNodes(
    'replicas',
    (db) => new Library({ store: keyvStore(db, { name: 'revoked', maxBytes: Infinity, reads: 'strong' }), throwOnErrors: true }),
    async ([first, second, third], { world, nodes }) => {
      world.partition(nodes[2])
      await first.set('token', true)
      expect(await second.get('token')).toBe(true)
      await expect(third.get('token')).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
    },
  )(),
)

describe.each(ROLES)('sessions on %s', (role) => {
  const create = (db) => sessionStore(db, { ttl: '1m', touchAfter: '10s' })

  it(
    'are read strongly, and fail quickly on a replica that is cut off',
    onNodes(role, create, async (all, { world, nodes }) => {
      const store = balanced(all)
      for (let n = 0; n < 12; n++) {
        await store.set('id', { n })
        expect(await store.get('id')).toEqual({ n })
      }
      world.partition(nodes[2])
      const began = world.now
      await expect(all[2].get('id')).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
      expect(world.now - began).toBeLessThan(2_000)
    }),
  )

  it(
    'are renewed once in touchAfter, and stay ended after a logout',
    onNodes(role, create, async (all, { pass, map }) => {
      const [store, left] = [balanced(all), []]
      await store.set('id', {})
      for (let i = 0; i < 4; i++) {
        await pass(4_000)
        await store.touch('id', {})
        await pass(50)
        left.push(Math.round(map('sessions').ttlOf('id') / 1_000))
      }
      expect(left).toEqual([56, 52, 60, 56])
      await expect(store.compareAndSet('id', 'other', {})).rejects.toMatchObject({ code: 'ENOENT' })
      await store.set('id', { cookie: { expires: new Date(1).toISOString() } })
      await store.touch('id', {})
      await expect(store.compareAndSet('id', 'id', {})).rejects.toMatchObject({ code: 'ENOENT' })
      expect(await store.all()).toEqual([])
    }),
  )
})

describe.each(ROLES)('sessions with the default options on %s', (role) => {
  it(
    'cost few writes, never end early, and end at most 1 % late',
    onNodes(
      role,
      (db) => sessionStore(db, { ttl: '5m' }),
      async (all, { pass, map }) => {
        const [store, stored] = [balanced(all), map('sessions')]
        await store.set('id', {})
        const versions = new Set()
        for (let i = 0; i < 100; i++) {
          await pass(100)
          await store.touch('id', {})
          await stored.when.current()
          expect(stored.ttlOf('id')).toBeGreaterThanOrEqual(300_000)
          expect(stored.ttlOf('id')).toBeLessThanOrEqual(303_000)
          versions.add(stored.version.index)
        }
        expect(versions.size).toBeLessThan(8)
        await pass(299_000)
        expect(await store.get('id')).toEqual({})
        await pass(5_000)
        expect(await store.get('id')).toBeNull()
      },
    ),
  )
})

describe.each(ROLES)('unstorage on %s', (role) => {
  const create = (db) => createStorage({ driver: unstorageDriver(db, { ttl: 10, maxEntries: 3 }) })

  it(
    'counts seconds, and serves a replica that is cut off until then',
    onNodes(role, create, async ([a, , c], { world, nodes, pass }) => {
      await a.setItems([
        { key: 'page:\ud83d', value: { n: 1 } },
        { key: 'pages', value: 2, options: { ttl: 60 } },
      ])
      await a.setItemRaw('raw', Buffer.from('abc'), { ttl: 0 })
      await pass(1_500)
      world.partition(nodes[2])
      expect([await c.get('page:\ud83d'), await c.getMeta('pages'), await c.keys('page')]).toEqual([{ n: 1 }, { ttl: 59 }, ['page:\ufffd']])
      await pass(9_000)
      expect([await c.get('page:\ud83d'), await c.keys(), await c.getItemRaw('raw')]).toEqual([null, ['pages', 'raw'], Buffer.from('abc')])
    }),
  )

  it(
    'watches the writes and evictions of other replicas, and a drop',
    onNodes(role, create, async ([a, b], { nodes, pass }) => {
      const events = []
      await b.set('a', 1)
      await b.watch((...event) => events.push(event.join(' ')))
      for (const key of 'bcd') await a.set(key, 1)
      await pass(100)
      await nodes[0].database('app').drop('unstorage')
      await pass(100)
      expect(events.join()).toBe('update b,update c,remove a,update d,remove b,remove c,remove d')
      for (const key of 'efgh') await a.set(key, 1)
      expect(await a.keys()).toEqual(['f', 'g', 'h'])
    }),
  )
})

describe.each(ROLES)('a rate limit on %s', (role) => {
  const create = (options) => (db) => {
    const store = rateLimitStore(db, options)
    store.init({ windowMs: 60_000, limit: 20 })
    return store
  }
  async function admitted(store, pass, count = 100) {
    let sum = 0
    for (let i = 0; i < count; i++, await pass(20)) sum += (await store.increment('ip')).totalHits <= 20
    return sum
  }

  it(
    'is exact, writes nothing for a flood, and starts again',
    onNodes(role, create(), async (all, { pass, map }) => {
      expect(await admitted(balanced(all), pass)).toBe(20)
      expect(map('rate-limits').get('rl:ip')).toBe(23)
      for (let i = 0; i < 20; i++) await all[0].decrement('ip')
      expect(await admitted(balanced(all), pass)).toBe(0)
      await all[0].resetKey('ip')
      await all[0].increment('ip')
      expect(await all[1].get('ip')).toMatchObject({ totalHits: 1 })
      await pass(50)
      expect(await admitted(balanced(all), pass)).toBe(19)
      await pass(60_000)
      await all[0].decrement('ip')
      expect(await all[1].get('ip')).toBeUndefined()
      expect(await admitted(balanced(all), pass)).toBe(20)
    }),
  )

  it(
    'errs by at most a batch, and goes on alone when it is cut off',
    onNodes(role, create({ batch: 100 }), async (all, { world, nodes, pass }) => {
      const began = world.now
      expect(await admitted(balanced(all), pass)).toBeOneOf([20, 21, 22, 23, 24])
      expect(world.now - began).toBeCloseTo(100 * 20, -1)
      world.partition(nodes[2])
      await pass(60_000)
      expect(await admitted(all[2], pass, 500)).toBe(20)
    }),
  )

  const flexible = (db) => new RateLimiterMosaik({ storeClient: db, points: 2, duration: 10, blockDuration: 60, keyPrefix: '' })
  it(
    'of rate-limiter-flexible blocks, and shares penalties',
    onNodes(role, flexible, async (all) => {
      const limiter = balanced(all)
      expect(await limiter.consume(7)).toMatchObject({ remainingPoints: 1, isFirstInDuration: true })
      await expect(limiter.consume(7, 2)).rejects.toMatchObject({ consumedPoints: 3, msBeforeNext: 60_000 })
      await expect(all[0].consume(7)).rejects.toMatchObject({ consumedPoints: 4 })
      await expect(all[0].consume(7, 3)).rejects.toMatchObject({ consumedPoints: 7 })
      await all[0].reward(7, 3)
      await all[0].penalty(7, 10)
      expect(await all[1].get(7)).toMatchObject({ consumedPoints: 14, msBeforeNext: expect.closeTo(60_000, -3) })
      expect([await limiter.delete(7), await limiter.get(7)]).toEqual([true, null])
    }),
  )
})

describe.each(ROLES)('on %s', (role) => {
  it(
    'graphqlPubSub delivers to all replicas, and takes triggers literally',
    onNodes(
      role,
      (_, node) => graphqlPubSub(node),
      async ([a, b], { pass }) => {
        const [heard, iterator] = [[], a.asyncIterableIterator(['', 'post.*'])]
        const first = iterator.next()
        const id = await b.subscribe('post.*', (payload) => heard.push(payload))
        await a.publish('post.added', 1)
        await a.publish('post.*', { at: new Date(0) })
        await pass(50)
        b.unsubscribe(id)
        await a.publish('post.*', 3)
        await pass(50)
        expect([(await first).value, ...heard]).toEqual(Array(2).fill({ at: '1970-01-01T00:00:00.000Z' }))
      },
    ),
  )

  it(
    'Socket.IO knows the other replicas of a new namespace at once, and stops waiting for one that has gone',
    onNodes(
      role,
      (_, node) => new Server({ adapter: createAdapter(node) }),
      async (all, { nodes, pass }) => {
        all[1].of('/new').on('who', (answer) => answer('b'))
        await pass(1_000)
        expect(await all[0].of('/new').serverSideEmitWithAck('who')).toEqual(['b'])
        expect(await all[2].of('/new').adapter.serverCount()).toBe(3)
        const unanswered = all[0].of('/new').serverSideEmitWithAck('who')
        await pass(100)
        await nodes[2].close()
        expect(await unanswered).toEqual(['b'])
        await Promise.all(nodes.map((node) => node.close()))
      },
    ),
  )
})
