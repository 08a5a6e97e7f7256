// oxlint-disable-next-line no-restricted-imports -- these are only types; the program owns the server
import type { IncomingMessage, ServerResponse } from 'node:http'
import { constants, gzipSync } from 'node:zlib'
import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { SqlHandle } from '../sql/driver/client.ts'
import type { SqlClient } from '../sql/types.ts'
import { accessRecordOf } from './driver/access-record.ts'
import { Bodies } from './driver/bodies.ts'
import { serviceOf, type SqlService } from './driver/service.ts'
import { bearerCheck, checkedTokenLists } from './driver/tokens.ts'
import { ProtocolError } from './logic/errors.ts'
import type { BodyKind } from './wire/requests.ts'
import { refusalOf, type Reply } from './wire/responses.ts'

/** The options of `sqlHandler`. It needs at least one of them. */
export interface SqlHandlerOptions {
  /**
   * The text that clients send as their `authToken`, which allows every statement: at least 16 printable ASCII characters.
   * With a list, each of its texts is accepted, so that a token can be replaced.
   */
  token?: string | readonly string[] | undefined
  /** Like `token`, for clients that may only read. Their writes fail with `ERR_NOT_ALLOWED`. */
  readToken?: string | readonly string[] | undefined
}

/** What serves the requests that have one kind of token. */
interface Entrance {
  readonly isAuthorized: (header: string | undefined) => boolean
  readonly service: SqlService
  readonly bodies: Bodies
}

const ROUTES = new Map<string, BodyKind | 'version'>([
  ['/v2', 'version'],
  ['/v3', 'version'],
  ['/v2/pipeline', 'pipeline'],
  ['/v3/pipeline', 'pipeline'],
  ['/v3/cursor', 'cursor'],
])
/** Any origin is allowed, because no cookie authorizes a request. libSQL's client compares the whole content type. */
const HEADERS = {
  'content-type': 'application/json',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'access-control-allow-origin': '*',
}
const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST',
  'access-control-allow-headers': 'authorization, *',
  'access-control-max-age': '7200',
}
const EMPTY: Reply = { status: 200, body: '' }
const NOT_FOUND =
  "this server has libSQL's protocol in JSON, at /v2/pipeline, /v3/pipeline and /v3/cursor; configure the client with a URL with http or https"
const NO_DUMP = 'this server has no /dump, and this text is not a backup; save the database with mosaik backup'
const UNAUTHORIZED = 'the request has no valid token; set authToken on the client, or send the header "Authorization: Bearer TOKEN"'

/**
 * Returns a request handler for `node:http` or Express that serves the database of `client` with libSQL's protocol, Hrana 2 and 3
 * in JSON. It passes other paths to `next`, or responds with 404 if there is no `next`. A request for `/dump` with a valid token
 * always gets 404. Throws `ERR_INVALID_OPTION`.
 *
 * `client` comes from `openSql` or `openTestSql`. The callers share no state with it, or with each other. A balancer in front of
 * several handlers needs no affinity, but must not repeat a POST.
 */
export function sqlHandler(
  client: SqlClient,
  options: SqlHandlerOptions,
): (request: IncomingMessage, response: ServerResponse, next?: () => void) => void {
  if (!(client instanceof SqlHandle))
    throw new MosaikError('ERR_INVALID_OPTION', 'the first argument of sqlHandler is not a client; pass the result of openSql()')
  for (const name of Object.keys(check.options('options', options))) check.oneOf('an option of sqlHandler', name, ['token', 'readToken'])
  const entrances = entrancesOf(client, options)
  const { logger } = SqlHandle.siblingsOf(client).calls.endpoint
  const record = accessRecordOf(client)
  return (request, response, next) => {
    const { method, url = '', headers } = request
    const path = url.split('?', 1)[0] as string
    const route = ROUTES.get(path)
    const entrance = entrances.find(({ isAuthorized }) => isAuthorized(headers.authorization))
    const { service, bodies } = entrance ?? (entrances[0] as Entrance)
    // The token tells Turso's shell from the callers of an application's own `/dump`.
    const isDumpOfDatabase = path === '/dump' && entrance !== undefined
    if (route === undefined && next !== undefined && !isDumpOfDatabase) return next()
    const send = (reply: Reply, more?: Record<string, string>): void => {
      record.responded(reply.status)
      bodies.send(request, response, reply, { ...HEADERS, ...more })
    }
    const refuse = (status: number, code: string, message: string, more?: Record<string, string>): void =>
      send(refusalOf(new ProtocolError(code, message, status)), more)
    if (route === undefined && /\/dump(?:\?|$)/.test(url)) return send(...dumpRefusal(headers['accept-encoding']))
    if (route === undefined) return refuse(404, 'ERR_NOT_FOUND', NOT_FOUND)
    if (method === 'OPTIONS') return send(EMPTY, PREFLIGHT)
    const allowed = route === 'version' ? ['GET', 'HEAD'] : ['POST']
    if (!allowed.includes(method ?? ''))
      return refuse(405, 'ERR_UNSUPPORTED', `this path takes only ${allowed[0]}`, { allow: allowed.join(', ') })
    if (route === 'version') return send(EMPTY)
    if (entrance === undefined) {
      record.refusedToken(request.socket?.remoteAddress)
      return refuse(401, 'UNAUTHORIZED', UNAUTHORIZED, { 'www-authenticate': 'Bearer' })
    }
    const gone = new AbortController()
    response.on('close', () => response.writableEnded || gone.abort())
    const share = service.room.share()
    bodies
      .withBody(request, (body) => service.run(route, body, gone.signal, share))
      .catch(refusalOf)
      .then((reply) => send(reply, route === 'cursor' && reply.status === 200 ? { 'content-type': 'text/plain; charset=utf-8' } : {}))
      .catch((error: unknown) => logger.warn('the response to an SQL request is lost: %o', error))
      .finally(() => share.release())
  }
}

function entrancesOf(client: SqlHandle, options: SqlHandlerOptions | undefined): Entrance[] {
  const { clock } = SqlHandle.siblingsOf(client).calls.endpoint
  const tokens = checkedTokenLists({ write: 'token', read: 'readToken' }, { write: options?.token, read: options?.readToken })
  const used = (['write', 'read'] as const).filter((access) => tokens[access].length > 0)
  return used.map((access) => {
    const service = serviceOf(client, access)
    const bodies = new Bodies(clock, service.room, (start) => service.refuse(start))
    return { isAuthorized: bearerCheck(tokens[access]), service, bodies }
  })
}

/**
 * Turso's shell prints the body of any status as the dump, and fails only if it cannot read that. So the gzip stream lacks its end:
 * the shell prints the line and then fails, also behind a balancer, and `fetch` still reads the text.
 */
function dumpRefusal(encodings = ''): [Reply, Record<string, string>] {
  const { status, body } = refusalOf(new ProtocolError('ERR_NOT_FOUND', NO_DUMP, 404))
  if (!/\bgzip\b/i.test(encodings)) return [{ status, body }, {}]
  return [{ status, body: gzipSync(`${String(body)}\n`, { finishFlush: constants.Z_SYNC_FLUSH }) }, { 'content-encoding': 'gzip' }]
}
