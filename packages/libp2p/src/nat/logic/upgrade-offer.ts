import { isAddress, MosaikError, splitAddress } from '@mosaik/core'
import type { CanonicalValue, PeerId } from '@mosaik/core'

/** Addresses that are told and heeded; the rest is dropped. */
export const MAX_OFFERED = 16

/** What one side of an upgrade tells the other. */
export interface UpgradeOffer {
  /** Where it can be dialled without a relay. */
  readonly addresses: readonly string[]
  /** Where its dials come from. */
  readonly from?: string | undefined
  /** A port that it has opened for the other side alone. */
  readonly door?: string | undefined
}

/** The frame of an offer. Version 1.0 knows addresses only. */
export function offerFrame({ addresses, from, door }: UpgradeOffer, isOld: boolean): CanonicalValue {
  return isOld ? addresses : { addresses, ...(from !== undefined && { from }), ...(door !== undefined && { door }) }
}

/** What the peer says of itself: addresses of that peer and no other, without relays. Throws for what is no offer. */
export function readOffer(frame: CanonicalValue, peer: PeerId): UpgradeOffer {
  const { addresses, from, door } = (Array.isArray(frame) ? { addresses: frame } : (frame ?? {})) as Readonly<Record<string, unknown>>
  if (!Array.isArray(addresses)) throw new MosaikError('ERR_PROTOCOL', 'an upgrade begins with a list of addresses')
  const own = addresses.slice(0, MAX_OFFERED).filter((text) => isAddress(text))
  return {
    addresses: own.filter((text) => !text.includes('/p2p-circuit') && splitAddress(text).peerId === peer),
    from: isAddress(from) ? from : undefined,
    door: isAddress(door) ? door : undefined,
  }
}

/** The door in the frame behind the first dials, where there is one; version 1.0 says `false`. */
export function readPunchedPort(frame: CanonicalValue): string | undefined {
  const door = typeof frame === 'object' && frame !== null && 'door' in frame ? frame['door'] : undefined
  return isAddress(door) ? door : undefined
}
