// Uses the named libraries through their adapters, with calls that all their versions have. Prints each name that works.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineMap } from 'mosaik'

const require = createRequire(import.meta.url)
const options = { listen: ['127.0.0.1:0'], replicas: 2, logger: false }
const first = await createNetwork('versions', options)
const nodes = [first, await createNetwork('versions', { ...options, bootstrap: first.local.addresses })]
const dbs = nodes.map((node) => node.database('app'))
await Promise.all(dbs.map((db) => db.ready()))
const patient = { timeout: '30s' }

async function serve(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${server.address().port}`
}

/** Requests the paths from the apps in turn, with the latest cookie. Returns each text, or the status of a refusal. */
async function visit(appOf, paths) {
  const urls = await Promise.all(dbs.map(async (db) => await serve(await appOf(db))))
  const answers = []
  let cookie = ''
  for (const path of paths.split(' ')) {
    const response = await fetch(`${urls[answers.length % 2]}/${path}`, { headers: { cookie } })
    cookie = response.headers.get('set-cookie')?.split(';')[0] || cookie
    answers.push(response.ok ? await response.text() : response.status)
    await delay(100) // old versions save a session after the response
  }
  return answers.join()
}

async function until(condition) {
  for (const deadline = Date.now() + 30_000; !(await condition()); await delay(50)) assert.ok(Date.now() < deadline, `${condition}`)
}

async function checkSessions(appOf) {
  const { sessionStore } = await import('mosaik/adapters/session')
  const routes = (app) => {
    app.get('/count', ({ session }, reply) => void reply.send(`${(session.n = (session.n ?? 0) + 1)}`))
    app.get('/destroy', ({ session }, reply) => void session.destroy(() => reply.send('-')))
    return app
  }
  const settings = (db) => ({ secret: 'x'.repeat(32), store: sessionStore(db, patient), cookie: { secure: false, maxAge: 600_000 } })
  assert.equal(await visit((db) => appOf(settings(db), routes), 'count count count destroy count'), '1,2,3,-,1')
}

const checks = {
  async bullmq() {
    const { bullmqBackend } = require('mosaik/adapters/bullmq')
    const { FlowProducer, QueueEvents, Worker } = require('bullmq')
    const [[a, b], settings] = [dbs.map((db) => bullmqBackend(db)), { connection: {} }]
    const [flows, events] = [new FlowProducer(settings, a), new QueueEvents('sums', settings, a)]
    const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((x, y) => x + y, job.data)
    const worker = new Worker('sums', sum, settings, b)
    const nodeOf = (data) => ({ name: 'sum', queueName: 'sums', data })
    const { job } = await flows.add({ ...nodeOf(1), children: [2, 3].map(nodeOf) })
    assert.equal(await job.waitUntilFinished(events), 6)
    await Promise.all([flows, events, worker].map((each) => each.close()))
  },

  'express-session': () =>
    checkSessions((settings, routes) => {
      // Before version 1.5, the library needs cookie-parser.
      const session = require('express-session')({ ...settings, resave: false, saveUninitialized: false })
      return createServer(routes(require('express')().use(require('cookie-parser')(settings.secret), session)))
    }),

  '@fastify/session': () =>
    checkSessions(async (settings, routes) => {
      const app = require('fastify')().register(require('@fastify/cookie')).register(require('@fastify/session'), settings)
      await routes(app).ready()
      return app.server
    }),

  async 'express-rate-limit'() {
    const { rateLimitStore } = await import('mosaik/adapters/rate-limit')
    const { default: rateLimit } = await import('express-rate-limit')
    const limit = (db) => rateLimit({ windowMs: 600_000, max: 3, store: rateLimitStore(db, patient) })
    const appOf = (db) => createServer(require('express')().use(limit(db), (_, response) => response.send('ok')))
    assert.equal(await visit(appOf, 'a a a a a'), 'ok,ok,ok,429,429')
  },

  async '@fastify/rate-limit'() {
    const { fastifyRateLimitStore } = await import('mosaik/adapters/rate-limit')
    const appOf = async (db) => {
      const app = require('fastify')()
      await app.register(require('@fastify/rate-limit'), { max: 2, timeWindow: '10 minutes', store: fastifyRateLimitStore(db, patient) })
      app.get('/a', async () => 'ok').get('/b', { config: { rateLimit: { max: 1, timeWindow: '1 hour' } } }, async () => 'ok')
      await app.ready()
      return app.server
    }
    assert.equal(await visit(appOf, 'a a a a b b'), 'ok,ok,429,429,ok,429')
  },

  async keyv() {
    const { keyvStore } = await import('mosaik/adapters/keyv')
    const library = require('keyv')
    const [a, b] = dbs.map(
      (db) => new (library.Keyv ?? library)({ store: keyvStore(db, { reads: 'strong', ...patient }), namespace: 'app' }),
    )
    await a.set('key', { n: 1 }, 600_000)
    const map = dbs[0].reader(defineMap('keyv'))
    assert.deepEqual(
      Array.from(map.range({ prefix: 'app:' }), ([key]) => Math.round(map.ttlOf(key) / 60_000)),
      [10],
    )
    assert.deepEqual([await b.get('key'), await b.delete('key'), await a.get('key')], [{ n: 1 }, true, undefined])
  },

  async 'cache-manager'() {
    const { keyvStore } = await import('mosaik/adapters/keyv')
    const [Keyv, { createCache }] = [require('keyv').Keyv ?? require('keyv'), require('cache-manager')]
    const [a, b] = dbs.map((db) => createCache({ stores: [new Keyv({ store: keyvStore(db, { reads: 'strong', ...patient }) })] }))
    assert.deepEqual([await a.wrap('page', () => 'a', 600_000), await b.wrap('page', () => 'b', 600_000)], ['a', 'a'])
  },

  async unstorage() {
    const { unstorageDriver } = await import('mosaik/adapters/unstorage')
    const { createStorage } = await import('unstorage')
    const [a, b] = dbs.map((db) => createStorage({ driver: unstorageDriver(db, { reads: 'strong', ...patient }) }))
    await a.setItem('page:a', { n: 1 })
    assert.deepEqual([await b.getItem('page:a'), await b.hasItem('page:b'), await b.getKeys()], [{ n: 1 }, false, ['page:a']])
    await b.clear()
    assert.equal(await a.getItem('page:a'), null)
  },

  async 'rate-limiter-flexible'() {
    const { RateLimiterMosaik } = await import('mosaik/adapters/rate-limiter-flexible')
    const [a, b] = dbs.map((storeClient) => new RateLimiterMosaik({ storeClient, points: 2, duration: 60, blockDuration: 600, ...patient }))
    assert.deepEqual([(await a.consume('ip')).remainingPoints, (await b.consume('ip')).remainingPoints], [1, 0])
    await assert.rejects(a.consume('ip'), { consumedPoints: 3 })
    assert.ok((await b.get('ip')).msBeforeNext > 60_000)
    assert.deepEqual([(await a.penalty('other', 2)).consumedPoints, (await b.reward('other')).consumedPoints], [2, 1])
    assert.equal(await a.get('unknown'), null)
  },

  async 'graphql-subscriptions'() {
    const { graphqlPubSub } = await import('mosaik/adapters/graphql-subscriptions')
    const [a, b] = nodes.map((node) => graphqlPubSub(node))
    let heard
    void b
      .asyncIterator('post')
      .next()
      .then(({ value }) => (heard = value))
    await until(() => a.publish('post', { n: 1 }).then(() => heard))
    assert.deepEqual(heard, { n: 1 })
  },

  async 'socket.io-adapter'() {
    const { createAdapter } = await import('mosaik/adapters/socket.io')
    const [a, b] = nodes.map((node) => new (require('socket.io').Server)(createServer(), { adapter: createAdapter(node) }))
    const client = require('socket.io-client').io(await serve(b.httpServer), { transports: ['websocket'] })
    client.on('who', (answer) => answer('client'))
    await until(async () => (await a.fetchSockets()).length === 1)
    a.socketsJoin('room')
    assert.deepEqual(await a.to('room').timeout(30_000).emitWithAck('who'), ['client'])
  },
}

for (const name of process.argv.slice(2)) {
  await checks[name]()
  console.log(name)
}
process.exit(0)
