// @module-tag slow
import { describe, expect, it } from 'vitest'
import { fastifyRateLimitStore, rateLimitStore } from '../src/rate-limit.ts'
import { RateLimiterMosaik } from '../src/rate-limiter-flexible.ts'
import { onService } from './service.ts'

const WINDOW_MS = 1_000

/** Each returns a function that makes a request to a limit of 1, and resolves with its admission and the reported time. */
const express = (options, settings) => (db) => {
  const store = rateLimitStore(db, options)
  store.init({ windowMs: WINDOW_MS, limit: 1, ...settings })
  return async (key) => {
    const { totalHits, resetTime } = await store.increment(key)
    return { isAdmitted: totalHits <= 1, ms: resetTime - db.endpoint.clock.now() }
  }
}
const fastify = (settings) => (db) => {
  const store = new (fastifyRateLimitStore(db))(settings)
  return (key) =>
    new Promise((resolve) => store.incr(key, (_, { current, ttl }) => resolve({ isAdmitted: current <= 1, ms: ttl }), WINDOW_MS, 1))
}
const flexible = (options, cost) => (db) => {
  const limiter = new RateLimiterMosaik({ storeClient: db, points: 1, duration: WINDOW_MS / 1_000, ...options })
  const outcome = (isAdmitted) => (result) => ({ isAdmitted, ms: result.msBeforeNext })
  return (key) => limiter.consume(key, cost).then(outcome(true), outcome(false))
}

describe.each(['replica', 'client'])('on a %s, a caller that waits as told is admitted', (role) => {
  it.each([
    ['Express', express()],
    ['Express with batches', express({ batch: 20 })],
    ['Express with a handler', express({}, { handler() {} })],
    ['Express with a function as its limit', express({}, { limit: () => 1 })],
    ['Fastify', fastify({})],
    ['Fastify with a ban', fastify({ ban: 3 })],
    ['Fastify with continueExceeding', fastify({ continueExceeding: true })],
    ['rate-limiter-flexible', flexible()],
    ['rate-limiter-flexible with a cost', flexible({ points: 3 }, 2)],
    ['rate-limiter-flexible with a block', flexible({ blockDuration: 2 })],
  ])('by %s', (_, create) =>
    onService({ replicas: 3 }, async ({ nodes, start, pass }) => {
      const node = role === 'client' ? await start({ client: true }) : nodes[2]
      const request = create(node.database('app'))
      await node.ready()
      // The callers' windows start and end between each other's ticks.
      const callers = Array.from({ length: 40 }, async (_, n) => {
        await pass(17 * n)
        const first = await request(`${n}`)
        const second = await request(`${n}`)
        await pass(second.ms)
        const third = await request(`${n}`)
        await pass(third.ms)
        return [first.ms <= WINDOW_MS + 50, second.isAdmitted, third.isAdmitted, (await request(`${n}`)).isAdmitted]
      })
      expect(await Promise.all(callers)).toEqual(Array(40).fill([true, false, true, true]))
    })(),
  )
})

it(
  'a response has no margin while the next request is within the limit',
  onService({ replicas: 1 }, async ({ nodes }) => {
    const db = nodes[0].database('app')
    for (const create of [express({}, { limit: 2 }), flexible({ points: 2 })])
      expect((await create(db)('ann')).ms).toBeLessThanOrEqual(WINDOW_MS)
  }),
)
