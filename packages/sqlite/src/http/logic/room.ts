/** Most bytes of the requests and responses that a node has under way for one database. */
const MAX_BYTES = 128 * 2 ** 20

/** The part of the room that one request or one response takes. */
export interface Share {
  /** Bytes that all shares together leave. It is negative if they exceed the limit. */
  readonly free: number
  /** A negative number gives bytes back. */
  take(bytes: number): void
  release(): void
}

export class Room {
  #taken = 0

  share(): Share {
    const free = (): number => MAX_BYTES - this.#taken
    let own = 0
    const take = (bytes: number): void => {
      own += bytes
      this.#taken += bytes
    }
    return {
      get free() {
        return free()
      },
      take,
      release: () => take(-own),
    }
  }
}
