import { isAddress, MosaikError, splitAddress } from '@mosaik/core'
import type { CanonicalValue, PeerId } from '@mosaik/core'

/**
 * Maximum number of addresses that two relayed peers offer each other for a direct connection. Further ones are
 * dropped, both when sending and when receiving.
 */
export const MAX_OFFERED = 16

/** The addresses that each end of a relayed connection sends to the other, so that they can connect directly. */
export interface UpgradeOffer {
  /** Addresses at which the sender can be dialled without a relay. */
  readonly addresses: readonly string[]
  /** The public address from which the sender's dials come. */
  readonly from?: string | undefined
  /**
   * Address of the port that the sender has opened for the receiver by hole punching. The wire format calls this field
   * `door`.
   */
  readonly door?: string | undefined
}

/** Returns the frame with which this node offers a peer a direct connection. */
export function offerFrame({ addresses, from, door }: UpgradeOffer): CanonicalValue {
  return { addresses, ...(from !== undefined && { from }), ...(door !== undefined && { door }) }
}

/**
 * Parses a peer's offer of a direct connection, which lists the peer's addresses. Drops relayed addresses, and
 * addresses that do not end in that peer's id. Throws `ERR_PROTOCOL` if the frame is not an offer.
 */
export function readOffer(frame: CanonicalValue, peer: PeerId): UpgradeOffer {
  const { addresses, from, door } = (frame ?? {}) as Readonly<Record<string, unknown>>
  if (!Array.isArray(addresses))
    throw new MosaikError('ERR_PROTOCOL', "a peer's offer of a direct connection must contain a list of addresses")
  const own = addresses.slice(0, MAX_OFFERED).filter((text) => isAddress(text))
  return {
    addresses: own.filter((text) => !text.includes('/p2p-circuit') && splitAddress(text).peerId === peer),
    from: isAddress(from) ? from : undefined,
    door: isAddress(door) ? door : undefined,
  }
}

/**
 * Parses the frame that the peer sends after its own direct dials have failed. Returns the address of the peer's
 * hole-punched port, or undefined if there is none.
 */
export function readPunchedPort(frame: CanonicalValue): string | undefined {
  const door = typeof frame === 'object' && frame !== null && 'door' in frame ? frame['door'] : undefined
  return isAddress(door) ? door : undefined
}
