import { blake3 } from '@noble/hashes/blake3.js'
import { toBytes } from '@mosaik/core'
import type { GroupId, NetworkId, PeerId } from '@mosaik/core'
import { BOND_PROTOCOL } from '../wire/protocol.ts'

/** The values that are hashed into a proof of the group's key. The proof is valid only for these values. */
export interface ProofInput {
  readonly networkId: NetworkId
  readonly groupId: GroupId
  readonly prover: PeerId
  readonly verifier: PeerId
  readonly proverNonce: Uint8Array
  readonly verifierNonce: Uint8Array
}

const utf8 = new TextEncoder()

/**
 * Computes the proof with which `prover` shows `verifier` that it knows the group's secret.
 *
 * The proof is a BLAKE3 hash, keyed with the secret. It covers the protocol id, both peer ids, the network id, the
 * group id and both nonces. Strings are prefixed with their length; all other inputs have a fixed length.
 *
 * A proof cannot be replayed:
 * - Another peer cannot use it, and it cannot be sent back in the other direction. It covers both peer ids, which the
 *   connection authenticates.
 * - It cannot be used again later, because each nonce is used only once.
 */
export function proofOf(secret: Uint8Array, { networkId, groupId, prover, verifier, proverNonce, verifierNonce }: ProofInput): Uint8Array {
  const hash = blake3.create({ key: secret })
  for (const text of [BOND_PROTOCOL, prover, verifier]) {
    const bytes = utf8.encode(text)
    hash.update(Uint8Array.of(bytes.length)).update(bytes)
  }
  return hash.update(toBytes(networkId)).update(toBytes(groupId)).update(proverNonce).update(verifierNonce).digest()
}

/** Compares two proofs in constant time. */
export function isSameProof(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= (a[i] as number) ^ (b[i] as number)
  return difference === 0
}
