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
import { check } from '@mosaik/core/internal'
import flexible, { type IRateLimiterStoreOptions, type RateLimiterRes, type RateLimiterStoreAbstract } from 'rate-limiter-flexible'
import { checkLibrary } from './shared/library-version.ts'
import { fromText, type StoreSource } from './shared/store-map.ts'
import { type FixedWindows, type Hits, LATE_MS, openWindows, type RateLimitOptions, withMargin } from './shared/windows.ts'

/** The library's options, and those of the store. */
export interface RateLimiterMosaikOptions extends IRateLimiterStoreOptions, RateLimitOptions {
  storeClient: StoreSource
}

checkLibrary('rate-limiter-flexible')

/** The library declares the base class of its stores, but does not export it. */
const StoreAbstract: typeof RateLimiterStoreAbstract = Object.getPrototypeOf(flexible.RateLimiterRedis) as typeof RateLimiterStoreAbstract

interface RedisOptions {
  readonly customIncrTtlLuaScript?: string
  readonly rejectIfRedisNotReady?: boolean
}

const KIND = {
  factory: 'RateLimiterMosaik',
  optionNames: [],
  instead: {
    customIncrTtlLuaScript: 'its rule in your program, since Mosaik runs no Lua',
    rejectIfRedisNotReady: 'a short timeout',
  },
}

/** Works like `RateLimiterRedis`. The constructor throws `ERR_INVALID_OPTION`. */
export class RateLimiterMosaik extends StoreAbstract {
  readonly #opened: () => Promise<FixedWindows>

  constructor(options: RateLimiterMosaikOptions) {
    super(options)
    const { storeClient, name, timeout, maxEntries, maxBytes, batch } = options
    if (batch && this.blockDuration > 0)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        'blockDuration needs to see the hit that exceeds the limit, which batch may hide; remove one of the two',
      )
    // The library reads all other options, but these two would go unnoticed.
    const { customIncrTtlLuaScript, rejectIfRedisNotReady } = options as RedisOptions
    const ignored = { customIncrTtlLuaScript, rejectIfRedisNotReady: rejectIfRedisNotReady || undefined }
    this.#opened = openWindows(KIND, storeClient, { name, timeout, maxEntries, maxBytes, batch, ...ignored } as RateLimitOptions)
  }

  /** Unlike a penalty, points beyond the limit are not written. */
  override consume(key: string | number, points?: number, options?: object): Promise<RateLimiterRes> {
    // A block must see its threshold on every replica. Before version 3, the library spelt the last option with a small m.
    const names = ['blockOnConsumed', 'inMemoryBlockOnConsumed', 'inmemoryBlockOnConsumed']
    const thresholds = names.map((name) => Number(Reflect.get(this, name)) || 0)
    return super.consume(key, points, { ...options, writtenUpTo: Math.max(this.points, ...thresholds) })
  }

  protected async _upsert(
    key: string | number,
    given: number,
    ms: number,
    isForced: boolean,
    options?: { writtenUpTo?: number },
  ): Promise<Hits> {
    const points = check.number('points', fromText(given))
    const windows = await this.#opened()
    // The library reports the duration of a block itself, so the margin is taken from the block.
    if (isForced) return await windows.set(`${key}`, points, points > this.points && ms > LATE_MS ? ms - LATE_MS : ms)
    const limit = options?.writtenUpTo
    return await (limit === undefined ? windows.add(`${key}`, points, ms) : windows.hit(`${key}`, points, ms, limit))
  }

  protected async _get(key: string | number): Promise<Hits | undefined> {
    // Old versions of the library take only null for an unknown key.
    return (await (await this.#opened()).get(`${key}`)) ?? (null as never)
  }

  protected async _delete(key: string | number): Promise<boolean> {
    return await (await this.#opened()).remove(`${key}`)
  }

  protected _getRateLimiterRes(_key: string, changed: number, hits: Hits): RateLimiterRes {
    const { count, ttl = -1 } = withMargin(hits, this.points, Math.max(1, changed))
    return new flexible.RateLimiterRes(Math.max(this.points - count, 0), ttl, count, count === changed)
  }
}
