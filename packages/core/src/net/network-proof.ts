import { deriveId } from '../id/unique-id.ts'
import type { NetworkId, PeerId, UniqueId } from '../id/types.ts'

/**
 * Returns the value that two peers exchange to prove that they are in the same network without revealing its id. It is
 * derived from the network id and both peer ids, the dialer's first, so it is valid only for this pair and direction.
 */
export function networkProof(networkId: NetworkId, dialer: PeerId, acceptor: PeerId): UniqueId {
  return deriveId(networkId, dialer + acceptor)
}
