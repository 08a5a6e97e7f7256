/** A browser follows a redirect as soon as it has the headers, and express-session sends those while it saves the session. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { createNetwork } from '@mosaik/node'
import compression from 'compression'
import express from 'express'
import session from 'express-session'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { sessionStore } from '../src/session.ts'

const ROUNDS = sized(30, 300)
const directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-redirects-'))
const name = randomUUID()
const nodes = []
for (const role of [1, 2, 3, 'client', 'client']) {
  const own = role === 'client' ? { client: true } : { replicas: 3, dataDir: join(directory.path, `${role}`) }
  nodes.push(await createNetwork(name, { listen: ['127.0.0.1:0'], bootstrap: nodes[0]?.local.addresses ?? [], ...own }))
}
await Promise.all(nodes.map((node) => node.database('app').ready()))
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  directory.remove()
})

/** Serves the app on a client, and returns its URL. */
async function servePod(node, isCompressed) {
  const app = express()
  if (isCompressed) app.use(compression({ threshold: 0 }))
  const store = sessionStore(node.database('app'), { timeout: '30s' })
  app.use(session({ secret: 'x', store, resave: false, saveUninitialized: false }))
  app.get('/login', (request, response) =>
    request.session.regenerate(() => {
      request.session.user = request.query.user
      response.redirect('/')
    }),
  )
  app.get('/flash', ({ session, query }, response) => {
    session.message = query.message
    response.writeHead(302, { location: '/', 'content-type': 'text/plain' }).end('Found')
  })
  app.get('/stream', ({ session }, response) => {
    session.user = 'ann'
    session.save()
    response.write('first ')
    response.write('second')
    response.end()
  })
  app.get('/events', ({ session }, response) => {
    session.user = 'ann'
    session.save()
    response.write('open')
  })
  app.get('/', ({ session }, response) => void response.send(`${session.user} ${session.message}`))
  const server = app.listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

/** Resolves as soon as the headers have arrived. */
async function request(url, headers) {
  const [response] = await once(get(url, { headers }), 'response')
  return response
}

describe.each([
  ['without compression', false],
  ['with compression in front', true],
])('%s', (_, isCompressed) => {
  it.each([
    ['the same pod', 0],
    ['another pod', 1],
  ])('a redirect to %s finds each login and each flash message', async (_, target) => {
    const pods = await Promise.all(nodes.slice(3).map((node) => servePod(node, isCompressed)))
    let cookie = ''
    const follow = async (path) => {
      const redirect = (await request(pods[0] + path, { cookie, 'accept-encoding': 'gzip' })).resume()
      expect(redirect.headers['content-encoding']).toBe(isCompressed ? 'gzip' : undefined)
      cookie = redirect.headers['set-cookie']?.[0].split(';')[0] ?? cookie
      return await text(await request(pods[target] + redirect.headers.location, { cookie }))
    }
    const lost = []
    for (let n = 0; n < ROUNDS; n++) {
      if ((await follow(`/login?user=user${n}`)) !== `user${n} undefined`) lost.push(`login ${n}`)
      if ((await follow(`/flash?message=saved${n}`)) !== `user${n} saved${n}`) lost.push(`message ${n}`)
    }
    expect(lost).toEqual([])
  })
})

it('a response that is written during a save arrives whole, and one that stays open continues after it', async () => {
  const pod = await servePod(nodes[3], false)
  expect(await text(await request(`${pod}/stream`))).toBe('first second')
  expect(String(await once(await request(`${pod}/events`), 'data'))).toBe('open')
})
