import { type Clock, type Duration, type Http, type HttpAnswer, MosaikError, sleep } from '@mosaik/core'
import { abortable, check } from '@mosaik/core/internal'
import { systemClock, systemHttp } from '@mosaik/core/system'
import { parseHttpDate } from '../wire/timestamps.ts'

/** Options shared by `intelPcs` and `amdKds`. */
export interface ServiceOptions {
  /** Timeout for each request. Default '10s'. */
  readonly timeout?: Duration
  /** HTTP client. Default: the system's. */
  readonly http?: Http
  /** Clock used to wait when the service rate-limits requests. Default: the system clock. */
  readonly clock?: Pick<Clock, 'now' | 'after'>
}

/**
 * An HTTP response with status 200. Several callers may share its body, so each must copy any bytes that it passes on.
 */
export interface Document extends HttpAnswer {
  readonly url: string
}

interface Request {
  readonly document: Promise<Document>
  readonly controller: AbortController
  callers: number
}

/** The last result for a URL, and the time at which it expires. */
interface Recent {
  /**
   * The cached response, or undefined while requests to the URL are suspended.
   *
   * Requests are suspended after the service has rate-limited one and has asked the client to wait. That happens only
   * if the requested wait is longer than this client is willing to wait for a retry.
   */
  readonly document: Document | undefined
  readonly until: number
}

export const SERVICE_OPTIONS: readonly (keyof ServiceOptions)[] = ['timeout', 'http', 'clock']

const TIMEOUT = '10s'
/** Minimum delay before the first retry of a request, in ms. The delay doubles with each further retry. */
const FIRST_DELAY_MS = 1000
/** Maximum total time to wait between the retries of one request, in ms. */
const MAX_WAIT_MS = 30_000
/** Maximum time for which requests to a URL are suspended because of a `Retry-After` header, in ms. */
const MAX_SUSPENSION_MS = 3_600_000
/**
 * Time for which a response is cached, in ms. The cached response is used only if the service rate-limits a new request
 * for the same URL.
 */
const MAX_REUSE_MS = 60_000
const MAX_RECENT = 32

/**
 * HTTP client for a hardware vendor's service. The client respects the service's rate limit. For example, AMD's service
 * rejects a request if the same one was made within the last 10 s.
 */
export class Service {
  readonly #http: Http
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #timeout: number
  readonly #requests = new Map<string, Request>()
  readonly #recent = new Map<string, Recent>()

  constructor(options: ServiceOptions) {
    this.#http = options.http ?? systemHttp
    this.#clock = options.clock ?? systemClock
    this.#timeout = check.duration<Duration>('timeout', options.timeout, { default: TIMEOUT })
  }

  /**
   * Fetches a document. Concurrent callers share one request, which is cancelled when all of them have aborted. Rejects
   * with `ERR_UNREACHABLE` for any status but 200.
   */
  async get(url: string, signal: AbortSignal | undefined): Promise<Document> {
    signal?.throwIfAborted()
    const request = this.#requests.get(url) ?? this.#start(url)
    request.callers++
    try {
      return await abortable(request.document, signal)
    } finally {
      if (--request.callers === 0) {
        this.#requests.delete(url)
        request.controller.abort(signal?.reason)
      }
    }
  }

  #start(url: string): Request {
    const controller = new AbortController()
    const request = { document: this.#fetch(url, controller.signal), controller, callers: 0 }
    this.#requests.set(url, request)
    return request
  }

  async #fetch(url: string, signal: AbortSignal): Promise<Document> {
    const last = this.#recall(url)
    if (last !== undefined && last.document === undefined) throw rateLimited(url, last.until - this.#clock.now())
    for (let attempt = 0, waited = 0; ; attempt++) {
      const answer = await this.#http.get(url, { timeout: this.#timeout, signal })
      if (answer.status === 200) {
        const document = { url, status: answer.status, body: answer.body, header: (name: string) => answer.header(name) }
        this.#remember(url, document, MAX_REUSE_MS)
        return document
      }
      const asked = retryAfterOf(answer, this.#clock.now())
      const isLimited = answer.status === 429 || (answer.status === 503 && asked !== undefined)
      if (!isLimited) throw new MosaikError('ERR_UNREACHABLE', `${url} returned status ${answer.status}`)
      const recent = this.#recall(url)?.document
      if (recent !== undefined) return recent
      const delay = Math.max(asked ?? 0, FIRST_DELAY_MS * 2 ** attempt)
      if (waited + delay > MAX_WAIT_MS) {
        this.#remember(url, undefined, Math.min(delay, MAX_SUSPENSION_MS))
        throw rateLimited(url, delay, answer.status)
      }
      await sleep(this.#clock, delay, { signal })
      waited += delay
    }
  }

  #recall(url: string): Recent | undefined {
    const recent = this.#recent.get(url)
    return recent !== undefined && this.#clock.now() < recent.until ? recent : undefined
  }

  #remember(url: string, document: Document | undefined, ms: number): void {
    this.#recent.delete(url)
    this.#recent.set(url, { document, until: this.#clock.now() + ms })
    if (this.#recent.size > MAX_RECENT) this.#recent.delete(this.#recent.keys().next().value as string)
  }
}

/** Delay in ms that the header `Retry-After` gives as seconds or as a date. Undefined if it is missing or invalid. */
function retryAfterOf(answer: HttpAnswer, now: number): number | undefined {
  const value = answer.header('Retry-After')?.trim() ?? ''
  if (/^\d+$/.test(value)) return Number(value) * 1000
  const date = parseHttpDate(value)
  return date === undefined ? undefined : date - now
}

function rateLimited(url: string, delay: number, status?: number): MosaikError {
  const cause = status === undefined ? 'limits the rate of requests' : `returned status ${status}`
  return new MosaikError('ERR_UNREACHABLE', `${url} ${cause}; try again in ${Math.ceil(delay / 1000)} s, or use a caching service`)
}
