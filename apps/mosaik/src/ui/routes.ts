import type { IncomingMessage, ServerResponse } from 'node:http'
import type { WatchSource } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { type AccessRules, checkAccess, type Exemption, matchesSecret } from './access.ts'
import { type PageEvent, problemOf, sendEvents } from './events.ts'

/** The handlers of the page's API, keyed by the part of the path after `/api/`. */
export interface ApiHandlers {
  /** Handlers of event streams. Each runs until the browser disconnects. */
  readonly events: Readonly<Record<string, (query: URLSearchParams, signal: AbortSignal) => AsyncIterable<PageEvent>>>
  /** Handlers of GET requests. A result of undefined becomes a 404. */
  readonly values: Readonly<Record<string, (query: URLSearchParams) => unknown>>
  /** Handlers of POST requests. They are called only if the page may write. */
  readonly writes: Readonly<Record<string, (body: unknown) => Promise<unknown>>>
}

export interface RouteContext {
  readonly rules: AccessRules
  readonly script: () => Promise<string>
  readonly handlers: ApiHandlers
  readonly viewers: WatchSource<number>
}

interface Route {
  readonly exemption?: Exemption
  serve(request: IncomingMessage, response: ServerResponse, query: URLSearchParams): Promise<void> | void
}

/** Maximum number of open event streams. A browser window uses at most two. */
const MAX_VIEWERS = 100
const MAX_BODY_BYTES = 2 ** 20

/**
 * The Content Security Policy. It allows only this server's script and connections, forbids framing, and prevents text
 * from becoming markup or code.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ')

const HEADERS = {
  'content-security-policy': POLICY,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
}

const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>mosaik</title>
<body>
<noscript>This page needs JavaScript.</noscript>
<script type="module" src="page.js"></script>
`

/** The route table, by method and exact path, like `GET /api/overview`. HEAD uses the route of GET. */
export function routesOf({ rules, script, handlers, viewers }: RouteContext): ReadonlyMap<string, Route> {
  const routes = new Map<string, Route>()
  routes.set('GET /', { exemption: 'public', serve: (_, response) => send(response, 200, 'text/html; charset=utf-8', PAGE) })
  routes.set('GET /page.js', {
    exemption: 'public',
    serve: async (_, response) => send(response, 200, 'text/javascript; charset=utf-8', await script()),
  })
  routes.set('POST /api/session', { exemption: 'login', serve: withBody((body, response) => logIn(response, body, rules)) })
  for (const [name, read] of Object.entries(handlers.values)) routes.set(`GET /api/${name}`, valueRoute(read))
  for (const [name, events] of Object.entries(handlers.events)) routes.set(`GET /api/${name}`, eventsRoute(events, viewers))
  for (const [name, write] of Object.entries(handlers.writes))
    routes.set(`POST /api/${name}`, { serve: withBody(async (body, response) => sendJson(response, 200, (await write(body)) ?? {})) })
  return routes
}

/**
 * Returns the HTTP request handler, which never rejects. It runs the access check on every request, even if the path
 * matches no route.
 */
export function handlerOf(context: RouteContext): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  const routes = routesOf(context)
  return async (request, response) => {
    const { method, headers } = request
    const url = URL.parse(`http://localhost${request.url}`)
    const route = routes.get(`${method === 'HEAD' ? 'GET' : method} ${url?.pathname}`)
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value)
    const refusal = checkAccess({ method, headers, exemption: route?.exemption }, context.rules)
    if (refusal !== undefined) return sendJson(response, refusal.status, { message: refusal.text })
    if (url === null || route === undefined) return sendNotFound(request, response)
    try {
      await route.serve(request, response, url.searchParams)
    } catch (error) {
      sendJson(response, MosaikError.is(error) ? 400 : 500, problemOf(error))
    }
  }
}

function valueRoute(read: ApiHandlers['values'][string]): Route {
  return {
    serve(request, response, query) {
      const value = read(query)
      return value === undefined ? sendNotFound(request, response) : sendJson(response, 200, value)
    },
  }
}

function eventsRoute(events: ApiHandlers['events'][string], viewers: RouteContext['viewers']): Route {
  return {
    async serve({ method }, response, query) {
      if (method === 'HEAD') return send(response, 200, 'text/event-stream', '')
      if (viewers.value >= MAX_VIEWERS)
        return sendJson(response, 503, { message: `${MAX_VIEWERS} windows already show this network; close one` })
      viewers.set(viewers.value + 1)
      try {
        await sendEvents(response, (signal) => events(query, signal))
      } finally {
        viewers.set(viewers.value - 1)
      }
    },
  }
}

function withBody(serve: (body: unknown, response: ServerResponse) => Promise<void> | void): Route['serve'] {
  return async (request, response) => {
    const body = await bodyOf(request)
    if (body === undefined) return sendJson(response, 413, { message: `the request body must be JSON of at most ${MAX_BODY_BYTES} bytes` })
    await serve(body.value, response)
  }
}

/** Exchanges the token for a cookie that scripts cannot read and other sites cannot use. */
function logIn(response: ServerResponse, body: unknown, { token, cookie }: AccessRules): void {
  const given = (body as { readonly token?: unknown } | null)?.token
  if (typeof given !== 'string' || !matchesSecret(given, token))
    return sendJson(response, 401, { message: 'the token is wrong; enter the token that mosaik ui has printed' })
  response.setHeader('set-cookie', `${cookie}=${token}; HttpOnly; SameSite=Strict; Path=/`)
  sendJson(response, 200, {})
}

/** Reads a JSON request body. Returns undefined if it is too large or not JSON. */
async function bodyOf(request: IncomingMessage): Promise<{ readonly value: unknown } | undefined> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > MAX_BODY_BYTES) return undefined
    chunks.push(chunk)
  }
  try {
    return { value: JSON.parse(Buffer.concat(chunks).toString()) }
  } catch {
    return undefined
  }
}

function sendNotFound({ method, url }: IncomingMessage, response: ServerResponse): void {
  sendJson(response, 404, { message: `${method} ${url} was not found` })
}

function sendJson(response: ServerResponse, status: number, value: unknown): void {
  send(response, status, 'application/json', JSON.stringify(value))
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  if (response.headersSent) return void response.end()
  response.writeHead(status, { 'content-type': type }).end(body)
}
