/**
 * A limiter for rate-limiter-flexible.
 *
 * ```ts
 * import { RateLimiterMosaik } from '@mosaik/adapters/rate-limiter-flexible'
 *
 * const limiter = new RateLimiterMosaik({ storeClient: db, points: 10, duration: 60 })
 * ```
 *
 * @module
 */
import { MosaikError } from '@mosaik/core'
import flexible, { type IRateLimiterStoreOptions, type RateLimiterRes, type RateLimiterStoreAbstract } from 'rate-limiter-flexible'
import type { StoreSource } from './shared/store-map.ts'
import { type FixedWindows, type Hits, openWindows, type RateLimitOptions } from './shared/windows.ts'

/** The library's options, and those of the store. */
export interface RateLimiterMosaikOptions extends IRateLimiterStoreOptions, RateLimitOptions {
  storeClient: StoreSource
}

/** The library declares the base class of its stores, but does not export it. */
const StoreAbstract: typeof RateLimiterStoreAbstract = Object.getPrototypeOf(flexible.RateLimiterRedis) as typeof RateLimiterStoreAbstract

/** Works like `RateLimiterRedis`. The constructor throws `ERR_INVALID_OPTION`. */
export class RateLimiterMosaik extends StoreAbstract {
  readonly #opened: Promise<FixedWindows>

  constructor(options: RateLimiterMosaikOptions) {
    super(options)
    const { storeClient, name, timeout, maxEntries, maxBytes, batch } = options
    if (batch && this.blockDuration > 0)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        'blockDuration needs to see the hit that exceeds the limit, which batch may hide; remove one of the two',
      )
    this.#opened = openWindows('the storeClient of RateLimiterMosaik', storeClient, {
      name,
      timeout,
      maxEntries,
      maxBytes,
      batch,
    } as RateLimitOptions)
  }

  /** Unlike a penalty, points beyond the limit are not written. */
  override consume(key: string | number, points?: number, options?: object): Promise<RateLimiterRes> {
    return super.consume(key, points, { ...options, writtenUpTo: Math.max(this.points, this.blockOnConsumed || 0) })
  }

  protected async _upsert(
    key: string | number,
    points: number,
    ms: number,
    isForced: boolean,
    options?: { writtenUpTo?: number },
  ): Promise<Hits> {
    const windows = await this.#opened
    if (isForced) return await windows.set(`${key}`, points, ms)
    const limit = options?.writtenUpTo
    return await (limit === undefined ? windows.add(`${key}`, points, ms) : windows.hit(`${key}`, points, ms, limit))
  }

  protected async _get(key: string | number): Promise<Hits | undefined> {
    return await (await this.#opened).get(`${key}`)
  }

  protected async _delete(key: string | number): Promise<boolean> {
    return await (await this.#opened).remove(`${key}`)
  }

  protected _getRateLimiterRes(_key: string, changed: number, { count, ttl = -1 }: Hits): RateLimiterRes {
    return new flexible.RateLimiterRes(Math.max(this.points - count, 0), ttl, count, count === changed)
  }
}
