import { uniqueId } from '@mosaik/core'
import type { Inspectable } from '@mosaik/inspect'
import type { AwaitedPeer } from './types.ts'

// The page is compiled with the monitor, and so the monitor cannot take these types from `@mosaik/node`.
type Catalog = Inspectable['discovery']['catalog']['value']
type PeerEntry = Catalog['me']

/** Returns the running peers that a node's entry asks to dial it, because it needs them and cannot dial them. */
export function awaitedBy({ askedToDial, consumed = new Set(), groups }: PeerEntry, catalog: Catalog): readonly AwaitedPeer[] {
  if (askedToDial === undefined) return []
  return [...catalog]
    .filter(({ peerId, unreachableSince }) => unreachableSince === undefined && askedToDial.has(uniqueId(peerId)))
    .map((peer) => ({
      peerId: peer.peerId,
      need: !consumed.isDisjointFrom(peer.streams) ? 'producer' : groups.isDisjointFrom(peer.groups) ? 'handler' : 'voter',
    }))
}
