/**
 * A store for Keyv 4 to 6, and so for cache-manager and the cache of NestJS.
 *
 * ```ts
 * import { keyvStore } from '@mosaik/adapters/keyv'
 *
 * const cache = new Keyv({ store: keyvStore(db) })
 * ```
 *
 * @module
 */
import { EventEmitter } from 'node:events'
import { leavable, logOnly } from '@mosaik/core/internal'
import { type CacheOptions, openCache, type StoreMap, type StoreSource, type StoreView } from './shared/store-map.ts'

export type { CacheOptions }

/** What Keyv asks of a store. Pass a separate store to each Keyv, because Keyv sets its `namespace`. */
export interface KeyvStore extends EventEmitter {
  namespace?: string | undefined
  readonly opts: object
  get<Value>(key: string): Promise<Value | undefined>
  set(key: string, value: unknown, ttl?: number): Promise<boolean>
  has(key: string): Promise<boolean>
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
}

/** Creates a bounded cache that every replica holds. The default `name` is `keyv`. Throws `ERR_INVALID_OPTION`. */
export function keyvStore(source: StoreSource, options?: CacheOptions): KeyvStore {
  return new MosaikKeyvStore(source, options)
}

interface KeyvEntry {
  readonly key: string
  readonly value: unknown
  readonly ttl?: number | undefined
}

const WARNING_GAP_MS = 60_000

const KIND = {
  factory: 'keyvStore',
  name: 'keyv',
  optionNames: ['reads'],
  instead: { namespace: 'new Keyv({ store, namespace })', connectionTimeout: 'timeout' },
}

/** It follows the contract of Keyv 5, which Keyv 6 accepts too. A `ttl` is thus relative, and independent of `Date.now`. */
class MosaikKeyvStore extends EventEmitter implements KeyvStore {
  namespace: string | undefined
  /** Keyv 5 offers `iterator` only for the dialects that it knows. */
  readonly opts = { dialect: 'redis', url: '' }
  readonly #opened: Promise<StoreMap<unknown>>
  #warnedAt = -Infinity

  constructor(source: StoreSource, options: CacheOptions | undefined) {
    super()
    this.#opened = openCache(source, KIND, options)
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    try {
      return (await this.#read([key])).get(this.#prefix + key) as Value | undefined
    } catch (error) {
      // Keyv 5 turns the rejection into a miss, and reports only the events of its store.
      if (this.listenerCount('error') > 0) this.emit('error', error)
      throw error
    }
  }

  async getMany(keys: readonly string[]): Promise<unknown[]> {
    const store = await this.#read(keys)
    return keys.map((key) => store.get(this.#prefix + key))
  }

  async has(key: string): Promise<boolean> {
    return (await this.#read([key])).has(this.#prefix + key)
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    const store = await this.#read(keys)
    return keys.map((key) => store.has(this.#prefix + key))
  }

  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    return await this.#set(await this.#opened, { key, value, ttl })
  }

  async setMany(entries: readonly KeyvEntry[]): Promise<boolean[]> {
    const keyOf = ({ key }: KeyvEntry): string => this.#prefix + key
    return await (await this.#opened).writeAll(entries, keyOf, (store, entry) => this.#set(store, entry))
  }

  async delete(key: string): Promise<boolean> {
    return await (await this.#opened).remove(this.#prefix + key)
  }

  async deleteMany(keys: readonly string[]): Promise<boolean | boolean[]> {
    const keyOf = (key: string): string => this.#prefix + key
    const results = await (await this.#opened).writeAll(keys, keyOf, (store, key) => store.remove(keyOf(key)))
    // Keyv 6 wants a result for each key, and repeats a single one. Keyv 5 wants one, and puts its namespace before the keys.
    const isOne = new Set(results).size < 2 || keys.every((key) => key.startsWith(`${this.namespace}:`))
    return isOne ? results.includes(true) : results
  }

  async clear(): Promise<void> {
    await (await this.#opened).clear(this.#prefix)
  }

  iterator(): AsyncGenerator<[string, unknown], void> {
    return leavable(() => this.#entries()) // a pending read of the store ends by itself
  }

  async *#entries(): AsyncGenerator<[string, unknown], void> {
    const prefix = this.#prefix
    for await (const [key, value] of (await this.#opened).entries(prefix)) yield [key.slice(prefix.length), value]
  }

  async #set(store: StoreMap<unknown>, { key, value, ttl }: KeyvEntry): Promise<boolean> {
    await store.set(this.#prefix + key, value, ttl ? Number(ttl) : undefined)
    return true
  }

  async #read(keys: readonly string[]): Promise<StoreView<unknown>> {
    const store = await this.#opened
    try {
      return await store.read(keys.map((key) => this.#prefix + key))
    } catch (error) {
      const { clock, logger } = store.endpoint
      if (clock.monotonic() >= this.#warnedAt + WARNING_GAP_MS) {
        this.#warnedAt = clock.monotonic()
        logger.warn('a read of keyvStore has failed, which Keyv may report as a miss. This is logged once a minute: %s', logOnly(error))
      }
      throw error
    }
  }

  /** No namespace's prefix begins with that of another. */
  get #prefix(): string {
    return `${encodeURIComponent(this.namespace ?? '')}:`
  }
}
