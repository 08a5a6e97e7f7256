import type { Logger, PeerId } from '@mosaik/core'

/** A discovery source, which finds peers of this network without being given an address. */
export interface PeerSource {
  /**
   * Calls `found` with the addresses of each discovered peer, including peers discovered earlier. Returns a function
   * that removes the listener.
   */
  onLocalPeer(found: (addresses: readonly string[]) => void): () => void
  /** Looks up one peer's addresses and adds them to the address book. Never rejects. */
  seek?(peer: PeerId): Promise<void>
  /** Whether the source knows that it has no peer to report. A search of a network never does. */
  readonly isEmpty?: boolean
  /** Whether the source may still report peers that were running when it started. */
  readonly isInFirstSearch: boolean
  close(): Promise<void>
}

/** The listeners to notify when a way of finding peers, such as mDNS, has discovered a peer. */
export class PeerListeners {
  readonly #logger: Logger
  readonly #listeners = new Set<(addresses: readonly string[]) => void>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get isEmpty(): boolean {
    return this.#listeners.size === 0
  }

  /**
   * Adds a listener for discovered peers, and returns a function that removes it. `before` holds the addresses of the
   * peers that were discovered earlier. The listener is called at once for each of those peers.
   */
  add(found: (addresses: readonly string[]) => void, before: Iterable<readonly string[]> = []): () => void {
    const listener = (addresses: readonly string[]): void => found(addresses)
    this.#listeners.add(listener)
    for (const addresses of before) this.#call(listener, addresses)
    return () => void this.#listeners.delete(listener)
  }

  emit(addresses: readonly string[]): void {
    for (const listener of this.#listeners) this.#call(listener, addresses)
  }

  clear(): void {
    this.#listeners.clear()
  }

  #call(listener: (addresses: readonly string[]) => void, addresses: readonly string[]): void {
    try {
      listener(addresses)
    } catch (error) {
      this.#logger.error('a listener threw while it was notified of a discovered peer: %o', error)
    }
  }
}
