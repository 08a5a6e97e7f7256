import type { UniqueId } from '../id/types.ts'
import type { WaitOptions } from '../async/watch.ts'

/**
 * The DHT in which nodes look for each other: a private one, joined through `bootstrap` addresses, or the public one.
 */
export type RendezvousTable =
  | { readonly kind: 'private'; readonly bootstrap: readonly string[]; readonly serve: boolean }
  | { readonly kind: 'public' }

/**
 * Lets a node that knows no peers find its first ones. The results are only hints; a peer's identity is verified when
 * connecting.
 */
export interface Rendezvous {
  /**
   * Joins a DHT, at most one of each kind. Resolves immediately; the DHT connects in the background and keeps retrying.
   * Rejects with `ERR_INVALID_OPTION` if a bootstrap address is malformed.
   */
  join(table: RendezvousTable): Promise<RendezvousSession>
  /**
   * Calls `found` with a peer's dialable addresses whenever a peer of this network is discovered. Peers may be
   * discovered on this host, on the local network or in the Mainline DHT. Returns a function that removes the
   * listener.
   */
  onLocalPeer(found: (addresses: readonly string[]) => void): () => void
  /** @internal Whether the first search for the peers that `onLocalPeer` reports is still running. */
  readonly isInFirstSearch?: boolean
}

/** Time in which the peers on a node's machine or its local network respond to a search, ms. Such a search has no other end. */
export const LOCAL_SEARCH_MS = 1_000

/** This node's membership in one DHT, as returned by `Rendezvous.join`. */
export interface RendezvousSession {
  /** Publishes this node as a provider of `key`. The record expires, so call this again periodically. */
  provide(key: UniqueId, options?: WaitOptions): Promise<void>
  /** Yields the dialable addresses of each other provider of `key`, as the providers are found. */
  find(key: UniqueId, options?: WaitOptions): AsyncIterable<readonly string[]>
  close(): Promise<void>
}
