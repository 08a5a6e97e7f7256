import { defineMap } from '@mosaik/node'
import session from 'express-session'
import { Keyv } from 'keyv'
import { Keyv as Keyv5 } from 'keyv-5'
import { createStorage } from 'unstorage'
import { describe, expect, it } from 'vitest'
import { keyvStore } from '../src/keyv.ts'
import { fastifyRateLimitStore, rateLimitStore } from '../src/rate-limit.ts'
import { RateLimiterMosaik } from '../src/rate-limiter-flexible.ts'
import { sessionStore } from '../src/session.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { onService } from './service.ts'

const alone = (body) => onService({ replicas: 1 }, (service) => body(service.nodes[0].database('app'), service))
const incr = (store, ...args) =>
  new Promise((resolve, reject) => store.incr('ip', (error, hits) => (error ? reject(error) : resolve(hits)), ...args))

it(
  'an option of a Redis package that does not apply is named, with what to write',
  alone(async (db, { logged }) => {
    expect(() => sessionStore(db, { ttl: '86400' })).toThrow("write '86400s'")
    const sessions = sessionStore(db, { ttl: 86_400, prefix: 'app:', serializer: JSON })
    keyvStore(db, { namespace: 'app' })
    unstorageDriver(db, { base: 'app' })
    rateLimitStore(db, { resetExpiryOnChange: true })
    new RateLimiterMosaik({ storeClient: db, points: 1, duration: 1, customIncrTtlLuaScript: 'return 1', rejectIfRedisNotReady: true })
    await sessions.set('kim', {})
    expect(db.reader(defineMap('sessions')).ttlOf('kim')).toBeCloseTo(1.01 * 86_400, -3)
    const named = ['prefix.*write name', 'serializer', 'namespace.*new Keyv', 'base.*write name', 'resetExpiry', 'Lua', 'NotReady.*timeout']
    expect(logged).toEqual([...named, "counts seconds; write '86400s'"].map((text) => expect.stringMatching(text)))
    await expect(unstorageDriver(db).setItem('a', '1', { ttl: '1h' })).rejects.toThrow('ttl is "1h"')
  }),
)

it(
  'a failed call that nobody awaits is logged, or emitted',
  onService({ replicas: 3 }, async ({ world, nodes: [node], logged, pass }) => {
    const db = node.database('app')
    const [store, limits, events] = [sessionStore(db), rateLimitStore(db), []]
    session({ store, secret: 'secret', resave: false, saveUninitialized: false })
    await store.get('loads express-session')
    const caches = [Keyv5, Keyv].map((Library) => new Library({ store: keyvStore(db, { reads: 'strong' }) }))
    caches.forEach((cache, at) => cache.on('error', ({ code }) => (events[at] = code)))
    world.partition(node)
    new session.Session({ sessionID: 'kim', sessionStore: store }).destroy().regenerate()
    void limits.resetKey('ip')
    await Promise.all([...caches.map((cache) => cache.get('token')), pass(3_000)])
    expect(events).toEqual(['ERR_OFFLINE', 'ERR_OFFLINE'])
    expect(logged.filter((line) => line.includes('session store without a callback'))).toHaveLength(2)
    expect(logged.filter((line) => line.includes('reset of a rate limit'))).toHaveLength(1)
  }),
)

it(
  'one store serves Keyv 5 and 6, whatever has read its properties',
  alone(async (db) => {
    const store = keyvStore(db)
    for (const cache of [Keyv, Keyv5].map((Library) => new Library({ store, namespace: 'app' }))) await cache.set('a', 1, 60_000)
    const map = db.reader(defineMap('keyv'))
    expect(['app:a', 'app:app:a'].map((key) => Math.round(map.ttlOf(key) / 10_000))).toEqual([6, 6])
  }),
)

describe('a rate limit', () => {
  it(
    'of Fastify begins a new window once all hits have been refunded',
    alone(async (db, { pass }) => {
      const store = new (fastifyRateLimitStore(db))({})
      await incr(store, 60_000, 5).then(() => pass(5_000))
      await new Promise((resolve) => store.decr('ip', resolve, 60_000))
      await incr(store, 60_000, 5)
      expect(await incr(store, 60_000, 5)).toEqual({ current: 2, ttl: expect.closeTo(60_000, -3) })
    }),
  )

  it.each([
    ['60000', [1, 2, 3, 1], []],
    ['15 minutes', [1, 2, 3, 1], [expect.stringContaining('windowMs of a rate limit is "15 minutes", so it counts as one minute')]],
    [0, [1, 1, 1, 1], [expect.stringContaining('is 0, so nothing is limited')]],
  ])('with batches and the window %j', (windowMs, counts, warnings) =>
    alone(async (db, { pass, logged }) => {
      const [store, seen] = [rateLimitStore(db, { batch: 100 }), []]
      store.init({ windowMs, limit: 10 })
      for (const ms of [0, 1_000, 1_000, 60_000]) seen.push((await pass(ms).then(() => store.increment('ip'))).totalHits)
      expect([seen, logged]).toEqual([counts, warnings])
    })(),
  )

  it.each([
    ['8', { timeWindow: 60_000, max: 2, ban: null }, [2]],
    ['9', { timeWindow: 60_000, max: 2, ban: -1 }, [2, -1]],
    ['9 with a function', { timeWindow: 60_000, max: () => 2, ban: 1 }, [2, 1]],
    ['9 with a max that equals the window', { timeWindow: 60_000, max: 60_000, ban: 1 }, [60_000, 1], 5],
    ['10 with a ban that equals max', { timeWindow: 60_000, max: 1, ban: 1 }, [60_000, 1], 3],
  ])('takes the arguments of @fastify/rate-limit %s', (_, settings, args, written = 3 + Math.max(0, settings.ban)) =>
    alone(async (db, { pass }) => {
      const store = new (fastifyRateLimitStore(db))(settings)
      for (let n = 0; n < 4; n++) await incr(store, ...args).then(() => pass(1_000))
      expect(await incr(store, ...args)).toEqual({ current: 5, ttl: expect.closeTo(56_000, -3) })
      expect(db.reader(defineMap('rate-limits')).get('fastify:ip')).toBe(written)
    })(),
  )
})

it(
  'what the stores of 0.6 have written stays readable',
  alone(async (db) => {
    const write = (name, entries, options) =>
      db.writer(defineMap(name, undefined, name === 'sessions' ? {} : { maxBytes: 2 ** 25 })).extend(entries, options)
    await write('sessions', [['kim', '{"cookie":{},"user":"kim"}']])
    await write('keyv', Object.entries({ 'keyv:keyv:a': '{"value":5}', ':a': '{"value":6}', 'my%3Aapp:a': '{"value":7}' }))
    await write('unstorage', Object.entries({ 'page:a': '{"n":1}', raw: Uint8Array.of(1, 255) }))
    await write('rate-limits', Object.entries({ 'rl:ip': 2, 'fastify GET /a ip': 3, 'rlflx:ip': 4, 'rlflx:text': '2' }), { ttl: '1m' })
    await write('rate-limits', Object.entries({ 'fastify:ip': 9, 'rlflx:blocked': 11 }))

    expect(await sessionStore(db).all()).toEqual([{ id: 'kim', cookie: {}, user: 'kim' }])
    const caches = [new Keyv5(keyvStore(db)), new Keyv(keyvStore(db)), new Keyv(keyvStore(db), { namespace: 'my:app' })]
    expect(await Promise.all(caches.map((cache) => cache.get('a')))).toEqual([5, 6, 7])
    const storage = createStorage({ driver: unstorageDriver(db) })
    expect([await storage.get('page:a'), await storage.getItemRaw('raw')]).toEqual([{ n: 1 }, Buffer.of(1, 255)])
    expect(await rateLimitStore(db).increment('ip')).toMatchObject({ totalHits: 3 })
    const fastify = new (fastifyRateLimitStore(db))({})
    expect(await incr(fastify.child({ routeInfo: { method: 'GET', url: '/a' } }), 1_000, 9)).toMatchObject({ current: 4 })
    // A window of 0 has left this count without an end.
    expect(await incr(fastify, 1_000, 5)).toEqual({ current: 1, ttl: expect.closeTo(1_000, -2) })
    const limiter = new RateLimiterMosaik({ storeClient: db, points: 10, duration: 600 })
    expect(await limiter.consume('ip')).toMatchObject({ consumedPoints: 5 })
    expect(await limiter.consume('text')).toMatchObject({ consumedPoints: 3, msBeforeNext: expect.closeTo(60_000, -4) })
    await expect(limiter.consume('blocked')).rejects.toMatchObject({ msBeforeNext: -1 })
  }),
)
