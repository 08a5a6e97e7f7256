import { MosaikError } from '@mosaik/core'
import { dialAddresses, isSecretMismatch, isSelfDial } from '@mosaik/core/internal'

/** What a dial has found at an address. `nobody` also stands for a dial that has not ended yet. */
export type DialOutcome = 'peer' | 'self' | 'other-secret' | 'other-network' | 'nobody'

export function outcomeOfFailure(error: unknown): DialOutcome {
  if (isSelfDial(error)) return 'self'
  if (isSecretMismatch(error)) return 'other-secret'
  return MosaikError.is(error, 'ERR_DIFFERENT_NETWORK') ? 'other-network' : 'nobody'
}

export function isRefusal(outcome: DialOutcome): boolean {
  return outcome === 'other-secret' || outcome === 'other-network'
}

/**
 * Returns what a DNS name leads to, given the outcome at each of its addresses. It leads to `nobody` if any address is silent,
 * except `::1`, which `localhost` also lists although the node may listen only on IPv4.
 */
export function outcomeOfName(outcomes: ReadonlyMap<string, DialOutcome>): DialOutcome {
  const all = [...outcomes.values()]
  const refusal = all.find(isRefusal)
  if (refusal !== undefined) return refusal
  if (outcomes.entries().some(([address, outcome]) => outcome === 'nobody' && !isOnIpv6Loopback(address))) return 'nobody'
  return all.find((outcome) => outcome === 'peer') ?? all.find((outcome) => outcome === 'self') ?? 'nobody'
}

function isOnIpv6Loopback(address: string): boolean {
  return dialAddresses(address)[0].startsWith('/ip6/::1/')
}
