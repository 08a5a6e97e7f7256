import { type Collections, defineMap, type MapOptions, type MapWriter } from '@mosaik/collections'
import { check, type Duration, type Endpoint, MosaikError, optionNames, warnUnknownOptions } from '@mosaik/core'
import { callUser } from '@mosaik/core/internal'
import { KEEP_MARK, keepEntries, type SizePolicy, StoreLimits } from './store-limits.ts'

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
  /** A `local` read (the default) may miss another replica's latest write. A `strong` one asks a majority. */
  reads?: 'local' | 'strong'
}

/** What distinguishes the Maps of the adapters. `optionNames` are those besides `AdapterOptions`. */
export interface StoreKind {
  readonly factory: string
  readonly name: string
  readonly isUnbounded?: true
  readonly optionNames: readonly string[]
  /** What to write in place of an option of the Redis package. */
  readonly instead: Readonly<Record<string, string>>
}

export const SESSIONS = 'sessions'
/** A new group waits 3 s for further members. */
const FIRST_TIMEOUT_MS = 5_000
/** A call waits for the store's earlier writes, so its default timeout grows by `each` ms per pending write, up to `max`. */
const BURST_MS = { each: 0.25, max: 10_000 }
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
    const { logger } = endpoint
    warnUnknownOptions(logger, optionNames(kind.factory, Object.fromEntries(names), kind.instead), options)
    const map = collections.writer(definition)
    const call = (pending = 0): { timeout: number } => ({
      timeout: ms ?? (map.group.lineage === undefined ? FIRST_TIMEOUT_MS : 1_500) + Math.min(BURST_MS.max, BURST_MS.each * pending),
    })
    const isReserved = name === SESSIONS && kind.name !== SESSIONS
    const bounded = { factory: kind.factory, name, maxEntries, maxBytes: bytes, isReserved, logger, call } as const
    return new StoreMap(map, endpoint, call, isBounded ? new StoreLimits(map, bounded) : keeps ? keepEntries(map) : undefined)
  }
  // Without a promise, the Map opens before the caller can await `network.ready()`.
  const opened = isThenable(source) ? Promise.resolve(source).then(open) : Promise.resolve(open(source))
  opened.catch(() => {}) // every call reports it
  return opened
}

export function isThenable<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as Partial<PromiseLike<T>> | undefined)?.then === 'function'
}

/** Returns a function that resolves to the Map once it may be read. */
export function cacheReader<V>(opened: Promise<StoreMap<V>>, options: CacheOptions | undefined): () => Promise<StoreMap<V>> {
  const reads = check.oneOf('reads', options?.reads, ['local', 'strong'] as const, { default: 'local' })
  return reads === 'local' ? () => opened : async () => await (await opened).current()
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

/**
 * A Map that behaves as the libraries expect of Redis: an entry is gone when its time is over, even on a replica that is
 * cut off, and a key may be any text.
 */
export class StoreMap<V> {
  readonly map: MapWriter<string, V>
  readonly endpoint: Endpoint
  readonly #call: (pending: number) => { timeout: number }
  readonly #size: SizePolicy | undefined
  /** Number of unfinished calls of `write`. */
  #pending = 0
  readonly #finished = (): void => void this.#pending--

  constructor(map: MapWriter<string, V>, endpoint: Endpoint, call: (pending: number) => { timeout: number }, size: SizePolicy | undefined) {
    this.map = map
    this.endpoint = endpoint
    this.#call = call
    this.#size = size
  }

  /** The options of a call. */
  get call(): { timeout: number } {
    return this.#call(this.#pending)
  }

  /** Every write that may add an entry goes through this method. `send` gets the key as the Map has it. */
  write<R>(key: string, send: (key: string) => Promise<R>): Promise<R> {
    const stored = storedKey(key)
    const written = this.#size === undefined ? send(stored) : this.#size.write(stored, () => send(stored))
    this.#pending++
    written.then(this.#finished, this.#finished)
    return written
  }

  async current(): Promise<this> {
    await this.map.when.current(this.call)
    return this
  }

  ttlOf(key: string): number | undefined {
    return this.map.ttlOf(storedKey(key))
  }

  get(key: string): V | undefined {
    return this.ttlOf(key) === 0 ? undefined : this.map.get(storedKey(key))
  }

  has(key: string): boolean {
    return this.ttlOf(key) !== 0 && this.map.has(storedKey(key))
  }

  /** Decodes no value. */
  keys(prefix: string = ''): IteratorObject<string> {
    return this.map.keys().filter((key) => key.startsWith(prefix) && key !== KEEP_MARK && this.ttlOf(key) !== 0)
  }

  /** A `ttl` of 0 or less removes the entry. */
  async set(key: string, value: V, ttl: number | undefined): Promise<void> {
    const stored = typeof value === 'string' ? (value.toWellFormed() as V) : value
    if (ttl !== undefined && ttl <= 0) await this.remove(key)
    else await this.write(key, (at) => this.map.insert(at, stored, { ...lasting(ttl), ...this.call }))
  }

  async expire(key: string, ttl: number): Promise<void> {
    await (ttl <= 0 ? this.remove(key) : this.map.expire(storedKey(key), lasting(ttl).ttl as number, this.call))
  }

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
