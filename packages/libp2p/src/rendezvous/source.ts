import type { Logger, PeerId } from '@mosaik/core'

/** Finds peers of this network without an address. */
export interface PeerSource {
  /** Calls `found` with the addresses of each peer that is shown, also of those shown before. Returns what stops it. */
  onLocalPeer(found: (addresses: readonly string[]) => void): () => void
  /** Learns where one peer is, if this source can be asked for it. Never rejects. */
  seek?(peer: PeerId): Promise<void>
  close(): Promise<void>
}

/** Those who are told which peers a source finds. */
export class PeerListeners {
  readonly #logger: Logger
  readonly #listeners = new Set<(addresses: readonly string[]) => void>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get isEmpty(): boolean {
    return this.#listeners.size === 0
  }

  /** @param before what the listener is told at once. Returns what removes it. */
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
      this.#logger.error('a listener for found peers threw: %o', error)
    }
  }
}
