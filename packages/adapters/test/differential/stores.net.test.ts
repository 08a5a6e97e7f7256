import FastifyRedisStore from '@fastify/rate-limit/store/RedisStore.js'
import KeyvRedis from '@keyv/redis'
import { defineMap } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { RedisStore as RedisSessions } from 'connect-redis'
import { Redis } from 'ioredis'
import { Keyv } from 'keyv'
import { RedisStore as RedisLimits } from 'rate-limit-redis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import { createStorage } from 'unstorage'
import redisDriver from 'unstorage/drivers/redis'
import { afterAll, beforeAll } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { keyvStore } from '../../src/keyv.ts'
import { fastifyRateLimitStore, rateLimitStore } from '../../src/rate-limit.ts'
import { RateLimiterMosaik } from '../../src/rate-limiter-flexible.ts'
import { sessionStore } from '../../src/session.ts'
import { unstorageDriver } from '../../src/unstorage.ts'
import { isIntended } from './differences.ts'
import { differential } from './driver.ts'

const HOUR = 3_600_000
/** Time passes in steps of 3 hours, so that no lifetime ends near a call, even if it has been doubled. */
const HOURS = [1, 4, 7, 10]
const KEYS = ['a', 'b', 'a:b', 'a:c:d', 'ü *?[', 'half \ud83d']
const hoursOf = (ms) => Math.round(ms / HOUR) + 0
const listed = (items) => (isIntended('all stores', 'keys') ? items.map((item) => JSON.stringify(item)).toSorted() : items)

const SHORTEN = `for _, key in ipairs(redis.call('KEYS', '*')) do
  local left = redis.call('PTTL', key)
  if left > 0 then redis.call('PEXPIRE', key, left - ARGV[1]) end
end`

// Three simulated replicas serve all seeds, and each seed has Maps of its own.
const world = simWorld({ seed: 1, latency: { min: 0.2, max: 1 } })
const nodes = []
beforeAll(async () => {
  while (nodes.length < 3) nodes.push(await world.node('app', { replicas: 3, logger: false, bootstrap: nodes[0]?.local.addresses ?? [] }))
  await world.run(Promise.all(nodes.map((node) => node.database('app').ready())))
})
afterAll(() => world[Symbol.asyncDispose]())
let maps = 0

/**
 * Compares one adapter. `mosaik` and `redis` create the library's objects, `methods` uses them in the same way on both sides,
 * and `calls` has a function for each method that returns its arguments. A call goes to the replica `replicaOf` its arguments.
 */
function compare(title, { calls, methods, mosaik, redis, replicaOf = (_args, random) => random.below(3) }) {
  differential(title, { seeds: sized(1, 200), calls: sized(400, 80) }, async ({ random, server: { path }, stack }) => {
    const io = stack.adopt(new Redis({ path }), (client) => client.disconnect())
    const client = stack.adopt(await createClient({ socket: { path } }).connect(), (each) => each.destroy())
    await io.flushall()
    const name = `map-${maps++}`
    stack.defer(() => world.run(nodes[0].database('app').drop(name)))
    const ours = nodes.map((node) => methods(mosaik(node.database('app'), name), () => world.clock.now()))
    const theirs = methods(await redis({ io, client, path, stack }), () => Date.now())
    const onReplica =
      (method) =>
      async (replica, ...args) => {
        // The other replicas apply the write before the next call.
        const settled = () => new Promise((resolve) => world.clock.after(20, resolve))
        return await world.run(() => ours[replica][method](...args).finally(settled))
      }
    const sideOf = (run) => Object.fromEntries(Object.keys(calls).map((method) => [method, run(method)]))
    return {
      mosaik: { ...sideOf(onReplica), pass: (hours) => world.skip(hours * HOUR) },
      redis: {
        ...sideOf(
          (method) =>
            (_replica, ...args) =>
              theirs[method](...args),
        ),
        pass: async (hours) => void (await io.eval(SHORTEN, 0, hours * HOUR)),
      },
      next() {
        if (random.below(25) === 0) return ['pass', 3]
        const choices = Object.entries(calls).flatMap(([method, [weight]]) => Array(weight).fill(method))
        const method = random.pick(choices)
        const args = calls[method][1](random)
        return [method, replicaOf(args, random), ...args]
      },
    }
  })
}

/** Returns a number, or the same as text. */
const loosely = (random, number) => random.pick([number, number, String(number)])

{
  const variants = {
    plain: [{}, {}],
    ttl: [{ ttl: '4h' }, { ttl: 4 * 3_600 }],
    function: Array(2).fill({ ttl: (session) => (session.user === 'kim' ? 3_600 : 7 * 3_600) }),
    disableTTL: Array(2).fill({ disableTTL: true }),
    disableTouch: [
      { disableTouch: true, ttl: '4h' },
      { disableTouch: true, ttl: 4 * 3_600 },
    ],
  }
  const storesOf = (create) => Object.fromEntries(Object.entries(variants).map(([variant, options]) => [variant, create(options)]))
  const any = (random) => [random.pick(Object.keys(variants)), random.pick(['callback', 'promise'])]
  const ofId = (random) => [...any(random), random.pick([...KEYS, 7])]
  const ofSession = (random) => [...ofId(random), random.pick(['kim', 'lee']), random.pick([...HOURS, -1, null, null, 'never'])]
  compare('sessions and connect-redis', {
    // The default of one day would end together with a step of time.
    mosaik(db, name) {
      const map = db.reader(defineMap(name))
      return {
        ...storesOf(([options]) => sessionStore(db, { name, ttl: '25h', ...options })),
        left: (id) => map.ttlOf(`${id}`.toWellFormed()),
      }
    },
    redis: ({ client }) => ({
      ...storesOf(([, options]) => new RedisSessions({ client, ttl: 25 * 3_600, ...options })),
      left: (id) => client.pTTL(`sess:${id}`),
    }),
    calls: {
      set: [12, ofSession],
      touch: [8, ofSession],
      get: [10, ofId],
      destroy: [2, ofId],
      clear: [1, any],
      length: [3, any],
      ids: [3, any],
      all: [3, any],
    },
    methods(stores, now) {
      const call = (method, variant, style, ...args) =>
        style === 'promise'
          ? stores[variant][method](...args)
          : new Promise(
              (resolve, reject) => void stores[variant][method](...args, (error, value) => (error ? reject(error) : resolve(value))),
            )
      const write = (method) => async (variant, style, id, user, hours) => {
        // Redis refuses the lifetime of a touch whose expiry is not a date.
        const expires = typeof hours === 'number' ? new Date(now() + hours * HOUR) : method === 'set' ? hours : null
        await call(method, variant, style, id, { user, cart: [1, { at: new Date(0) }], gone: undefined, cookie: { expires } })
        return hoursOf(Math.max(0, (await stores.left(id)) ?? 0))
      }
      const shown = (session) => session && { ...session, cookie: typeof session.cookie.expires }
      return {
        set: write('set'),
        touch: write('touch'),
        get: async (...args) => shown(await call('get', ...args)),
        destroy: async (...args) => void (await call('destroy', ...args)),
        clear: async (...args) => void (await call('clear', ...args)),
        length: (...args) => call('length', ...args),
        ids: async (...args) => listed(await call('ids', ...args)),
        all: async (...args) => listed((await call('all', ...args)).map(shown)),
      }
    },
  })
}

{
  const variants = [{}, { namespace: 'one', ttl: 4 * HOUR }, { namespace: 'one:a' }]
  const any = (random) => [random.below(variants.length)]
  const ofKey = (random) => [...any(random), random.pick(KEYS)]
  const ofKeys = (random) => [...any(random), KEYS.filter(() => random.below(2) === 0)]
  const entry = (random) => ({
    key: random.pick(KEYS),
    value: random.pick([0, '', null, false, ':text', { list: [1] }, Buffer.from('bytes')]),
    ttl: random.pick([undefined, 0, -1, ...HOURS.map((hours) => hours * HOUR)]),
  })
  const direct = ['set', 'setMany', 'get', 'getMany', 'has', 'hasMany', 'delete', 'deleteMany', 'clear']
  compare('Keyv and @keyv/redis', {
    mosaik: (db, name) => variants.map((options) => new Keyv({ ...options, store: keyvStore(db, { name }) })),
    redis: ({ client }) => variants.map((options) => new Keyv({ ...options, store: new KeyvRedis(client) })),
    calls: {
      set: [8, (random) => [...any(random), ...Object.values(entry(random))]],
      setMany: [6, (random) => [...any(random), Array.from({ length: random.below(4) }, () => entry(random))]],
      get: [4, ofKey],
      getMany: [4, ofKeys],
      has: [2, ofKey],
      hasMany: [2, ofKeys],
      delete: [2, ofKey],
      deleteMany: [2, ofKeys],
      clear: [1, any],
      iterator: [4, any],
    },
    methods: (caches) => ({
      ...Object.fromEntries(direct.map((method) => [method, (variant, ...args) => caches[variant][method](...args)])),
      iterator: async (variant) => listed(await Array.fromAsync(caches[variant].iterator())),
    }),
  })
}

{
  const variants = [{}, { ttl: 4 * 3_600 }, { ttl: '3600' }]
  const any = (random) => [random.below(variants.length)]
  const ofKey = (random) => [...any(random), random.pick([...KEYS, '/a/b'])]
  const value = (random) => random.pick([0, '', null, true, 'text', '{"a":1}', { list: [1] }, undefined])
  const lifetime = (random) => random.pick([undefined, { ttl: 0 }, ...HOURS.map((hours) => ({ ttl: loosely(random, hours * 3_600) }))])
  const base = (random) => random.pick([undefined, 'mount', 'mount:a', 'mount/a/c', 'mount:ü *?['])
  const inMount = (key) => `mount:${key}`
  const mounted = (driver) => createStorage().mount('mount', driver)
  const direct = ['setItem', 'getItem', 'hasItem', 'removeItem', 'setMeta']
  compare('unstorage and its Redis driver', {
    mosaik: (db, name) => variants.map((options) => mounted(unstorageDriver(db, { name, ...options }))),
    redis: ({ path, stack }) =>
      variants.map((options) => stack.adopt(mounted(redisDriver({ path, ...options })), (each) => each.dispose())),
    calls: {
      setItem: [10, (random) => [...ofKey(random), value(random), lifetime(random)]],
      setItems: [
        4,
        (random) => [
          ...any(random),
          KEYS.filter(() => random.below(3) === 0).map((key) => ({
            key: inMount(key),
            value: value(random) ?? 1,
            options: lifetime(random),
          })),
          lifetime(random),
        ],
      ],
      setMeta: [2, (random) => [...ofKey(random), { etag: random.below(9) }]],
      setRaw: [2, (random) => [...any(random), random.pick(['text', Buffer.of(0, 255, random.below(9))]), lifetime(random)]],
      getItem: [6, ofKey],
      getItems: [4, any],
      getRaw: [2, any],
      getMeta: [2, ofKey],
      hasItem: [3, ofKey],
      getKeys: [5, (random) => [...any(random), base(random), random.pick([{}, { maxDepth: 2 }])]],
      removeItem: [2, (random) => [...ofKey(random), { removeMeta: random.below(2) === 0 }]],
      clear: [1, (random) => [...any(random), base(random)]],
    },
    methods(storages) {
      const raw = inMount(isIntended('unstorage', 'raw items') ? 'raw' : 'a')
      return {
        ...Object.fromEntries(direct.map((method) => [method, (at, key, ...args) => storages[at][method](inMount(key), ...args)])),
        setItems: (at, ...args) => storages[at].setItems(...args),
        getItems: (at) => storages[at].getItems(KEYS.map(inMount)),
        setRaw: (at, ...args) => storages[at].setItemRaw(raw, ...args),
        getRaw: (at) => storages[at].getItemRaw(raw),
        getMeta: async (at, key) => ({
          ...(await storages[at].getMeta(inMount(key))),
          ...(isIntended('unstorage', 'getMeta') && { ttl: 0 }),
        }),
        getKeys: async (at, ...args) => listed(await storages[at].getKeys(...args)),
        clear: (at, ...args) => storages[at].clear(...args),
      }
    },
  })
}

/** The client `near` always reaches one replica. The client `roaming` reaches any, and gets no refunds. */
const CLIENTS = ['near', 'roaming']
const replicaOfClient = ([, client], random) => (client === 'near' ? 1 : random.below(3))
/** Hides how far a count exceeds its limit. */
const capped = (count, limit) => (isIntended('rate limits', 'counts beyond the limit') ? Math.min(count, limit + 1) : count)

{
  const variants = [
    { prefix: undefined, windowMs: 4 * HOUR, limit: 3 },
    { prefix: 'text:', windowMs: String(7 * HOUR), limit: '2' },
    { prefix: 'slow-down:', windowMs: HOUR, limit: 0 },
    { prefix: 'function:', windowMs: 4 * HOUR, limit: () => 2 },
  ]
  const any = (random) => [random.below(variants.length), random.pick(CLIENTS)]
  const started = async (store, options) => (await store.init(options), store)
  compare('express-rate-limit and rate-limit-redis', {
    mosaik: (db, name) => variants.map((options) => started(rateLimitStore(db, { name, prefix: options.prefix }), options)),
    redis: ({ io }) =>
      Promise.all(variants.map((options) => started(new RedisLimits({ prefix: options.prefix, sendCommand: io.call.bind(io) }), options))),
    replicaOf: replicaOfClient,
    calls: { increment: [20, any], get: [4, any], decrement: [4, (random) => [any(random)[0], 'near']], resetKey: [1, any] },
    methods(stores, now) {
      const shown = (at, client, info) => {
        if (isIntended('express-rate-limit', 'get of an unknown key') && Number.isNaN(info?.totalHits ?? NaN)) return undefined
        const limit = client === 'roaming' && Number(variants[at].limit) > 0 ? Number(variants[at].limit) : Infinity
        return [capped(info.totalHits, limit), hoursOf(info.resetTime - now())]
      }
      return {
        increment: async (at, client) => shown(at, client, await (await stores[at]).increment(client)),
        get: async (at, client) => shown(at, client, await (await stores[at]).get(client)),
        async decrement(at, client) {
          const store = await stores[at]
          if (!isIntended('express-rate-limit', 'decrement at 0') || (await store.get(client))?.totalHits > 0) await store.decrement(client)
        },
        resetKey: async (at, client) => await (await stores[at]).resetKey(client),
      }
    },
  })
}

{
  const plugin = { timeWindow: 4 * HOUR, max: 3, ban: -1, continueExceeding: false, exponentialBackoff: false }
  const routes = [
    { max: 1, ban: 2 },
    { max: 2, continueExceeding: true },
    { max: 2, timeWindow: HOUR, exponentialBackoff: true },
    { max: 1, timeWindow: 0 },
    { max: () => '2', timeWindow: () => String(7 * HOUR) },
  ].map((route, index) => ({ ...plugin, ...route, routeInfo: { method: index % 2 ? 'GET' : 'POST', url: `/${index >> 1}` } }))
  const variants = [plugin, ...routes]
  const withRoutes = (store) => [store, ...routes.map((route) => store.child(route))]
  const any = (random) => [random.below(variants.length), random.pick(CLIENTS)]
  compare('@fastify/rate-limit and its RedisStore', {
    mosaik: (db, name) => withRoutes(new (fastifyRateLimitStore(db, { name }))(plugin)),
    redis: ({ io }) => withRoutes(new FastifyRedisStore(false, false, io)),
    replicaOf: replicaOfClient,
    calls: { incr: [8, any], read: [2, any], decr: [1, (random) => [any(random)[0], 'near']] },
    methods(stores) {
      const call = (method) => async (at, client) => {
        const [timeWindow, max] = [variants[at].timeWindow, variants[at].max].map((each) => (typeof each === 'function' ? each() : each))
        const { current, ttl } = await new Promise((resolve, reject) => {
          stores[at][method](client, (error, result) => (error ? reject(error) : resolve(result)), timeWindow, max)
        })
        const limit = client === 'roaming' ? Number(max) + Math.max(variants[at].ban, 0) : Infinity
        const isEndless = isIntended('all stores', 'lifetimes') && ttl > 99 * 365 * 24 * HOUR
        return [capped(current, limit), isEndless || hoursOf(ttl)]
      }
      return { incr: call('incr'), read: call('read'), decr: call('decr') }
    },
  })
}

{
  const variants = [
    { keyPrefix: 'plain', points: 4, duration: 4 * 3_600 },
    { keyPrefix: '', points: 3, duration: 3_600, blockDuration: 7 * 3_600 },
    { keyPrefix: 'late', points: 2, duration: 4 * 3_600, blockDuration: 10 * 3_600, blockOnConsumed: 6 },
    { keyPrefix: 'endless', points: 5, duration: 0 },
  ]
  const any = (random) => [random.below(variants.length), random.pick(CLIENTS)]
  const points = (random) => loosely(random, 1 + random.below(3))
  // Only the limiter without a duration blocks for ever.
  const seconds = (random, at) =>
    random.pick(at === 3 || !isIntended('rate-limiter-flexible', 'a block without an end') ? [0, 4 * 3_600] : [3_600, 4 * 3_600])
  const timed = (given) => (random) => {
    const [at, client] = any(random)
    return [at, client, ...given(random), seconds(random, at)]
  }
  const calls = {
    // With points as text, the library's test for the first refusal joins texts, and blocks again.
    consume: [
      16,
      (random) => {
        const [at, client] = any(random)
        const given = random.pick([undefined, 0, variants[at].blockDuration ? 2 : points(random)])
        return [at, client, given, random.pick([undefined, undefined, at === 3 ? {} : { customDuration: 7 * 3_600 }])]
      },
    ],
    penalty: [2, (random) => [...any(random), points(random)]],
    reward: [3, (random) => [any(random)[0], 'near', points(random)]],
    get: [4, any],
    set: [2, timed((random) => [points(random)])],
    block: [1, timed(() => [])],
    delete: [2, any],
  }
  compare('rate-limiter-flexible and RateLimiterRedis', {
    mosaik: (storeClient, name) => variants.map((options) => new RateLimiterMosaik({ ...options, storeClient, name })),
    redis: ({ io }) => variants.map((options) => new RateLimiterRedis({ ...options, storeClient: io })),
    replicaOf: replicaOfClient,
    calls,
    methods(limiters) {
      const shown = (at, result) => {
        if (result instanceof Error) throw result
        if (typeof result !== 'object' || result === null) return result
        const { consumedPoints, remainingPoints, msBeforeNext, isFirstInDuration } = result
        const isWithin = consumedPoints <= variants[at].points
        const left = msBeforeNext < 0 ? msBeforeNext : hoursOf(msBeforeNext)
        return [
          capped(consumedPoints, variants[at].blockOnConsumed ?? variants[at].points),
          remainingPoints,
          left,
          isWithin && isFirstInDuration,
        ]
      }
      const call =
        (method) =>
        (at, ...args) =>
          limiters[at][method](...args).then(
            (result) => shown(at, result),
            (result) => ({ refused: shown(at, result) }),
          )
      return Object.fromEntries(Object.keys(calls).map((method) => [method, call(method)]))
    },
  })
}
