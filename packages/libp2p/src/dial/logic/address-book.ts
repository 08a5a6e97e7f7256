import type { PeerId } from '@mosaik/core'
import { spreadByDistance } from './dial-order.ts'

/** Peers remembered, as many as a catalog holds; the one touched longest ago is forgotten first. */
export const MAX_BOOK_PEERS = 16_384
/** Addresses per peer; the newest of each distance win. */
export const MAX_BOOK_ADDRESSES = 16
/** Departed peers whose addresses are kept, since a peer may restart at the same address; the earliest to depart is forgotten first. */
export const MAX_BOOK_DEPARTED = 128

/** Where peers may be found. Bounded. */
export interface DialAddressBook {
  /** The addresses of a peer, without `/p2p/<id>`, the most promising first. */
  get(peer: PeerId): readonly string[]
  /** Puts addresses first, in their order. */
  learn(peer: PeerId, addresses: readonly string[]): void
  /** Marks a peer as departed until the next `learn` or `returned`. */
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
