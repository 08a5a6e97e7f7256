import type { PeerId } from '@mosaik/core'

/** Maximum number of results cached for one peer. Beyond that, the peer's oldest result is evicted. */
const MAX_PER_PEER = 8

/**
 * A cache of the latest results of a pure function, such as decoding a message. The oldest result is evicted first.
 *
 * All nodes in one process share the cache, so a message that several of them receive is decoded and stored only once.
 * Because any of these nodes can read the cache, it must hold only public data.
 */
export class MemoCache<V> {
  readonly #limit: number
  readonly #results = new Map<string, { readonly value: V; readonly peer: PeerId | undefined }>()
  /** For each peer, the cache keys of the results that describe that peer, the oldest first. */
  readonly #byPeer = new Map<PeerId, string[]>()

  constructor(limit: number) {
    this.#limit = limit
  }

  get(key: string): V | undefined {
    return this.#results.get(key)?.value
  }

  /** Caches a result and returns it. `peer` is the peer that the result describes, if any. */
  add(key: string, value: V, peer?: PeerId): V {
    this.#delete(key)
    if (this.#results.size >= this.#limit) this.#delete(this.#results.keys().next().value as string)
    this.#results.set(key, { value, peer })
    if (peer === undefined) return value
    const keys = [...(this.#byPeer.get(peer) ?? []), key]
    this.#byPeer.set(peer, keys)
    if (keys.length > MAX_PER_PEER) this.#delete(keys[0] as string)
    return value
  }

  /** Evicts all results that describe `peer`. */
  forget(peer: PeerId): void {
    for (const key of this.#byPeer.get(peer) ?? []) this.#results.delete(key)
    this.#byPeer.delete(peer)
  }

  #delete(key: string): void {
    const peer = this.#results.get(key)?.peer
    this.#results.delete(key)
    if (peer === undefined) return
    const keys = this.#byPeer.get(peer)?.filter((other) => other !== key) ?? []
    if (keys.length === 0) this.#byPeer.delete(peer)
    else this.#byPeer.set(peer, keys)
  }
}
