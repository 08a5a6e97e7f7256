import type { MapWriter } from '@mosaik/collections'
import type { Clock } from '@mosaik/core'

export const DEFAULT_MAX_BYTES: number = 32 * 2 ** 20
/** The least `maxBytes` of a Map. */
const MIN_BYTES = 512
/** Share of the node's memory limit below which all default limits together stay. */
const POOL_SHARE = 1 / 2
/** Share of the node's memory limit from which a store that may not evict, and cannot keep to a size, refuses to grow. */
export const REFUSING_SHARE: number = 3 / 4
/** Time after which a client's write asks the replica for its room again, ms. */
export const ROOM_MS = 100

export type Limiter = ReturnType<NonNullable<MapWriter<string, unknown>['takeLimits']>>
export type Room = NonNullable<ReturnType<Limiter['room']>>

/**
 * Returns a store's default size in bytes. A store may take half of what the node's other small stores leave of their pool, like a
 * queue in a switch's shared buffer. Any number of stores thus fits without being counted, and busy ones converge on equal shares.
 */
export function defaultSizeIn({ limit, others }: Room): number {
  return Math.min(DEFAULT_MAX_BYTES, Math.max(MIN_BYTES, Math.floor((limit * POOL_SHARE - others) / 2)))
}

/** Knows the room that a store's Map has on this replica, or on the one that serves this client. */
export class StoreRoom {
  /** On a client: the bytes that its writes have added since it asked for the room that it has. */
  unseenBytes = 0
  readonly #limiter: Limiter
  readonly #clock: Clock
  readonly #call: () => { timeout: number }
  /** On a client: the last room of its replica, the pending request for it, and the monotonic time of the last request. */
  #fetched: Room | undefined
  #fetching: Promise<unknown> | undefined
  #fetchedAt = -Infinity

  constructor(limiter: Limiter, clock: Clock, call: () => { timeout: number }) {
    this.#limiter = limiter
    this.#clock = clock
    this.#call = call
  }

  /** Undefined on a client that has not received it yet. */
  get value(): Room | undefined {
    return this.#limiter.room(DEFAULT_MAX_BYTES) ?? this.#fetched
  }

  /** On a client, gets a room that is newer than this call. */
  async refresh(): Promise<void> {
    await this.#fetching
    await this.fetch(0)
  }

  /** On a client, asks for the room unless it has done so within `ms`. After a failure, the last room stays. */
  fetch(ms: number): Promise<unknown> | undefined {
    const { fetchRoom } = this.#limiter
    if (fetchRoom === undefined || this.#fetching !== undefined) return this.#fetching
    const now = this.#clock.monotonic()
    if (now - this.#fetchedAt < ms) return undefined
    this.#fetchedAt = now
    const { unseenBytes } = this
    const received = (room: Room): void => {
      this.#fetched = room
      this.unseenBytes -= unseenBytes
    }
    return (this.#fetching = fetchRoom(DEFAULT_MAX_BYTES, this.#call())
      .then(received, () => {})
      .finally(() => (this.#fetching = undefined)))
  }
}
