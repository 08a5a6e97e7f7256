import { deriveId } from '../id/unique-id.ts'
import type { NetworkId, PeerId, UniqueId } from '../id/types.ts'

/**
 * Returns a proof that two peers are in the same network. They exchange it instead of the network id, which stays
 * hidden. The proof is derived from the network id and both peer ids, the dialer's first. It is therefore valid only
 * for this pair and direction.
 */
export function networkProof(networkId: NetworkId, dialer: PeerId, acceptor: PeerId): UniqueId {
  return deriveId(networkId, dialer + acceptor)
}
