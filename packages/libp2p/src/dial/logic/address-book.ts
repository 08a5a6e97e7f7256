import type { PeerId } from '@mosaik/core'
import { spreadByDistance } from './dial-order.ts'

/**
 * Maximum number of peers in the address book, which equals the limit of the catalog. Beyond it, the least recently
 * updated peer is evicted.
 */
export const MAX_BOOK_PEERS = 16_384
/**
 * Maximum number of addresses per peer. Beyond it, the newest addresses of each kind (local, private, public, relay)
 * are kept.
 */
export const MAX_BOOK_ADDRESSES = 16
/**
 * Maximum number of departed peers whose addresses are kept. They are kept because a peer may restart at the same
 * address. Beyond the limit, the peer that left first is evicted.
 */
export const MAX_BOOK_DEPARTED = 128

/** A bounded map from peer ids to the addresses at which they may be dialled. */
export interface DialAddressBook {
  /** Returns the addresses of a peer, without `/p2p/<id>`, the most promising first. */
  get(peer: PeerId): readonly string[]
  /** Adds addresses, in the given order, ahead of those already known. */
  learn(peer: PeerId, addresses: readonly string[]): void
  /**
   * Records that a peer has left the network. A later call of `learn` or `returned` marks the peer as present again.
   */
  departed(peer: PeerId): void
  returned(peer: PeerId): void
}

export function createAddressBook(): DialAddressBook {
  const peers = new Map<PeerId, readonly string[]>()
  const departed = new Set<PeerId>()
  return {
    get: (peer) => peers.get(peer) ?? [],
    learn: (peer, addresses) => {
      if (addresses.length === 0) return
      const merged = spreadByDistance([...addresses, ...(peers.get(peer) ?? [])], MAX_BOOK_ADDRESSES)
      departed.delete(peer)
      peers.delete(peer)
      peers.set(peer, merged)
      if (peers.size > MAX_BOOK_PEERS) peers.delete(peers.keys().next().value as PeerId)
    },
    departed: (peer) => {
      if (!peers.has(peer) || departed.add(peer).size <= MAX_BOOK_DEPARTED) return
      const earliest = departed.values().next().value as PeerId
      departed.delete(earliest)
      peers.delete(earliest)
    },
    returned: (peer) => void departed.delete(peer),
  }
}
