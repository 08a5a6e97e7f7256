import { compareBytes } from '../../id/unique-id.ts'
import type { NetworkSecrets, SecretMismatch } from '../../net/network-secret.ts'

/** Returns why a node with the secrets `own` does not connect to one with the secrets `other`, or undefined if it does. */
export function secretMismatch(own: NetworkSecrets, other: NetworkSecrets): SecretMismatch | undefined {
  if (own.isOpen && other.isOpen) return undefined
  if (own.values().length === 0) return 'missing-on-this-node'
  if (other.values().length === 0) return 'missing-on-peer'
  return own.values().some((a) => other.values().some((b) => compareBytes(a, b) === 0)) ? undefined : 'different'
}
