import { compareBytes } from '../../id/unique-id.ts'
import type { NetworkSecrets, SecretMismatch } from '../../net/network-secret.ts'

/**
 * Compares this node's network secrets (`own`) with a peer's (`other`). Returns why the two cannot connect, or
 * undefined if they can.
 */
export function secretMismatch(own: NetworkSecrets, other: NetworkSecrets): SecretMismatch | undefined {
  if (own.isOpen && other.isOpen) return undefined
  if (own.values().length === 0) return 'missing-on-this-node'
  if (other.values().length === 0) return 'missing-on-peer'
  return own.values().some((a) => other.values().some((b) => compareBytes(a, b) === 0)) ? undefined : 'different'
}
