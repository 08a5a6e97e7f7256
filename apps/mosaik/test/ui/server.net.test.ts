import { EventEmitter, once } from 'node:events'
import { createServer, type IncomingHttpHeaders, METHODS, request, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { createWatch } from '@mosaik/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sendEvents } from '../../src/ui/events.ts'
import { networkHandlers, overviewHandlers } from '../../src/ui/responses.ts'
import { type ApiHandlers, handlerOf, type RouteContext, routesOf } from '../../src/ui/routes.ts'
import { serveUi, type UiServer } from '../../src/ui/server.ts'
import { cookieFor } from './login.ts'

const written: unknown[] = []
const handlers: ApiHandlers = {
  events: {
    async *numbers() {
      for (let n = 1; n <= 3; n++) yield { name: 'number', json: String(n) }
    },
    async *broken() {
      yield* []
      throw new Error('it is </script> broken')
    },
  },
  values: { secret: () => ({ of: 'the network' }), nothing: () => undefined },
  writes: { edit: async (body) => void written.push(body) },
}
const script = (): Promise<string> => Promise.resolve('run()')

interface Reply {
  readonly status: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

async function send(url: string, method = 'GET', headers: Readonly<Record<string, string>> = {}, body = ''): Promise<Reply> {
  const sent = request(url, { method, headers, agent: false })
  sent.end(body)
  const [response] = await once(sent, 'response')
  return { status: response.statusCode, headers: response.headers, body: await text(response) }
}

const JSON_TYPE = { 'content-type': 'application/json' }

describe('on loopback', () => {
  let server: UiServer
  let host: string
  let url: string
  const ask: typeof send = (to, method, headers, body) => send(to, method, { ...cookieFor(server.url), ...headers }, body)
  beforeAll(async () => {
    server = await serveUi({ host: '127.0.0.1', port: 0, canWrite: true, script, handlers })
    url = new URL('/', server.url).href
    host = new URL(url).host
  })
  afterAll(() => server[Symbol.asyncDispose]())

  it('serves a page that can reach nothing but this server, and run nothing but its script', async () => {
    const page = await ask(url)
    const policy = page.headers['content-security-policy']
    expect(policy).toContain("default-src 'none'; script-src 'self'; connect-src 'self'")
    expect(policy).toContain("frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'")
    expect(page.body).toContain('<script type="module" src="page.js">')
    expect(await ask(`${url}page.js`)).toMatchObject({ status: 200, body: 'run()' })
    expect(server.isExposed).toBe(false)
  })

  it.each([
    ['by another user of this host', {}],
    ['by a user at the end of a tunnel', { host: 'localhost:9000' }],
    ['under a name of somebody else (DNS rebinding)', { host: 'evil.example', origin: 'http://evil.example' }],
  ])('answers nothing that is asked without the token, as %s', async (_, headers) => {
    expect(await send(`${url}api/secret`, 'GET', headers)).toMatchObject({ status: 401, body: expect.not.stringContaining('the network') })
    expect((await send(`${url}api/edit`, 'POST', { ...JSON_TYPE, ...headers }, '{}')).status).toBe(401)
    expect(written).toEqual([])
  })

  it.each([
    ['through a tunnel for a page at another port', 403, { host: 'localhost:9000', origin: 'http://localhost:3000' }],
    ['for another site', 403, { 'sec-fetch-site': 'cross-site' }],
    ['for another port of this site', 403, { 'sec-fetch-site': 'same-site' }],
    ['for a page from elsewhere', 403, { origin: 'http://evil.example' }],
    ['for a page without an address', 403, { origin: 'null' }],
  ])('answers nothing that is asked %s', async (_, status, headers) => {
    const refused = await ask(`${url}api/secret`, 'GET', headers)
    expect(refused.status).toBe(status)
    expect(refused.body).not.toContain('the network')
    expect((await ask(`${url}api/edit`, 'POST', { ...JSON_TYPE, ...headers }, '{}')).status).toBe(status)
    expect(written).toEqual([])
  })

  it('answers its own page, and programs that have the token', async () => {
    const own = { 'sec-fetch-site': 'same-origin', origin: `http://${host}` }
    expect(await ask(`${url}api/secret`, 'GET', own)).toMatchObject({ status: 200, body: '{"of":"the network"}' })
    expect((await ask(`${url}api/secret`, 'GET', { host: host.replace('127.0.0.1', 'localhost') })).status).toBe(200)
    expect((await ask(`${url}api/edit`, 'POST', { ...own, ...JSON_TYPE }, '{"a":1}')).status).toBe(200)
    expect(written.splice(0)).toEqual([{ a: 1 }])
  })

  it.each(['localhost:9000', '127.0.0.1:9000', '[::1]:9000', 'localhost'])('works through a tunnel that ends at %s', async (tunnel) => {
    const headers = { host: tunnel, origin: `http://${tunnel}`, 'sec-fetch-site': 'same-origin' }
    expect((await ask(url, 'GET', headers)).status).toBe(200)
    expect((await ask(`${url}api/secret`, 'GET', headers)).status).toBe(200)
    expect((await ask(`${url}api/edit`, 'POST', { ...headers, ...JSON_TYPE }, '{}')).status).toBe(200)
    expect(written.splice(0)).toEqual([{}])
  })

  it('takes only JSON of a limited size, which a form of another site cannot send', async () => {
    expect((await ask(`${url}api/edit`, 'POST', { 'content-type': 'text/plain' }, '{}')).status).toBe(415)
    expect((await ask(`${url}api/edit`, 'POST', JSON_TYPE, '{')).status).toBe(413)
    expect((await ask(`${url}api/edit`, 'POST', JSON_TYPE, JSON.stringify('x'.repeat(2 ** 20)))).status).toBe(413)
    expect((await ask(`${url}api/edit`, 'PUT', JSON_TYPE, '{}')).status).toBe(405)
    expect(written).toEqual([])
  })

  it('has no routes beyond its own', async () => {
    for (const path of [
      'api/nothing',
      'api/constructor',
      'api/',
      'other',
      'abc/secret',
      'api.secret',
      '/x/api/secret',
      'api/edit',
      '../package.json',
    ]) {
      expect((await ask(url + path)).status, path).toBe(404)
    }
  })

  it('sends events one by one, the end, and what went wrong', async () => {
    const numbers = await ask(`${url}api/numbers`)
    expect(numbers.headers['content-type']).toBe('text/event-stream')
    expect(numbers.body).toBe('event: number\ndata: 1\n\nevent: number\ndata: 2\n\nevent: number\ndata: 3\n\nevent: end\ndata: {}\n\n')
    expect((await ask(`${url}api/broken`)).body).toBe('event: problem\ndata: {"message":"it is </script> broken"}\n\n')
    expect(server.viewers.value).toBe(0)
  })

  it('says what to do when its port is taken', async () => {
    const second = serveUi({ host: '127.0.0.1', port: Number(new URL(url).port), canWrite: false, script, handlers })
    await expect(second).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining('another --port, or 0') })
  })
})

const LOGGED_IN = { cookie: 'mosaik-1=sesame' }

function deskOf(parts: Partial<RouteContext['rules']>, viewers = 0): RouteContext {
  return { rules: { token: 'sesame', cookie: 'mosaik-1', canWrite: false, ...parts }, script, handlers, viewers: createWatch(viewers) }
}

/** Runs a read-only server on loopback. */
async function withServer(use: (url: string) => Promise<void>, viewers = 0): Promise<void> {
  const handle = handlerOf(deskOf({}, viewers))
  const server = createServer((asked, response) => void handle(asked, response)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
  server.close()
}

describe('the login', () => {
  it('shows nothing of the network without the token, and exchanges the token for a cookie', () =>
    withServer(async (url) => {
      expect((await send(url)).status).toBe(200)
      expect(await send(`${url}api/secret`)).toMatchObject({ status: 401, body: expect.not.stringContaining('sesame') })
      expect((await send(`${url}api/secret`, 'GET', { cookie: 'mosaik-1=sesam' })).status).toBe(401)
      expect((await send(`${url}api/session`, 'POST', JSON_TYPE, '{"token":"sesam"}')).status).toBe(401)
      const opened = await send(`${url}api/session`, 'POST', JSON_TYPE, '{"token":"sesame"}')
      expect(opened.headers['set-cookie']).toEqual(['mosaik-1=sesame; HttpOnly; SameSite=Strict; Path=/'])
      expect((await send(`${url}api/secret`, 'GET', { cookie: 'other=1; mosaik-1=sesame' })).status).toBe(200)
    }))
})

describe('every method, on every route and on paths without a route,', () => {
  // These are the real page's routes without a network behind them. A request that reaches one gets a different status
  // than a refusal.
  const [shown, done] = [overviewHandlers({} as never), networkHandlers({ network: { discovery: { endpoint: {} } } } as never)]
  const all = { events: { ...shown.events, ...done.events }, values: shown.values, writes: done.writes }
  const routes = [...routesOf({ ...deskOf({}), handlers: all }).keys()]
  const known = new Set(routes.map((route) => route.slice(route.indexOf('/'))))
  const near = (path: string): string[] => [
    path,
    `${path}/`,
    `/abc${path.slice(4)}`,
    `/api.${path.slice(5)}`,
    `//x${path}`,
    `/page.js/..${path}x`,
  ]
  const paths = [...new Set([...known].flatMap(near))]
  const PUBLIC = ['GET /', 'HEAD /', 'GET /page.js', 'HEAD /page.js']

  /** Returns the requests that were not refused with `status`, or with 405 for a method that the server does not have. */
  async function allowed(headers: IncomingHttpHeaders, status: number): Promise<string[]> {
    const handle = handlerOf({ ...deskOf({ canWrite: true }), handlers: all })
    const passed: string[] = []
    for (const method of METHODS) {
      for (const url of paths) {
        const asked = Object.assign(Readable.from([Buffer.from('{}')]), {
          method,
          url,
          headers: { host: 'localhost', ...JSON_TYPE, ...headers },
        })
        const response = new ServerResponse(asked as never)
        await handle(asked as never, response)
        if (response.statusCode !== status && response.statusCode !== 405) passed.push(`${method} ${url}`)
      }
    }
    return passed.toSorted()
  }

  it('is refused without the token, except for the page and its script', async () => {
    expect(routes).toEqual(
      expect.arrayContaining([
        'GET /api/overview',
        'GET /api/rows',
        'GET /api/jobs',
        'POST /api/edit',
        'POST /api/job',
        'POST /api/session',
      ]),
    )
    expect(await allowed({}, 401)).toEqual(PUBLIC.toSorted())
    expect(await allowed({ cookie: 'mosaik-1=' }, 401)).toEqual(PUBLIC.toSorted())
  })

  it('is refused for another site, except for the page and its script', async () => {
    expect(await allowed({ ...LOGGED_IN, 'sec-fetch-site': 'cross-site' }, 403)).toEqual(PUBLIC.toSorted())
    expect(await allowed({ cookie: 'mosaik-1=sesame', origin: 'http://evil.example' }, 403)).toEqual(PUBLIC.toSorted())
  })

  it('is refused under a foreign host name, to which a browser sends no cookie, except for the page and its script', async () => {
    expect(await allowed({ host: 'evil.example' }, 401)).toEqual(PUBLIC.toSorted())
  })
})

it('writes nothing without --write', () =>
  withServer(async (url) => {
    expect(await send(`${url}api/edit`, 'POST', { ...JSON_TYPE, ...LOGGED_IN }, '{}')).toMatchObject({
      status: 403,
      body: expect.stringContaining('--write'),
    })
    expect(written).toEqual([])
  }))

it('refuses more windows than it has room for', () =>
  withServer(async (url) => expect((await send(`${url}api/numbers`, 'GET', LOGGED_IN)).status).toBe(503), 100))

it('asks for the next event only when a browser has room for it', async () => {
  let isFull = true
  const sent: string[] = []
  const browser: EventEmitter = Object.assign(new EventEmitter(), {
    writeHead: () => {},
    flushHeaders: () => {},
    end: () => {},
    write: (data: string) => {
      sent.push(data)
      setImmediate(() => browser.emit('written'))
      return !isFull
    },
  })
  let asked = 0
  const done = sendEvents(browser as unknown as ServerResponse, async function* () {
    for (; asked < 3; asked++) yield { name: 'n', json: String(asked) }
  })
  await once(browser, 'written')
  expect([asked, sent.length]).toEqual([0, 1])
  isFull = false
  browser.emit('drain')
  await done
  expect(sent).toHaveLength(4)
})
