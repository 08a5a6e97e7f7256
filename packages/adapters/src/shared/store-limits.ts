import type { MapWriter } from '@mosaik/collections'
import { type Logger, MosaikError } from '@mosaik/core'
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

type AnyMap = MapWriter<string, unknown>
type Limits = readonly [entries: number, bytes: number]

/** What a store does about the size of its Map, around each write that may add to it. */
export interface SizePolicy {
  write<R>(key: string, send: () => Promise<R>): Promise<R>
}

/** Marks the Map, so that no store limits it. The definition of `map` lifts the limits that it has. */
export function keepEntries(map: AnyMap): SizePolicy {
  let marking: Promise<unknown> | undefined
  const done = (): void => (marking = undefined)
  // If the mark fails, the write behind it reports the cause, and the next one tries again.
  const mark = (): void => void (marking ??= map.insert(KEEP_MARK, '{}').then(done, done))
  mark()
  return {
    write(_key, send) {
      if (!map.has(KEEP_MARK)) mark()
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
  call(): { timeout: number }
}

/** Sets a store's limits after its writes, when this replica has seen any mark that came before them. */
export class StoreLimits implements SizePolicy {
  readonly #map: AnyMap
  readonly #store: BoundedStore
  readonly #limiter: ReturnType<NonNullable<AnyMap['takeLimits']>>
  #sending: Promise<unknown> | undefined

  constructor(map: AnyMap, store: BoundedStore) {
    this.#map = map
    this.#store = store
    this.#limiter = (map as Required<AnyMap>).takeLimits()
    // An idle cache may hold more than this node allows it.
    if (store.maxBytes === 'default')
      map.when.online().then(
        () => this.#shrink(),
        () => {},
      )
  }

  async write<R>(key: string, send: () => Promise<R>): Promise<R> {
    const { factory, name } = this.#store
    try {
      if (this.#isShared && !this.#map.has(key) && this.#limiter.room(0).usedShare >= REFUSING_SHARE)
        throw new MosaikError(
          'ERR_FULL',
          `${factory} may not evict from the Map ${name}, and leaves the last quarter of memoryLimit to other data; give this store another name`,
        )
      const result = await send()
      if (this.#sending !== undefined) await this.#sending
      const wanted = this.#wanted()
      if (wanted !== undefined) await this.#send(wanted)
      return result
    } catch (error) {
      if (MosaikError.is(error, 'ERR_FULL')) this.#shrink()
      throw error
    }
  }

  get #isShared(): boolean {
    return this.#store.isReserved || this.#map.has(KEEP_MARK)
  }

  /** Only lowers a limit that the Map has, which needs no knowledge of the latest marks. */
  #shrink(): void {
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
    const { limit, others } = this.#limiter.room(DEFAULT_MAX_BYTES)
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
