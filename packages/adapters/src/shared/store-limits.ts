import type { MapWriter } from '@mosaik/collections'
import { type Clock, type Logger, MosaikError } from '@mosaik/core'
import { warnOnce } from '@mosaik/core/internal'
import { type Access, type Addition, KeptSize } from './kept-size.ts'
import { DEFAULT_MAX_BYTES, defaultSizeIn, type Limiter, REFUSING_SHARE, ROOM_MS, StoreRoom } from './store-room.ts'

/**
 * The key with which a store marks a Map whose entries must stay. As an entry, the mark reaches every process and outlasts
 * a restore. unstorage lists no key that ends in `$`, and Keyv none without a colon, so the stores of 0.6 overlook it too.
 */
export const KEEP_MARK = 'mosaik-keeps-entries$'

type AnyMap = MapWriter<string, unknown>
type Limits = readonly [entries: number, bytes: number]

/** What a store does about the size of its Map, around each write that may add to it. */
export interface SizePolicy {
  /** Called before `write`. It may throw `ERR_FULL`, or return a promise for which the write must wait. */
  admit?(addition: Addition): Promise<void> | undefined
  write<R>(send: () => Promise<R>, addition?: Addition): Promise<R>
}

/** Marks the Map, so that no store limits it. The definition of `map` lifts the limits that it has. */
export function keepEntries(map: AnyMap, access: Access<unknown>): SizePolicy {
  let marking: Promise<unknown> | undefined
  const done = (): void => (marking = undefined)
  // If the mark fails, the write behind it reports the cause, and the next one tries again.
  const mark = (): void => void (marking ??= map.insert(KEEP_MARK, '{}').then(done, done))
  access.follow(KEEP_MARK)
  mark()
  return {
    write(send) {
      if (!access.has(KEEP_MARK)) mark()
      return send()
    },
  }
}

export interface BoundedStore {
  readonly factory: string
  readonly name: string
  readonly maxEntries: number | undefined
  /** Undefined leaves the Map's limit as it is. */
  readonly maxBytes: number | 'default' | undefined
  /** Whether the store refuses writes at its default size, instead of evicting. */
  readonly refuses: boolean
  /** Whether programs may count on eviction, so that its end deserves a warning. */
  readonly mayBeCache: boolean
  /** Whether the Map's name alone shows that another store keeps its entries there. */
  readonly isReserved: boolean
  readonly logger: Logger
  readonly clock: Clock
  call(): { timeout: number }
}

/** Sets a store's limits after its writes, when this node has seen any mark that came before them. */
export class StoreLimits implements SizePolicy {
  readonly #access: Access<unknown>
  readonly #store: BoundedStore
  readonly #limiter: Limiter
  readonly #room: StoreRoom
  readonly #keptSize: KeptSize | undefined
  #sending: Promise<unknown> | undefined

  constructor(map: AnyMap, access: Access<unknown>, store: BoundedStore) {
    this.#access = access
    this.#store = store
    this.#limiter = (map as Required<AnyMap>).takeLimits()
    this.#room = new StoreRoom(this.#limiter, store.clock, () => store.call())
    if (store.refuses) this.#keptSize = new KeptSize(access, this.#limiter, this.#room, { ...store, isOnline: () => map.isOnline })
    access.follow(KEEP_MARK)
    // An idle cache may hold more than the replicas allow it, and another store may have left a limit that evicts.
    if (store.maxBytes === 'default')
      map.when.online().then(
        () => this.#adjust(),
        () => {},
      )
  }

  admit(addition: Addition): Promise<void> | undefined {
    const { removals } = addition
    if (removals === undefined) return this.#admitNow(addition)
    // The earlier removals may make room. Only a write that would be refused waits for them.
    const retry = async (error: unknown): Promise<void> => {
      if (!MosaikError.is(error, 'ERR_FULL')) throw error
      await removals
      await this.#room.refresh()
      await this.#admitNow(addition)
    }
    try {
      return this.#admitNow(addition)?.catch(retry)
    } catch (error) {
      return retry(error)
    }
  }

  #admitNow(addition: Addition): Promise<void> | undefined {
    if (!this.#isShared) return this.#keptSize?.admit(addition)
    void this.#room.fetch(ROOM_MS)
    return (this.#room.value?.usedShare ?? 0) < REFUSING_SHARE ? undefined : this.#refuseIfNew(addition.key)
  }

  async write<R>(send: () => Promise<R>, addition?: Addition): Promise<R> {
    try {
      const fetching = this.#room.fetch(ROOM_MS)
      const result = await this.#released(send, addition)
      if (fetching !== undefined) await fetching
      if (this.#sending !== undefined) await this.#sending
      const wanted = this.#wanted()
      if (wanted !== undefined) await this.#send(wanted)
      return result
    } catch (error) {
      if (MosaikError.is(error, 'ERR_FULL')) void this.#adjust()
      throw error
    }
  }

  async #released<R>(send: () => Promise<R>, addition: Addition | undefined): Promise<R> {
    try {
      return await send()
    } finally {
      if (addition !== undefined) this.#keptSize?.release(addition)
    }
  }

  async #refuseIfNew(key: string): Promise<void> {
    const { factory, name } = this.#store
    const access = this.#access
    if (access.hasCopy ? access.has(key) : (await access.fetch([key], this.#store.call()))[0]) return
    throw new MosaikError(
      'ERR_FULL',
      `${factory} may not evict from the Map ${name}, and leaves the last quarter of memoryLimit to other data; set another name for this store`,
    )
  }

  get #isShared(): boolean {
    return this.#store.isReserved || this.#access.has(KEEP_MARK)
  }

  /** Only lowers a limit that the Map has, or makes it `selfLimited`. That needs no knowledge of the latest marks. */
  async #adjust(): Promise<void> {
    const fetching = this.#room.fetch(0)
    if (fetching !== undefined) await fetching
    const [wanted, [, bytes]] = [this.#wanted(), this.#limiter.current()]
    if (wanted !== undefined && bytes < Infinity && (wanted[1] < bytes || wanted[1] === this.#limiter.selfLimited)) void this.#send(wanted)
  }

  #send(limits: Limits): Promise<unknown> {
    return (this.#sending ??= this.#limiter.set(limits, this.#store.call()).finally(() => (this.#sending = undefined)))
  }

  /** Returns the limits that the Map should have, unless it has them. */
  #wanted(): Limits | undefined {
    const { factory, name, logger, maxEntries, maxBytes, isReserved } = this.#store
    const [entries, bytes] = this.#limiter.current()
    let wanted: Limits = [Infinity, Infinity]
    if (this.#isShared) {
      const lifting = isReserved ? '' : `, or remove the key ${KEEP_MARK} if no store keeps its entries there any more`
      warnOnce(
        logger,
        `${factory} shares the Map ${name} with a store whose entries must stay, so its maxBytes and maxEntries do not apply; set another name for it${lifting}`,
      )
      if (isReserved) return undefined
    } else wanted = [maxEntries ?? entries, maxBytes === 'default' ? this.#defaultBytes(bytes) : (maxBytes ?? bytes)]
    return wanted[0] === entries && wanted[1] === bytes ? undefined : wanted
  }

  #defaultBytes(current: number): number {
    const { factory, name, logger, refuses, mayBeCache } = this.#store
    const room = this.#room.value
    const bytes = room === undefined ? Math.min(current, DEFAULT_MAX_BYTES) : defaultSizeIn(room)
    if (room !== undefined && bytes < DEFAULT_MAX_BYTES && bytes < room.limit / 128)
      warnOnce(
        logger,
        `other caches leave ${factory} less than 1 % of memoryLimit for the Map ${name}, so it ${refuses ? 'is full' : 'evicts'} early; raise memoryLimit, or set maxBytes on each store`,
      )
    if (refuses && mayBeCache && current < this.#limiter.selfLimited)
      warnOnce(
        logger,
        `the Map ${name} has evicted its oldest writes so far, but ${factory} has no maxBytes, so it will reject writes when it is full; set maxBytes if it is a cache, as for Nitro and Nuxt`,
      )
    if (refuses) return this.#limiter.selfLimited
    // Each change is a write.
    return bytes < DEFAULT_MAX_BYTES && Math.abs(current - bytes) <= bytes / 8 ? current : bytes
  }
}
