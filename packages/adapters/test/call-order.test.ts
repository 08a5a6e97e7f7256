import { seededPrng } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { keyvStore } from '../src/keyv.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { RateLimiterMosaik } from '../src/rate-limiter-flexible.ts'
import { sessionStore } from '../src/session.ts'
import { unstorageDriver } from '../src/unstorage.ts'
import { onService } from './service.ts'

const numbers = (length) => Array.from({ length }, (_, index) => index)
const lasting = (ms) => ({ cookie: {}, ms })
const BY_SESSION = { ttl: ({ ms }) => ms / 1_000 }

/** Runs `body` with the database of a node in this role. */
const on = (role, body) =>
  onService({ replicas: 3 }, async (service) => {
    const node =
      role === 'client'
        ? await service.start({ client: true })
        : service.nodes.find((each) => each.database('app').group.isLeader === (role === 'leader'))
    await body(node.database('app'), { ...service, node })
  })

/** Each call of a cache, with its effect on a plain Map. */
const CACHE_CALLS = [
  (cache, model, key, value) => [cache.set(key, value), model.set(key, value) && true],
  (cache, model, key) => [cache.get(key), model.get(key)],
  (cache, model, key) => [cache.has(key), model.has(key)],
  (cache, model, key) => [cache.delete(key), model.delete(key)],
  (cache, model) => [cache.getMany(['a', 'b', 'c']), ['a', 'b', 'c'].map((key) => model.get(key))],
  (cache, model, key, value) => [cache.setMany([{ key, value }]), model.set(key, value) && [true]],
]
const clearing = (cache, model) => [cache.clear(), model.clear()]

describe.each(['leader', 'follower', 'client'])('on a %s, calls that are not awaited keep their order', (role) => {
  it.each(['local', 'strong'])('in a cache with %s reads', { tags: ['slow'] }, (reads) =>
    on(role, async (db, { pass }) => {
      const stores = [keyvStore(db, { reads }), keyvStore(db, { reads })]
      const random = seededPrng(1)
      const model = new Map()
      const calls = []
      for (const n of numbers(sized(400, 5_000))) {
        const call = random.float() < 0.05 ? clearing : CACHE_CALLS[Math.floor(random.float() * CACHE_CALLS.length)]
        calls.push(call(stores[n % 2], model, 'abc'[Math.floor(random.float() * 3)], n))
        if (random.float() < 0.4) await pass(4 * random.float())
      }
      expect(await Promise.all(calls.map(([result]) => result))).toEqual(calls.map(([, expected]) => expected))
    })(),
  )

  it(
    'after a call for more keys than are sent at once',
    { tags: ['slow'] },
    on(role, async (db) => {
      const cache = keyvStore(db)
      const entries = numbers(1_100).map((n) => ({ key: `${n}`, value: n }))
      const [, seen] = await Promise.all([cache.setMany(entries), cache.get('1099')])
      await Promise.all([cache.deleteMany(entries.map(({ key }) => key)), cache.set('1099', 'later')])
      expect([seen, await Array.fromAsync(cache.iterator())]).toEqual([1_099, [['1099', 'later']]])
      const driver = unstorageDriver(db)
      const calls = [driver.setItems(entries), driver.clear(''), driver.setItem('1098', 'later'), driver.getKeys('')]
      expect([(await Promise.all(calls as Promise<unknown>[])).at(-1), await driver.getKeys('')]).toEqual([['1098'], ['1098']])
    }),
  )

  it(
    'for sessions',
    on(role, async (db, { pass }) => {
      const store = sessionStore(db, BY_SESSION)
      await Promise.all([store.set('touched first', lasting(60_000)), store.set('touched last', lasting(60_000))])
      await Promise.all([store.touch('touched first', lasting(1_000)), store.set('touched first', lasting(60_000))])
      await Promise.all([store.set('touched last', lasting(1_000)), store.touch('touched last', lasting(60_000))])
      const [, login, , logout] = await Promise.all([store.set('a', lasting(9_000)), store.get('a'), store.destroy('a'), store.get('a')])
      await pass(2_000)
      expect([login, logout, await store.ids()]).toEqual([lasting(9_000), null, ['touched first', 'touched last']])
    }),
  )

  it(
    "for Fastify's conditional saves",
    on(role, async (db) => {
      const store = sessionStore(db)
      const save = (n) => store.compareAndSet('a', 'a', { n }, () => {})
      expect((await Promise.all([store.set('a', { n: 0 }), save(1), save(2), store.get('a')])).at(-1)).toEqual({ n: 2 })
      await Promise.all([save(3), store.set('a', { n: 4 })])
      expect(await store.get('a')).toEqual({ n: 4 })
      await expect(Promise.all([store.destroy('a'), save(5)])).rejects.toMatchObject({ code: 'ENOENT' })
    }),
  )

  it.each([{}, { batch: 50 }])('in a rate limit with %j', (options) =>
    on(role, async (db, { pass }) => {
      const store = rateLimitStore(db, options)
      store.init({ windowMs: 60_000, limit: 2 })
      const hit = async () => (await store.increment('ip')).totalHits
      const count = async () => (await store.get('ip'))?.totalHits
      expect(await Promise.all([hit(), count(), store.decrement('ip'), hit(), hit(), hit()])).toEqual(
        options.batch ? [1, expect.any(Number), undefined, 1, 2, 3] : [1, 1, undefined, 1, 2, 3],
      )
      await pass(200)
      expect(await Promise.all([store.resetKey('ip'), store.decrement('ip'), hit()])).toEqual([undefined, undefined, 1])
    })(),
  )

  it(
    'for a reward',
    on(role, async (db) => {
      const limiter = new RateLimiterMosaik({ storeClient: db, points: 1, duration: 60 })
      await expect(limiter.consume('ip', 2)).rejects.toMatchObject({ consumedPoints: 2 })
      expect(await Promise.all([limiter.reward('ip', 2), limiter.consume('ip')])).toMatchObject([{}, { consumedPoints: 1 }])
    }),
  )

  it(
    'without a round trip for each',
    on(role, async (db, { world }) => {
      const [sessions, limits] = [sessionStore(db), rateLimitStore(db)]
      await Promise.all([sessions.set('a', {}), limits.increment('ip')])
      const began = world.now
      const calls = numbers(100).map((n) => [sessions.get('a'), sessions.set('a', { n }), sessions.touch('a', {})])
      const counts = numbers(100).map(() => [limits.get('ip'), limits.increment('ip')])
      await Promise.all([...calls, ...counts].flat())
      expect(world.now - began).toBeLessThan(50)
    }),
  )
})

it(
  'a read of a cache returns the former value if the write before it fails',
  on('follower', async (db, { world, node }) => {
    const cache = keyvStore(db)
    await cache.set('a', 1)
    world.partition(node)
    const outcomes = await Promise.allSettled([cache.set('a', 2), cache.get('a'), cache.delete('a')])
    expect(outcomes).toMatchObject([{ status: 'rejected' }, { value: 1 }, { status: 'rejected' }])
  }),
)
