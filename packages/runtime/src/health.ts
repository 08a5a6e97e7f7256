import type { OpenLayers } from './layers.ts'
import type { BaseNode } from './types.ts'

const TEXT = 'text/plain; version=0.0.4; charset=utf-8'
const OPEN_METRICS = 'application/openmetrics-text; version=1.0.0; charset=utf-8'
const PATHS: ReadonlySet<string> = new Set(['/healthz', '/readyz', '/metrics'])

/** The part of a request of `node:http` that the handler reads. */
export interface HealthRequest {
  readonly method?: string | undefined
  readonly url?: string | undefined
  readonly headers: { readonly accept?: string | undefined }
}

/** The part of a response of `node:http` that the handler writes. */
export interface HealthResponse {
  writeHead(status: number, headers: Record<string, string>): unknown
  end(body: string): unknown
}

interface Source {
  readonly network: BaseNode & OpenLayers
  /**
   * The node's catalog. It is stored here because reading `network.discovery` logs a warning once the network has
   * closed.
   */
  readonly catalog: BaseNode['discovery']['catalog']
}

interface Answer {
  readonly status: number
  readonly headers: Record<string, string>
  readonly body: string
}

/**
 * Returns a request handler for `node:http`, Express or Fastify that serves three paths for a result of `createNetwork`
 * or `createNode`:
 *
 * - `/healthz`: 200, or 503 with the reasons if a store has failed in a way that a restart could overcome.
 * - `/readyz`: 200 while `network.isReady`, and otherwise 503 with the reasons.
 * - `/metrics`: the text format of Prometheus, or OpenMetrics if the `Accept` header or `?format=openmetrics` asks for it.
 *
 * The handler passes any other path to `next`, or responds with 404 if there is no `next`.
 *
 * ```ts
 * createServer(healthHandler(network)).listen(9090)
 * ```
 */
export function healthHandler(network: BaseNode): (request: HealthRequest, response: HealthResponse, next?: () => void) => void {
  const source = sourceOf(network)
  return ({ method = 'GET', url = '', headers }, response, next) => {
    const [, path = '', query = ''] = /^([^?]*)(.*)$/s.exec(url) ?? []
    if (next !== undefined && !PATHS.has(path)) return next()
    const answer = answerTo(source, method, { path, query }, headers.accept ?? '')
    response.writeHead(answer.status, answer.headers)
    response.end(answer.body)
  }
}

/**
 * Returns the same handler as `healthHandler` for servers that use the Fetch API, such as Hono. It responds to other paths with 404.
 *
 * ```ts
 * const health = healthFetchHandler(network)
 * app.on('GET', ['/healthz', '/readyz', '/metrics'], (c) => health(c.req.raw))
 * ```
 */
export function healthFetchHandler(network: BaseNode): (request: Request) => Response {
  const source = sourceOf(network)
  return ({ method, url, headers }) => {
    const { pathname: path, search: query } = new URL(url)
    const { body, ...init } = answerTo(source, method, { path, query }, headers.get('accept') ?? '')
    return new Response(method === 'HEAD' ? null : body, init)
  }
}

function sourceOf(network: BaseNode): Source {
  return { network, catalog: network.discovery.catalog }
}

function answerTo({ network, catalog }: Source, method: string, { path, query }: { path: string; query: string }, accept: string): Answer {
  if (!PATHS.has(path)) return answer(404, 'Try /metrics, /healthz or /readyz.\n')
  if (method !== 'GET' && method !== 'HEAD') return answer(405, '', { allow: 'GET, HEAD' })
  if (path === '/healthz') {
    const stuck = network.groups?.failures?.().filter(({ needsRestart }) => needsRestart) ?? []
    return stuck.length === 0 ? answer(200, 'ok\n') : answer(503, stuck.map(({ reason }) => `${reason}\n`).join(''))
  }
  if (path === '/readyz') {
    const reasons = network.whyNotReady()
    return answer(reasons.length === 0 ? 200 : 503, [`peers ${catalog.value.size}`, ...reasons, ''].join('\n'))
  }
  const format = new URLSearchParams(query).get('format') ?? (prefersOpenMetrics(accept) ? 'openmetrics' : 'prometheus')
  if (format !== 'prometheus' && format !== 'openmetrics') return answer(400, 'format must be prometheus or openmetrics\n')
  const text = network.metrics.text({ format })
  // Choose the content type from the text, because a custom metrics registry may ignore the requested format.
  return answer(200, text, text.endsWith('# EOF\n') ? { 'content-type': OPEN_METRICS } : {})
}

function prefersOpenMetrics(accept: string): boolean {
  const weightOf = (type: string): number => {
    const ranges = accept.toLowerCase().split(',')
    const matching = ranges.filter((range) => range.split(';', 1)[0]?.trim() === type)
    return Math.max(0, ...matching.map((range) => Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1)))
  }
  const weight = weightOf('application/openmetrics-text')
  return weight > 0 && weight >= weightOf('text/plain')
}

function answer(status: number, body: string, headers: Record<string, string> = {}): Answer {
  return { status, body, headers: { 'content-type': TEXT, 'cache-control': 'no-store', 'x-content-type-options': 'nosniff', ...headers } }
}
