import { type Collections, defineMap, type MapOptions, type MapReader, type MapWriter } from '@mosaik/collections'
import { type Duration, type Endpoint, MosaikError } from '@mosaik/core'
import { callUser, check, optionNames, warnUnknownOptions } from '@mosaik/core/internal'
import { type Access, KEEP_MARK, keepEntries, type SizePolicy, StoreLimits } from './store-limits.ts'
import { isThenable } from './thenable.ts'

/** A database, `network.collections`, or a promise of either. */
export type StoreSource = Collections | PromiseLike<Collections>

/** The options that all stores have. */
export interface AdapterOptions {
  /** Name of the store's Map. Stores with the same name share their data and their limits. */
  name?: string
  /** How long a call waits for a majority of the replicas. Default 1.5 s, more in a burst, and 5 s until they have first met. */
  timeout?: Duration
  /** Number of entries beyond which the oldest writes are evicted. Default: no limit. */
  maxEntries?: number
  /**
   * Memory beyond which the oldest writes are evicted. With `Infinity`, no store evicts from this Map. The default is at most
   * 32 MiB, and keeps all such stores within half of the node's `memoryLimit`. Sessions have no limit by default.
   */
  maxBytes?: number
}

/** The options of a cache. */
export interface CacheOptions extends AdapterOptions {
  /** A `local` read (the default) may miss another replica's latest write. A `strong` one asks a majority, and a client then keeps no copy. */
  reads?: 'local' | 'strong'
}

/** What distinguishes the Maps of the adapters. `optionNames` are those besides `AdapterOptions`. */
export interface StoreKind {
  readonly factory: string
  readonly name: string
  readonly isUnbounded?: true
  /** Whether every read is strong, so that a client needs no copy. */
  readonly isStrong?: boolean
  readonly optionNames: readonly string[]
  /** What to write in place of an option of the Redis package. */
  readonly instead: Readonly<Record<string, string>>
}

export const SESSIONS = 'sessions'
/** A new group waits 3 s for further members. */
const FIRST_TIMEOUT_MS = 5_000
/**
 * A call waits for the store's earlier writes, so its default timeout grows by `step` ms for each `writes` pending ones, up to
 * `max`. It grows in steps, because only writes with the same timeout travel together.
 */
const BURST_MS = { step: 64, writes: 256, max: 10_000 }
/** The longest `ttl` of a Map. */
const MAX_TTL_MS = 36_500 * 86_400_000

/** Checks the options now, and opens the Map as soon as its source exists. */
export function openStoreMap<V>(source: StoreSource, kind: StoreKind, options: AdapterOptions | undefined): Promise<StoreMap<V>> {
  const { name = kind.name, timeout, maxEntries, maxBytes } = check.options('options', options)
  defineMap(name, undefined, { maxEntries, maxBytes } as MapOptions) // checks the limits
  const bytes = maxBytes ?? (kind.isUnbounded ? undefined : 'default')
  const isBounded = (maxEntries ?? Infinity) < Infinity || (bytes ?? Infinity) !== Infinity
  // The Map of the sessions needs no mark, since other stores know its name. A release can thus give sessions a limit.
  const keeps = !isBounded && (name !== SESSIONS || (maxBytes ?? maxEntries) !== undefined)
  const definition = defineMap<string, V>(name, undefined, keeps ? { maxEntries: Infinity, maxBytes: Infinity } : {})
  const ms = check.duration('timeout', timeout, { min: 1, default: undefined })
  const open = (collections: Collections | undefined): StoreMap<V> => {
    if (collections?.endpoint === undefined || typeof collections.writer !== 'function')
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `${kind.factory} needs network.database(name), network.collections, or a promise of either`,
      )
    const names = ['name', 'timeout', 'maxEntries', 'maxBytes', ...kind.optionNames].map((each) => [each, true])
    const { endpoint } = collections
    const { logger, clock } = endpoint
    warnUnknownOptions(logger, optionNames(kind.factory, Object.fromEntries(names), kind.instead), options)
    // Only a database has clients. On a replica, the store reads the local state with or without this option.
    const isFetched = kind.isStrong === true && 'fetchList' in collections
    const map = collections.writer(definition, (isFetched ? { copy: false } : {}) as object)
    const access = (map as Required<typeof map>).storeAccess()
    const call = (pending = 0): { timeout: number } => ({
      timeout:
        ms ??
        (map.group.lineage === undefined ? FIRST_TIMEOUT_MS : 1_500) +
          Math.min(BURST_MS.max, BURST_MS.step * Math.floor(pending / BURST_MS.writes)),
    })
    const isReserved = name === SESSIONS && kind.name !== SESSIONS
    const bounded = { factory: kind.factory, name, maxEntries, maxBytes: bytes, isReserved, logger, clock, call } as const
    const size = isBounded ? new StoreLimits(map, access, bounded) : keeps ? keepEntries(map, access) : undefined
    const openCopy = (): MapReader<string, V> => (isFetched ? collections.reader(definition) : map)
    return new StoreMap({ map, access, endpoint, isStrong: kind.isStrong === true, size, call, openCopy })
  }
  // Without a promise, the Map opens before the caller can await `network.ready()`.
  const opened = isThenable(source) ? Promise.resolve(source).then(open) : Promise.resolve(open(source))
  opened.catch(() => {}) // every call reports it
  return opened
}

/** Like `openStoreMap`, with the option `reads`. */
export function openCache(source: StoreSource, kind: StoreKind, options: CacheOptions | undefined): Promise<StoreMap<unknown>> {
  const reads = check.oneOf('reads', options?.reads, ['local', 'strong'] as const, { default: 'local' })
  return openStoreMap(source, { ...kind, isStrong: reads === 'strong' }, options)
}

/** Logs the failure of a call whose promise a library or a program may drop, which would end the process. Returns `call`. */
export function logIfFails<T>(what: string, call: Promise<T>): Promise<T> {
  callUser(what, () => call)
  return call
}

/** Reads a number that is given as text, as Redis does. Returns any other value as it is. */
export function fromText<T>(value: T): T | number {
  return typeof value === 'string' && value.trim() !== '' && !Number.isNaN(Number(value)) ? Number(value) : value
}

/** Returns a key as the Map has it. Redis takes numbers too, and replaces half of a surrogate pair. */
export function storedKey(key: string | number): string {
  return String(key).toWellFormed()
}

/** Returns the option for a write that lasts `ms`, which must be positive. */
export function lasting(ms: number | undefined): { ttl?: number } {
  return ms === undefined ? {} : { ttl: Math.min(Math.ceil(ms), MAX_TTL_MS) }
}

interface StoreMapInit<V> {
  readonly map: MapWriter<string, V>
  readonly access: Access<V>
  readonly endpoint: Endpoint
  readonly isStrong: boolean
  readonly size: SizePolicy | undefined
  readonly call: (pending: number) => { timeout: number }
  readonly openCopy: () => MapReader<string, V>
}

/** The synchronous reads of some keys, which are given as the library has them. */
export interface StoreView<V> {
  get(key: string): V | undefined
  has(key: string): boolean
  ttlOf(key: string): number | undefined
}

/**
 * A Map that behaves as the libraries expect of Redis: an entry is gone when its time is over, even on a replica that is
 * cut off, and a key may be any text. Its own synchronous reads need a copy.
 */
export class StoreMap<V> implements StoreView<V> {
  /** It is for writes, since it may have been opened without a copy. */
  readonly map: MapWriter<string, V>
  readonly endpoint: Endpoint
  readonly #init: StoreMapInit<V>
  readonly #access: Access<V>
  readonly #size: SizePolicy | undefined
  #copy: MapReader<string, V> | undefined
  /** Number of unfinished calls of `write`. */
  #pending = 0
  readonly #finished = (): void => void this.#pending--

  constructor(init: StoreMapInit<V>) {
    this.map = init.map
    this.endpoint = init.endpoint
    this.#init = init
    this.#access = init.access
    this.#size = init.size
  }

  /** False on a client that keeps no copy, or whose copy has not arrived or was dropped. */
  get hasCopy(): boolean {
    return this.#access.hasCopy
  }

  /** The options of a call. */
  get call(): { timeout: number } {
    return this.#init.call(this.#pending)
  }

  /** Every write that may add an entry goes through this method. `send` gets the key as the Map has it. */
  write<R>(key: string, send: (key: string) => Promise<R>): Promise<R> {
    const stored = storedKey(key)
    const written = this.#size === undefined ? send(stored) : this.#size.write(stored, () => send(stored))
    this.#pending++
    written.then(this.#finished, this.#finished)
    return written
  }

  async current(): Promise<void> {
    await this.map.when.current(this.call)
  }

  /** Resolves with a handle once its copy has arrived. Rejects with `ERR_OFFLINE`, or `ERR_FULL` if it does not fit. */
  async copy(): Promise<MapReader<string, V>> {
    this.#copy ??= this.#init.openCopy()
    if (!this.hasCopy) await this.current()
    this.#access.assertCopy()
    return this.#copy
  }

  /** Resolves with a view of `keys`. Without a copy it fetches them, which is a strong read. */
  async read(keys: readonly string[]): Promise<StoreView<V>> {
    if (await this.#isLocal()) return this
    const fetched = await this.#access.fetch(keys.map(storedKey), this.call)
    const entries = new Map(keys.map((key, at) => [key, fetched[at]]))
    const has = (key: string): boolean => entries.get(key) !== undefined && entries.get(key)?.ttl !== 0
    return { has, get: (key) => (has(key) ? entries.get(key)?.value : undefined), ttlOf: (key) => entries.get(key)?.ttl }
  }

  /** Decodes no value. */
  async keys(prefix: string = ''): Promise<string[]> {
    if (await this.#isLocal()) return this.localKeys(prefix)
    const keys: string[] = []
    for await (const [key] of this.#scan(prefix, false)) keys.push(key)
    return keys
  }

  async *entries(prefix: string = ''): AsyncGenerator<[string, V], void> {
    if (!(await this.#isLocal())) return yield* this.#scan(prefix, true)
    for (const key of this.localKeys(prefix)) {
      this.#access.assertCopy()
      if (this.has(key)) yield [key, this.get(key) as V]
    }
  }

  localKeys(prefix: string): string[] {
    return [...this.#access.keys().filter((key) => key.startsWith(prefix) && key !== KEEP_MARK && this.ttlOf(key) !== 0)]
  }

  ttlOf(key: string): number | undefined {
    return this.#access.ttlOf(storedKey(key))
  }

  get(key: string): V | undefined {
    return this.ttlOf(key) === 0 ? undefined : this.#access.get(storedKey(key))
  }

  has(key: string): boolean {
    return this.ttlOf(key) !== 0 && this.#access.has(storedKey(key))
  }

  /** Resolves with whether the copy can serve a read now. */
  async #isLocal(): Promise<boolean> {
    if (this.hasCopy && this.#init.isStrong) await this.current()
    return this.hasCopy
  }

  async *#scan(prefix: string, hasValues: boolean): AsyncGenerator<[string, V], void> {
    for await (const { key, value, ttl } of this.#access.scan(storedKey(prefix), hasValues, this.call))
      if (key !== KEEP_MARK && ttl !== 0) yield [key, value as V]
  }

  /** A `ttl` of 0 or less removes the entry. */
  async set(key: string, value: V, ttl: number | undefined): Promise<void> {
    const stored = typeof value === 'string' ? (value.toWellFormed() as V) : value
    if (ttl !== undefined && ttl <= 0) await this.delete(key)
    else await this.write(key, (at) => this.map.set(at, stored, { ...lasting(ttl), ...this.call }))
  }

  async expire(key: string, ttl: number): Promise<void> {
    await (ttl <= 0 ? this.delete(key) : this.map.expire(storedKey(key), lasting(ttl).ttl as number, this.call))
  }

  async delete(key: string): Promise<void> {
    await this.map.delete(storedKey(key), this.call)
  }

  /** Like `delete`, but resolves with whether the key existed. */
  async remove(key: string): Promise<boolean> {
    return (await this.map.removeMany([storedKey(key)], this.call)).result > 0
  }

  async clear(prefix: string = ''): Promise<void> {
    await (prefix === '' ? this.map.clear(this.call) : this.map.removeRange({ prefix }, this.call))
  }
}

/** Number of writes of one bulk call that are in flight, so that each meets its timeout. */
const BULK = 512

/** Runs `write` for each item, in order. */
export async function writeAll<T, R>(items: readonly T[], write: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (let at = 0; at < items.length; at += BULK) results.push(...(await Promise.all(items.slice(at, at + BULK).map(write))))
  return results
}
