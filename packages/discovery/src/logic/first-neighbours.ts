import type { PeerId } from '@mosaik/core'
import type { Store } from './catalog/store.ts'
import { wantedNeighbours } from './ring-neighbours.ts'

/** Number of entries up to which a bootstrap node's work for a newcomer is too small to be worth sharing. */
export const SMALL_CATALOG = 32
/**
 * Nodes that start within `ms` of each other belong to one cold start. Up to `peers` of them meet sooner through the bootstrap node
 * alone, which saves each two handshakes and the duplicates of gossip. Its gossip mesh takes no more than that.
 */
const COLD_START = { ms: 30_000, peers: 256 }

/** Returns the peers that take the bootstrap node's place for a newcomer: its successor and a far peer, or none. */
export function firstNeighbours(store: Store, key: string, startedAt: number, avoid: (peer: PeerId) => boolean): PeerId[] {
  if (store.livePeers <= SMALL_CATALOG) return []
  const latestStart = store.livePeers > COLD_START.peers ? Infinity : startedAt - COLD_START.ms
  const isUnfit = (peer: PeerId): boolean => !store.isReachable(peer) || (store.entryOf(peer)?.startedAt ?? 0) > latestStart || avoid(peer)
  return wantedNeighbours(key, store.ringPeers(), isUnfit, new Set()).slice(0, 2)
}
