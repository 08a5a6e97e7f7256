import type { MapWriter } from '@mosaik/collections'
import { type Clock, type Logger, MosaikError } from '@mosaik/core'
import { warnOnce } from '@mosaik/core/internal'

/**
 * The key with which a store marks a Map whose entries must stay. As an entry, the mark reaches every process and outlasts
 * a restore. unstorage lists no key that ends in `$`, and Keyv none without a colon, so the stores of 0.6 overlook it too.
 */
export const KEEP_MARK = 'mosaik-keeps-entries$'

const DEFAULT_MAX_BYTES = 32 * 2 ** 20
/** The least `maxBytes` of a Map. */
const MIN_BYTES = 512
/** Share of the node's memory limit below which all default limits together stay. */
const POOL_SHARE = 1 / 2
/** Share of the node's memory limit from which a cache that may not evict refuses new keys. */
const REFUSING_SHARE = 3 / 4
/** Time after which a client's write asks the replica for its room again, ms. */
const ROOM_MS = 100

type AnyMap = MapWriter<string, unknown>
type Limiter = ReturnType<NonNullable<AnyMap['takeLimits']>>
export type Access<V> = ReturnType<NonNullable<MapWriter<string, V>['storeAccess']>>
type Limits = readonly [entries: number, bytes: number]

/** What a store does about the size of its Map, around each write that may add to it. */
export interface SizePolicy {
  write<R>(key: string, send: () => Promise<R>): Promise<R>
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
    write(_key, send) {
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
  #sending: Promise<unknown> | undefined
  /** On a client: the last room of its replica, the pending request for it, and the monotonic time of the last request. */
  #fetchedRoom: ReturnType<Limiter['room']>
  #fetching: Promise<unknown> | undefined
  #fetchedAt = -Infinity

  constructor(map: AnyMap, access: Access<unknown>, store: BoundedStore) {
    this.#access = access
    this.#store = store
    this.#limiter = (map as Required<AnyMap>).takeLimits()
    access.follow(KEEP_MARK)
    // An idle cache may hold more than the replicas allow it.
    if (store.maxBytes === 'default')
      map.when.online().then(
        () => this.#shrink(),
        () => {},
      )
  }

  async write<R>(key: string, send: () => Promise<R>): Promise<R> {
    const { factory, name } = this.#store
    const access = this.#access
    try {
      const fetching = this.#fetchRoom(ROOM_MS)
      const isRefusing = this.#isShared && (this.#room?.usedShare ?? 0) >= REFUSING_SHARE
      if (isRefusing && !(access.hasCopy ? access.has(key) : (await access.fetch([key], this.#store.call()))[0]))
        throw new MosaikError(
          'ERR_FULL',
          `${factory} may not evict from the Map ${name}, and leaves the last quarter of memoryLimit to other data; give this store another name`,
        )
      const result = await send()
      if (fetching !== undefined) await fetching
      if (this.#sending !== undefined) await this.#sending
      const wanted = this.#wanted()
      if (wanted !== undefined) await this.#send(wanted)
      return result
    } catch (error) {
      if (MosaikError.is(error, 'ERR_FULL')) void this.#shrink()
      throw error
    }
  }

  get #isShared(): boolean {
    return this.#store.isReserved || this.#access.has(KEEP_MARK)
  }

  get #room(): ReturnType<Limiter['room']> {
    return this.#limiter.room(DEFAULT_MAX_BYTES) ?? this.#fetchedRoom
  }

  /** On a client, asks for the room unless it has done so within `ms`. After a failure, the last room stays. */
  #fetchRoom(ms: number): Promise<unknown> | undefined {
    const { fetchRoom } = this.#limiter
    if (fetchRoom === undefined || this.#fetching !== undefined) return this.#fetching
    const now = this.#store.clock.monotonic()
    if (now - this.#fetchedAt < ms) return undefined
    this.#fetchedAt = now
    const settle = (room: ReturnType<Limiter['room']>): void => void ([this.#fetchedRoom, this.#fetching] = [room, undefined])
    return (this.#fetching = fetchRoom(DEFAULT_MAX_BYTES, this.#store.call()).then(settle, () => settle(this.#fetchedRoom)))
  }

  /** Only lowers a limit that the Map has, which needs no knowledge of the latest marks. */
  async #shrink(): Promise<void> {
    const fetching = this.#fetchRoom(0)
    if (fetching !== undefined) await fetching
    const [wanted, [, bytes]] = [this.#wanted(), this.#limiter.current()]
    if (wanted !== undefined && bytes < Infinity && wanted[1] < bytes) void this.#send(wanted)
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
        `${factory} shares the Map ${name} with a store whose entries must stay, so its maxBytes and maxEntries do not apply; give it another name${lifting}`,
      )
      if (isReserved) return undefined
    } else wanted = [maxEntries ?? entries, maxBytes === 'default' ? this.#defaultBytes(bytes) : (maxBytes ?? bytes)]
    return wanted[0] === entries && wanted[1] === bytes ? undefined : wanted
  }

  /**
   * A cache may take half of what the node's other small caches leave of their pool, like a queue in a switch's shared
   * buffer. Any number of caches thus fits without being counted, and busy ones converge on equal shares.
   */
  #defaultBytes(current: number): number {
    const { factory, name, logger } = this.#store
    const room = this.#room
    if (room === undefined) return Math.min(current, DEFAULT_MAX_BYTES)
    const { limit, others } = room
    const bytes = Math.max(MIN_BYTES, Math.floor((limit * POOL_SHARE - others) / 2))
    if (bytes >= DEFAULT_MAX_BYTES) return DEFAULT_MAX_BYTES
    if (bytes < limit / 128)
      warnOnce(
        logger,
        `other caches leave ${factory} less than 1 % of memoryLimit for the Map ${name}, so it evicts early; raise memoryLimit, or give each store a maxBytes`,
      )
    // Each change is a write.
    return Math.abs(current - bytes) <= bytes / 8 ? current : bytes
  }
}
