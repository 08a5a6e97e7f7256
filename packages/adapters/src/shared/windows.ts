import { type Duration, MosaikError } from '@mosaik/core'
import { check, warnOnce, withoutContext } from '@mosaik/core/internal'
import { lasting, openStoreMap, type StoreMap, type AdapterOptions, type StoreKind, type StoreSource, storedKey } from './store-map.ts'

/** The default `name` is `rate-limits`. */
export interface RateLimitOptions extends AdapterOptions {
  /**
   * Counts locally, and adds the hits to the shared counts after this time, so that no request waits. A client can then
   * exceed its limit by what it sends to other replicas within that time. Default: every hit is written before it returns.
   */
  batch?: Duration
}

/** The hits of a key in its current window, and the ms until that ends. `ttl` is undefined if it never does. */
export interface Hits {
  readonly count: number
  readonly ttl: number | undefined
}

/** What only this replica knows of a key's window. */
interface LocalHits {
  /** Monotonic time. */
  endsAt: number
  /** Hits that wait for the next batch. */
  unsent: number
  /** The least that the shared count is with the batches that have not been confirmed. */
  floor: number
  /** Hits beyond `limit`. They are never written, and no longer count once another replica has reset the key. */
  refused: number
  limit: number
}

/** Beyond this number of keys, the oldest local counts are forgotten. */
const MAX_LOCAL = 65_536
/** Number of keys at which a batch is sent early. */
const MAX_BATCH = 1_024

/** Returns a function that resolves with the windows once they can count. */
export function openWindows(
  kind: Omit<StoreKind, 'name'>,
  source: StoreSource,
  options: RateLimitOptions | undefined,
): () => Promise<FixedWindows> {
  const batch = check.duration('batch', options?.batch, { max: '1m', default: 0 })
  const opened = openStoreMap<number>(source, { ...kind, name: 'rate-limits', optionNames: ['batch', ...kind.optionNames] }, options).then(
    (store) => new FixedWindows(store, batch),
  )
  opened.catch(() => {}) // every call reports it
  return () => opened.then((windows) => windows.ready())
}

/** Counts hits by key. A window begins with the first hit and lasts `ms`, or for ever if that is 0. */
export class FixedWindows {
  readonly store: StoreMap<number>
  readonly #batch: number
  readonly #local = new Map<string, LocalHits>()
  /** The keys of the next batch. */
  readonly #due = new Set<string>()
  #firstWait: Promise<unknown> | undefined

  constructor(store: StoreMap<number>, batch: number) {
    this.store = store
    this.#batch = batch
  }

  /** Waits for a client's copy. With batches it does so only once, and then counts alone, like a replica that is cut off. */
  ready(): this | Promise<this> {
    const { store } = this
    if (store.hasCopy) return this
    return (this.#batch === 0 ? store.copy() : (this.#firstWait ??= store.copy().catch(() => {}))).then(() => this)
  }

  /** Counts hits. Once the key has exceeded `limit`, they are no longer written, so a flood costs nothing. */
  async hit(key: string, by: number, ms: number, limit: number): Promise<Hits> {
    const local = this.#localOf(key)
    if (local !== undefined && by > 0 && this.#counted(key, local) > limit) Object.assign(local, { refused: local.refused + by, limit })
    else if (this.#batch > 0) this.#defer(key, by, ms)
    else {
      const hits = await this.add(key, by, ms)
      if (hits.count > limit) this.#track(key, ms)
      else this.#local.delete(key)
      return hits
    }
    return this.#peek(key)
  }

  /** Adds to the shared count now. A negative number first takes back refused hits, since those were never added. */
  async add(key: string, by: number, ms: number): Promise<Hits> {
    const { store } = this
    const local = by < 0 ? this.#localOf(key) : undefined
    const unwritten = Math.min(local?.refused ?? 0, Math.abs(by))
    if (local !== undefined) local.refused -= unwritten
    if (typeof store.get(key) === 'string') await this.#convert(key)
    const lifetime = lasting(ms > 0 ? ms : undefined)
    const { result } = await store.write(key, (at) => store.map.increment(at, by + unwritten, { ...lifetime, ...store.call }))
    return { count: result, ttl: store.has(key) ? store.ttlOf(key) : 0 }
  }

  /** Takes one hit back, unless its window has ended. */
  async refund(key: string, ms: number): Promise<Hits> {
    const local = this.#localOf(key)
    if (local !== undefined && local.refused > 0) local.refused--
    else if (this.#counted(key, local) > 0) return await this.hit(key, -1, ms, Infinity)
    return this.#peek(key)
  }

  async get(key: string): Promise<Hits | undefined> {
    if (this.#batch === 0) await this.store.current()
    const local = this.#localOf(key)
    return this.store.has(key) || this.#counted(key, local) > 0 ? this.#peek(key) : undefined
  }

  async set(key: string, count: number, ms: number): Promise<Hits> {
    this.#local.delete(key)
    await this.store.set(key, count, ms > 0 ? ms : undefined)
    return { count, ttl: this.store.ttlOf(key) }
  }

  remove(key: string): Promise<boolean> {
    this.#local.delete(key)
    return this.store.remove(key)
  }

  clear(prefix: string): Promise<void> {
    this.#local.clear()
    return this.store.clear(prefix)
  }

  /** Release 0.6 has stored a count as text if the program gave it so. */
  async #convert(key: string): Promise<void> {
    const { store } = this
    const text = store.get(key)
    await store.map.compareExchange(storedKey(key), text, Number(text), { ...lasting(store.ttlOf(key)), ...store.call })
  }

  get #now(): number {
    return this.store.endpoint.clock.monotonic()
  }

  #counted(key: string, local: LocalHits | undefined): number {
    return Math.max(this.store.get(key) ?? 0, local?.floor ?? -Infinity) + (local?.unsent ?? 0)
  }

  #peek(key: string): Hits {
    const local = this.#local.get(key)
    const left = (local?.endsAt ?? Infinity) - this.#now
    const ttl = this.store.has(key) || left === Infinity ? this.store.ttlOf(key) : Math.max(0, Math.ceil(left))
    const count = this.#counted(key, local)
    return { count: local !== undefined && count > local.limit ? count + local.refused : count, ttl }
  }

  #localOf(key: string): LocalHits | undefined {
    if ((this.#local.get(key)?.endsAt ?? Infinity) <= this.#now) this.#local.delete(key)
    return this.#local.get(key)
  }

  #track(key: string, ms: number): LocalHits {
    const now = this.#now
    let local = this.#localOf(key)
    if (local === undefined) {
      for (const [oldest, { endsAt }] of this.#local) {
        if (endsAt > now && this.#local.size < MAX_LOCAL) break
        this.#local.delete(oldest)
      }
      this.#local.set(key, (local = { endsAt: ms > 0 ? now + ms : Infinity, unsent: 0, floor: -Infinity, refused: 0, limit: Infinity }))
    }
    if (this.store.has(key)) local.endsAt = now + (this.store.ttlOf(key) ?? Infinity)
    return local
  }

  #defer(key: string, by: number, ms: number): void {
    const local = this.#track(key, ms)
    local.unsent += by
    local.refused = 0
    if (this.#due.size === 0) withoutContext(() => this.store.endpoint.clock.after(this.#batch, () => this.#flush()))
    if (this.#due.add(key).size >= MAX_BATCH) this.#flush()
  }

  #flush(): void {
    for (const key of this.#due) {
      const local = this.#localOf(key)
      if (local !== undefined && local.unsent !== 0) void this.#send(key, local)
    }
    this.#due.clear()
  }

  async #send(key: string, local: LocalHits): Promise<void> {
    const [by, floor] = [local.unsent, this.#counted(key, local)]
    Object.assign(local, { unsent: 0, floor })
    try {
      await this.add(key, by, local.endsAt === Infinity ? 0 : Math.max(1, local.endsAt - this.#now))
      if (local.floor === floor) local.floor = -Infinity
    } catch (error) {
      // The batch is not repeated, since it may have been applied. `floor` keeps it in this replica's count.
      if (!MosaikError.is(error, 'ERR_CLOSED'))
        warnOnce(
          this.store.endpoint.logger,
          `a rate limit could not share its counts (${(error as MosaikError).code}), and counts for this replica alone until it can`,
        )
    }
  }
}
