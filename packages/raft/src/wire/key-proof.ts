import { blake3 } from '@noble/hashes/blake3.js'
import { canonical, decodeCanonical, type GroupId, type NetworkId, type PeerId } from '@mosaik/core'
import { bytes, malformed, uniqueIdShape } from './shape.ts'

/** The protocol with which a node proves that it has the full keys of groups. The caller sends their ids, and receives a signature or null for each. */
export const KEY_PROOF_PROTOCOL = '/mosaik/key-proof/1.0'
/** Maximum number of groups in one request. */
export const MAX_PROVED_GROUPS = 4_096
/** An id and a signature each take 66 bytes. */
export const MAX_KEY_PROOF_BYTES: number = 67 * MAX_PROVED_GROUPS

/**
 * Returns what a peer signs with a group's key. The signature needs no nonce: it names the peer, and the connection
 * authenticates that peer, so it is useless to any other node.
 */
export function holderStatement(networkId: NetworkId, group: GroupId, holder: PeerId): Uint8Array {
  return blake3(canonical([KEY_PROOF_PROTOCOL, networkId, group, holder]))
}

export function decodeGroupIds(message: Uint8Array): GroupId[] {
  return listIn(message).map((each) => uniqueIdShape(each, 'group'))
}

export function decodeSignatures(message: Uint8Array): (Uint8Array | undefined)[] {
  return listIn(message).map((each) => (each === null ? undefined : bytes(each, 'signature')))
}

function listIn(message: Uint8Array): readonly unknown[] {
  const list = decodeCanonical(message)
  if (!Array.isArray(list) || list.length > MAX_PROVED_GROUPS) throw malformed('list')
  return list
}
