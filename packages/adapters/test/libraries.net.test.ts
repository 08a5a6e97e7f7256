import { once } from 'node:events'
import { createServer } from 'node:http'
import fastifyCookie from '@fastify/cookie'
import fastifyRateLimit from '@fastify/rate-limit'
import fastifySession from '@fastify/session'
import keyvSuite, { keyvIteratorTests } from '@keyv/test-suite'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import Fastify from 'fastify'
import { Keyv } from 'keyv'
import { Keyv as Keyv5 } from 'keyv-5'
import { Server } from 'socket.io'
import { io as connect } from 'socket.io-client'
import * as vitest from 'vitest'
import { keyvStore } from '../src/keyv.ts'
import { fastifyRateLimitStore, rateLimitStore } from '../src/rate-limit.ts'
import { sessionStore } from '../src/session.ts'
import { createAdapter } from '../src/socket.io.ts'
import { balanced, startReplicas } from './replicas.ts'
import { defineMap } from '@mosaik/node'

const { afterAll, describe, expect, it, onTestFinished } = vitest
const nodes = await startReplicas()
afterAll(() => Promise.all(nodes.map((node) => node.close())))
const dbs = nodes.map((node) => node.database('app'))
const patient = { timeout: '30s' }

async function serve(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

/** Returns a function that requests a path with the latest cookie, from the next app each time. */
async function browserOf(appOf) {
  const urls = await Promise.all(dbs.map(async (db) => serve(await appOf(db))))
  let [calls, cookie] = [0, '']
  return async (path) => {
    const response = await fetch(urls[calls++ % 3] + path, { headers: { cookie } })
    cookie = response.headers.get('set-cookie')?.split(';')[0] || cookie
    return response.ok ? await response.text() : `${response.status} for ${response.headers.get('retry-after')} s`
  }
}

async function visit(get, paths) {
  const answers = []
  for (const path of paths.split(' ')) answers.push(await get(`/${path}`))
  return answers
}

describe('Keyv', () => {
  const store = () => balanced(dbs.map((db) => keyvStore(db, { reads: 'strong', ...patient })))

  describe('5, by its own suite', () => {
    keyvSuite(vitest, Keyv5, store)
    keyvIteratorTests(vitest, Keyv5, store)
  })

  it.each([
    [5, Keyv5, true],
    [6, Keyv, [true, false]],
  ])('%d stores its ttl, and keeps namespaces apart', async (version, Library, deleted) => {
    const [outer, inner] = [`v${version}`, `v${version}:x`].map((namespace) => new Library({ store: store(), namespace }))
    await outer.set('a', { at: 1 }, 3_600_000)
    await outer.setMany([{ key: 'x:b', value: Buffer.from('b'), ttl: 3_600_000 }])
    await inner.set('b', 'inner')
    const map = dbs[0].reader(defineMap('keyv'))
    await map.when.current()
    expect(Array.from(map.range({ prefix: `v${version}:` }), ([key]) => Math.round(map.ttlOf(key) / 60_000))).toEqual([60, 60])
    expect(await Array.fromAsync(outer.iterator())).toEqual([
      ['a', { at: 1 }],
      ['x:b', Buffer.from('b')],
    ])
    expect(await outer.deleteMany(['a', 'missing'])).toEqual(deleted)
    await outer.clear()
    expect([await outer.has('x:b'), await inner.get('b')]).toEqual([false, 'inner'])
  })
})

describe('a session follows its user from replica to replica', () => {
  const options = (db) => ({
    secret: 'x'.repeat(32),
    store: sessionStore(Promise.resolve(db), patient),
    cookie: { secure: false, maxAge: 600_000 },
    resave: false,
    saveUninitialized: false,
  })
  const routes = (app) => {
    app.get(
      '/count',
      ({ session }, reply) => void reply.send(`${(session.n = (session.n ?? 0) + 1)} ${session.cookie.expires > new Date()}`),
    )
    for (const name of ['regenerate', 'destroy'])
      app.get(`/${name}`, ({ session }, reply) => void session[name]((error) => reply.send(error ?? '-')))
    return app
  }

  it.each([
    ['Express', (db) => createServer(routes(express().use(session(options(db)))))],
    ['Fastify', async (db) => (await routes(Fastify().register(fastifyCookie).register(fastifySession, options(db))).ready()).server],
  ])('in %s', async (_, appOf) => {
    const answers = await visit(await browserOf(appOf), 'count count count regenerate count count destroy count')
    expect(answers.join()).toBe('1 true,2 true,3 true,-,1 true,2 true,-,1 true')
  })
})

describe('a rate limit counts the requests to all replicas', () => {
  const refused = expect.stringMatching(/^429 for (5\d\d|60[01]) s/)

  it('in Express, where a flood of refused requests gives no hit back', async () => {
    const get = await browserOf((db) => {
      const limit = rateLimit({ windowMs: 600_000, limit: 3, skipFailedRequests: true, store: rateLimitStore(db, patient) })
      return createServer(express().use(limit, (_, response) => response.send('ok')))
    })
    expect(await visit(get, 'a a a a')).toEqual(['ok', 'ok', 'ok', refused])
    const flood = await Promise.all(Array.from({ length: 20 }, () => visit(get, 'a a a a a')))
    expect(flood.flat()).toEqual(Array(100).fill(refused))
  })

  it("in Express, where only a handler of the program's own makes refusals count on all replicas", async () => {
    const get = await browserOf((db) => {
      const limit = (prefix, more) => rateLimit({ limit: 1, store: rateLimitStore(db, { prefix, ...patient }), ...more })
      const own = limit('own:', { handler: (_request, _response, next) => next() })
      const app = express()
        .use('/own', own)
        .use('/plain', limit('plain:', { statusCode: 200, message: ({ rateLimit: { used } }) => `${used}` }))
      return createServer(app.use((request, response) => response.send(`${request.rateLimit.used}`)))
    })
    expect((await visit(get, Array(9).fill('own').join(' '))).join('')).toBe('123456789')
    expect(Number((await visit(get, Array(9).fill('plain').join(' '))).at(-1))).toBeLessThan(9)
  })

  it('in Fastify, with limits of single routes', async () => {
    const get = await browserOf(async (db) => {
      const app = await Fastify().register(fastifyRateLimit, { max: 2, timeWindow: 600_000, store: fastifyRateLimitStore(db, patient) })
      app.get('/a', () => 'ok').get('/b', { config: { rateLimit: { max: 1, exponentialBackoff: true } } }, () => 'ok')
      return (await app.ready()).server
    })
    expect(await visit(get, 'a a a b b b')).toEqual(['ok', 'ok', refused, 'ok', refused, expect.stringMatching(/for (11\d\d|120[01]) s/)])
  })
})

describe('Socket.IO', () => {
  async function start(name) {
    const all = await Promise.all(
      nodes.map(async (node, i) => {
        const io = new Server(createServer(), { adapter: createAdapter(i === 0 ? Promise.resolve(node) : node) })
        const [namespace, client, heard] = [io.of(name), connect((await serve(io.httpServer)) + name, { transports: ['websocket'] }), []]
        client.onAny((...args) => heard.push(args))
        onTestFinished(() => (client.close(), io.close()))
        return { namespace, client, heard }
      }),
    )
    for (const { namespace } of all) await expect.poll(() => namespace.fetchSockets()).toHaveLength(3)
    return all
  }

  it('gives remote clients what its parser gives local ones, and throws if it cannot', async () => {
    const [a, b] = await start('/a.*')
    const payloads = [
      { password: 'hidden', toJSON: () => ({ name: 'shown' }) },
      {
        file: [Buffer.from('abc'), new Uint16Array([1, 2, 3]).subarray(1), new ArrayBuffer(2)],
        late: { toJSON: () => ({ b: Buffer.of(1) }) },
      },
      '😀'.slice(0, 1),
      JSON.parse('{"__proto__":{"admin":true}}'),
      [new Date(0), undefined, NaN, new Map([[1, 2]]), () => {}, Object('boxed')],
    ]
    expect(() => a.namespace.emit('data', 1n)).toThrow('BigInt')
    expect(() => a.namespace.emit('data', Buffer.alloc(2 ** 24))).toThrow('can be published')
    for (const payload of payloads) a.namespace.emit('data', payload)
    for (const { heard } of [a, b]) await expect.poll(() => heard).toHaveLength(payloads.length)
    expect(JSON.stringify(b.heard)).toBe(JSON.stringify(a.heard))
    expect(b.heard[1][1].file[0]).toBeInstanceOf(Buffer)
  })

  it('keeps the order of calls for local and remote clients, in a namespace with any name', async () => {
    const all = await start(`/${'a.'.repeat(2_500)}`)
    const [{ namespace }] = all
    namespace.socketsJoin('room')
    namespace.to('room').emit('welcome')
    namespace.socketsLeave('room')
    namespace.to('room').emit('secret')
    namespace.emit('end')
    for (const { heard } of all) await expect.poll(() => heard.join()).toBe('welcome,end')
  })

  it('has rooms and acknowledgements', async () => {
    const all = await start('/')
    all.forEach(({ client }, i) => client.on('who', (answer) => answer(i)))
    all[0].namespace.except(all[0].client.id).socketsJoin('room')
    expect(new Set(await all[0].namespace.to('room').timeout(30_000).emitWithAck('who'))).toEqual(new Set([1, 2]))
  })
})
