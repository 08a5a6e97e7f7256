/**
 * Stores for express-rate-limit and @fastify/rate-limit.
 *
 * ```ts
 * import { rateLimitStore } from '@mosaik/adapters/rate-limit'
 *
 * app.use(rateLimit({ limit: 100, store: rateLimitStore(db) }))
 * ```
 *
 * @module
 */
import { check, warnOnce } from '@mosaik/core/internal'
import { fromText, logIfFails, type StoreSource } from './shared/store-map.ts'
import { type FixedWindows, type Hits, openWindows, type RateLimitOptions, withMargin } from './shared/windows.ts'

export type { RateLimitOptions }

/** The options of `rateLimitStore`. */
export interface ExpressRateLimitOptions extends RateLimitOptions {
  /** Text before each key, which keeps the counts of limiters with one `name` apart. Default `rl:`. */
  prefix?: string
}

/** The window of both libraries if a program gives none. */
const DEFAULT_WINDOW_MS = 60_000

/** Returns a window in ms. The libraries pass on whatever the program has given them, and catch what `init` throws. */
function windowOf({ store }: FixedWindows, name: string, given: unknown): number {
  const ms = fromText(given)
  if (typeof ms === 'number' && ms > 0) return ms
  const isOff = typeof ms === 'number' && ms <= 0
  const outcome = isOff ? 'nothing is limited' : 'it counts as one minute'
  const shown = typeof given === 'string' ? JSON.stringify(given) : String(given)
  warnOnce(store.endpoint.logger, `the ${name} of a rate limit is ${shown}, so ${outcome}; set it to a positive number of milliseconds`)
  return isOff ? 0 : DEFAULT_WINDOW_MS
}

/** Runs `count`, unless the window is 0 and thus ends with its first hit. */
async function countHit(windows: FixedWindows, key: string, ms: number, count: () => Promise<Hits>): Promise<Hits> {
  if (ms === 0) return { count: 1, ttl: 0 }
  // Release 0.6 has stored counts without an end for a window of 0, and an import may lack the lifetimes.
  if (windows.store.has(key) && windows.store.ttlOf(key) === undefined) await windows.remove(key)
  return await count()
}

/**
 * Whether this is the library's own `handler`, which needs no count beyond the limit. The library does not say so, and
 * only the source text shows it. A handler that is not recognized costs a write for each refusal, and nothing else.
 */
function onlyRefuses(handler: unknown): boolean {
  if (typeof handler !== 'function') return true
  const [, parameters = '', settings, rest = ''] =
    /^async handler\(([^)]*)\)\s*\{\s*[\w$]+\.status\(([\w$]+)\.statusCode\)(.*)$/s.exec(String(handler)) ?? []
  // A program's copy of that handler reads the settings from its last parameter.
  return settings !== undefined && !parameters.split(/\s*,\s*/).includes(settings) && rest.includes('.writableEnded')
}

/** A store of express-rate-limit. */
export interface RateLimitStore {
  readonly prefix: string
  init(options: { windowMs: number; limit?: unknown; handler?: unknown }): void
  increment(key: string): Promise<{ totalHits: number; resetTime: Date | undefined }>
  decrement(key: string): Promise<void>
  get(key: string): Promise<{ totalHits: number; resetTime: Date | undefined } | undefined>
  resetKey(key: string): Promise<void>
  resetAll(): Promise<void>
}

/** Creates a store for one limiter of express-rate-limit. A second limiter needs another `prefix`. Throws `ERR_INVALID_OPTION`. */
export function rateLimitStore(source: StoreSource, options?: ExpressRateLimitOptions): RateLimitStore {
  const prefix = check.text('prefix', options?.prefix ?? 'rl:', { min: 0 })
  const opened = openWindows({ factory: 'rateLimitStore', optionNames: ['prefix'], instead: {} }, source, options)
  let [window, max]: [unknown, number] = [DEFAULT_WINDOW_MS, Infinity]
  /** The count up to which no request is refused. It is 0 if the limit is a function. */
  let admitted = 0
  const infoOf = ({ store }: FixedWindows, hits: Hits) => {
    const { count, ttl = 0 } = withMargin(hits, admitted)
    // oxlint-disable-next-line no-restricted-globals -- the time comes from the node's clock
    return { totalHits: count, resetTime: new Date(store.endpoint.clock.now() + ttl) }
  }
  const reset = (work: (windows: FixedWindows) => Promise<void>) => logIfFails('the reset of a rate limit', opened().then(work))
  return {
    prefix: `${options?.name ?? ''}:${options?.prefix ?? ''}`, // the library tells its limiters apart by this
    init({ windowMs, limit, handler }) {
      const count = fromText(limit)
      window = windowMs
      admitted = typeof count === 'number' ? count : 0
      // express-slow-down sets a limit of 0 and refuses nothing, so it needs the count of all hits.
      max = typeof count === 'number' && count > 0 && onlyRefuses(handler) ? count : Infinity
    },
    async increment(key) {
      const windows = await opened()
      const ms = windowOf(windows, 'windowMs', window)
      return infoOf(windows, await countHit(windows, prefix + key, ms, () => windows.hit(prefix + key, 1, ms, max)))
    },
    async get(key) {
      const windows = await opened()
      const hits = await windows.get(prefix + key)
      return hits && infoOf(windows, hits)
    },
    async decrement(key) {
      // Older versions of the library leave a rejection of this call unhandled, which would end the process.
      const refund = opened().then((windows) => windows.refund(prefix + key, windowOf(windows, 'windowMs', window)))
      await Promise.allSettled([logIfFails('the refund of a rate limit', refund)])
    },
    // The library declares `resetKey` without a result, so programs do not await it.
    resetKey: (key) => reset(async (windows) => void (await windows.remove(prefix + key))),
    resetAll: () => reset((windows) => windows.clear(prefix)),
  }
}

type Counted = (error: Error | null, result?: { current: number; ttl: number }) => void

/** A store of @fastify/rate-limit. */
export interface FastifyRateLimitStore {
  incr(key: string, done: Counted, timeWindow: number, max: number): void
  decr(key: string, done: Counted, timeWindow: number): void
  read(key: string, done: Counted): void
  child(routeOptions: object): FastifyRateLimitStore
}

/** What @fastify/rate-limit passes to its store, for the plugin or for one route. */
interface FastifySettings {
  readonly timeWindow?: unknown
  readonly max?: unknown
  readonly ban?: number | null
  readonly continueExceeding?: boolean
  readonly exponentialBackoff?: boolean
  readonly routeInfo?: { readonly method?: unknown; readonly url?: string }
}

/**
 * Returns the window and the limit from the last arguments of `incr`. Before version 10, for Fastify 4, these are `max` and
 * perhaps `ban`, and only the settings have the window.
 */
function limitOf({ timeWindow, max, ban }: FastifySettings, third: number, fourth: number | undefined): [window: unknown, max: number] {
  const isBefore10 = typeof timeWindow === 'number' && (third !== timeWindow || fourth === undefined || (fourth === ban && fourth !== max))
  return isBefore10 ? [timeWindow, Number(third)] : [third, Number(fourth)]
}

/** Returns the class for the option `store` of @fastify/rate-limit. Throws `ERR_INVALID_OPTION`. */
export function fastifyRateLimitStore(source: StoreSource, options?: RateLimitOptions): new (settings: object) => FastifyRateLimitStore {
  const opened = openWindows({ factory: 'fastifyRateLimitStore', optionNames: [], instead: { nameSpace: 'name' } }, source, options)
  const run = (done: Counted, max: unknown, work: (windows: FixedWindows) => Promise<Hits | undefined>): void =>
    void opened()
      .then(work)
      .then((hits) => hits && withMargin(hits, Number(max)))
      .then((hits) => done(null, { current: hits?.count ?? 0, ttl: hits?.ttl ?? 0 }), done)

  return class MosaikRateLimitStore implements FastifyRateLimitStore {
    readonly #settings: FastifySettings
    readonly #prefix: string

    constructor(settings: FastifySettings) {
      const { routeInfo } = (this.#settings = settings)
      this.#prefix = routeInfo === undefined ? 'fastify:' : `fastify ${routeInfo.method ?? ''} ${routeInfo.url ?? ''} `
    }

    incr(key: string, done: Counted, third: number, fourth?: number): void {
      const [window, max] = limitOf(this.#settings, third, fourth)
      run(done, max, async (windows) => {
        const [at, ms] = [this.#prefix + key, windowOf(windows, 'timeWindow', window)]
        const isRefunded = !options?.batch && windows.store.get(at) === 0
        const hits = await countHit(windows, at, ms, () => this.#count(windows, at, ms, max))
        if (!isRefunded || hits.count !== 1) return hits
        // As in the plugin's Redis store, a new window begins once all hits have been refunded.
        await windows.expire(at, ms)
        return { count: 1, ttl: ms }
      })
    }

    decr(key: string, done: Counted, ms: number): void {
      run(done, Infinity, (windows) => windows.refund(this.#prefix + key, windowOf(windows, 'timeWindow', ms)))
    }

    read(key: string, done: Counted): void {
      run(done, this.#settings.max, (windows) => windows.get(this.#prefix + key))
    }

    child(settings: FastifySettings): FastifyRateLimitStore {
      return new MosaikRateLimitStore(settings)
    }

    async #count(windows: FixedWindows, key: string, ms: number, max: number): Promise<Hits> {
      const { continueExceeding, exponentialBackoff, ban } = this.#settings
      // Refusals are written until they lead to a ban.
      if (!continueExceeding && !exponentialBackoff) return await windows.hit(key, 1, ms, max + Math.max(ban ?? 0, 0))
      // With these options, each refused request extends the window for all replicas.
      const hits = await windows.add(key, 1, ms)
      if (!(hits.count > max)) return hits
      return { count: hits.count, ttl: await windows.expire(key, continueExceeding ? ms : ms * 2 ** (hits.count - max - 1)) }
    }
  }
}
