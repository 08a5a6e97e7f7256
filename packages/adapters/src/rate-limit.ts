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
import { callUser } from '@mosaik/core/internal'
import type { StoreSource } from './shared/store-map.ts'
import { type FixedWindows, type Hits, openWindows, type RateLimitOptions } from './shared/windows.ts'

export type { RateLimitOptions }

/** A store of express-rate-limit. */
export interface RateLimitStore {
  readonly prefix: string
  init(options: { windowMs: number; limit?: unknown }): void
  increment(key: string): Promise<{ totalHits: number; resetTime: Date | undefined }>
  decrement(key: string): Promise<void>
  get(key: string): Promise<{ totalHits: number; resetTime: Date | undefined } | undefined>
  resetKey(key: string): Promise<void>
  resetAll(): Promise<void>
}

/** Creates a store for one limiter of express-rate-limit. A second limiter needs another `name`. Throws `ERR_INVALID_OPTION`. */
export function rateLimitStore(source: StoreSource, options?: RateLimitOptions): RateLimitStore {
  const opened = openWindows('rateLimitStore', source, options)
  let [ms, max] = [60_000, Infinity]
  const infoOf = ({ store }: FixedWindows, { count, ttl = ms }: Hits) =>
    // oxlint-disable-next-line no-restricted-globals -- the time comes from the node's clock
    ({ totalHits: count, resetTime: new Date(store.endpoint.clock.now() + ttl) })
  return {
    prefix: `${options?.name ?? ''}:`, // the library tells its limiters apart by this
    init({ windowMs, limit }) {
      ms = windowMs
      max = typeof limit === 'number' ? limit : Infinity
    },
    async increment(key) {
      const windows = await opened
      return infoOf(windows, await windows.hit(`rl:${key}`, 1, ms, max))
    },
    async get(key) {
      const windows = await opened
      const hits = await windows.get(`rl:${key}`)
      return hits && infoOf(windows, hits)
    },
    async decrement(key) {
      // Older versions of the library leave a rejection of this call unhandled, which would end the process.
      const refund = opened.then((windows) => windows.refund(`rl:${key}`, ms))
      callUser('the refund of a rate limit', () => refund)
      await Promise.allSettled([refund])
    },
    resetKey: async (key) => void (await (await opened).remove(`rl:${key}`)),
    resetAll: async () => await (await opened).clear('rl:'),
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
  readonly continueExceeding?: boolean
  readonly exponentialBackoff?: boolean
  readonly routeInfo?: { readonly method?: unknown; readonly url?: string }
}

/** Returns the class for the option `store` of @fastify/rate-limit. Throws `ERR_INVALID_OPTION`. */
export function fastifyRateLimitStore(source: StoreSource, options?: RateLimitOptions): new (settings: object) => FastifyRateLimitStore {
  const opened = openWindows('fastifyRateLimitStore', source, options)
  const run = (done: Counted, work: (windows: FixedWindows) => Promise<Hits | undefined>): void =>
    void opened.then(work).then((hits) => done(null, { current: hits?.count ?? 0, ttl: hits?.ttl ?? 0 }), done)

  return class MosaikRateLimitStore implements FastifyRateLimitStore {
    readonly #settings: FastifySettings
    readonly #prefix: string

    constructor(settings: FastifySettings) {
      const { routeInfo } = (this.#settings = settings)
      this.#prefix = routeInfo === undefined ? 'fastify:' : `fastify ${routeInfo.method ?? ''} ${routeInfo.url ?? ''} `
    }

    incr(key: string, done: Counted, ms: number, max: number): void {
      const { continueExceeding, exponentialBackoff } = this.#settings
      run(done, async (windows) => {
        if (!continueExceeding && !exponentialBackoff) return await windows.hit(this.#prefix + key, 1, ms, max)
        // With these options, each refused request extends the window for all replicas.
        const hits = await windows.add(this.#prefix + key, 1, ms)
        if (hits.count <= max) return hits
        await windows.store.expire(this.#prefix + key, continueExceeding ? ms : ms * 2 ** (hits.count - max - 1))
        return { count: hits.count, ttl: windows.store.ttlOf(this.#prefix + key) }
      })
    }

    decr(key: string, done: Counted, ms: number): void {
      run(done, (windows) => windows.refund(this.#prefix + key, ms))
    }

    read(key: string, done: Counted): void {
      run(done, (windows) => windows.get(this.#prefix + key))
    }

    child(settings: FastifySettings): FastifyRateLimitStore {
      return new MosaikRateLimitStore(settings)
    }
  }
}
