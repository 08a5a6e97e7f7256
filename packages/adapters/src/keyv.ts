/**
 * A store for Keyv 5 and 6, and so for cache-manager and the cache of NestJS.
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
import { type CacheOptions, cacheReader, openStoreMap, type StoreMap, type StoreSource, writeAll } from './shared/store-map.ts'

export type { CacheOptions }

/** What both versions of Keyv ask of a store. Give each Keyv a store of its own, because Keyv sets its `namespace`. */
export interface KeyvStore extends EventEmitter {
  namespace?: string | undefined
  readonly opts: object
  get<Value>(key: string): Promise<Value | undefined>
  set(key: string, value: unknown, ttlOrExpires?: number): Promise<boolean>
  has(key: string): Promise<boolean>
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
}

/** Creates a bounded cache that every replica holds. The default `name` is `keyv`. Throws `ERR_INVALID_OPTION`. */
export function keyvStore(source: StoreSource, options?: CacheOptions): KeyvStore {
  return new MosaikKeyvStore(source, options)
}

class MosaikKeyvStore extends EventEmitter implements KeyvStore {
  namespace: string | undefined
  /** Keyv 5 offers `iterator` only for the dialects that it knows. */
  readonly opts = { dialect: 'redis', url: '' }
  readonly #opened: Promise<StoreMap<unknown>>
  readonly #read: () => Promise<StoreMap<unknown>>
  #isKeyv6 = false

  constructor(source: StoreSource, options: CacheOptions | undefined) {
    super()
    this.#opened = openStoreMap(source, { factory: 'keyvStore', name: 'keyv', optionNames: ['reads'] }, options)
    this.#read = cacheReader(this.#opened, options)
  }

  /** Only Keyv 6 reads this. It then passes absolute times, and expects a result for each key of `deleteMany`. */
  get capabilities(): object {
    this.#isKeyv6 = true
    return { compatible: true, store: 'keyvStorage', expires: true }
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return (await this.#read()).get(this.#prefix + key) as Value | undefined
  }

  async getMany(keys: readonly string[]): Promise<unknown[]> {
    const store = await this.#read()
    return keys.map((key) => store.get(this.#prefix + key))
  }

  async has(key: string): Promise<boolean> {
    return (await this.#read()).has(this.#prefix + key)
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    const store = await this.#read()
    return keys.map((key) => store.has(this.#prefix + key))
  }

  async set(key: string, value: unknown, time?: number): Promise<boolean> {
    const store = await this.#opened
    await store.set(this.#prefix + key, value, time ? time - (this.#isKeyv6 ? store.endpoint.clock.now() : 0) : undefined)
    return true
  }

  setMany(entries: readonly { key: string; value: unknown; ttl?: number; expires?: number }[]): Promise<boolean[]> {
    return writeAll(entries, ({ key, value, ttl, expires }) => this.set(key, value, this.#isKeyv6 ? expires : ttl))
  }

  async delete(key: string): Promise<boolean> {
    return await (await this.#opened).remove(this.#prefix + key)
  }

  async deleteMany(keys: readonly string[]): Promise<boolean | boolean[]> {
    const results = await writeAll(keys, (key) => this.delete(key))
    return this.#isKeyv6 ? results : results.includes(true)
  }

  async clear(): Promise<void> {
    await (await this.#opened).clear(this.#prefix)
  }

  async *iterator(): AsyncGenerator<[string, unknown], void> {
    const prefix = this.#prefix
    for (const [key, value] of (await this.#read()).map.range({ prefix })) yield [key.slice(prefix.length), value]
  }

  /** No namespace's prefix begins with that of another. */
  get #prefix(): string {
    return `${encodeURIComponent(this.namespace ?? '')}:`
  }
}
