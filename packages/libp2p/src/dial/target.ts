import { isPeerId, MosaikError, readAddress } from '@mosaik/core'
import { dialAddresses, readTarget } from '@mosaik/core/internal'
import { multiaddr } from '@multiformats/multiaddr'

/**
 * Normalizes a dial target: a peer id, a multiaddr or `host:port`. Throws `ERR_INVALID_OPTION` with the expected
 * format.
 */
export function targetOf(text: string): string {
  const read = readTarget(text)
  if ('address' in read && (isPeerId(read.address) || dialAddresses(read.address).every(isDialable))) return read.address
  const wanted = 'wanted' in read ? read.wanted : 'an address (/ip4/…/udp/…/quic-v1, best with /p2p/<peer id>)'
  throw new MosaikError('ERR_INVALID_OPTION', `${JSON.stringify(text)} cannot be dialled; it must be a peer id or ${wanted}`)
}

/** Returns the valid multiaddrs among `texts`, normalized for the dialer. */
export function dialableOf(texts: readonly string[]): string[] {
  return texts.flatMap((text) => {
    const read = readAddress(text)
    return 'address' in read && isDialable(read.address) ? read.address : []
  })
}

function isDialable(address: string): boolean {
  try {
    return multiaddr(address).getComponents().length > 0
  } catch {
    return false
  }
}
