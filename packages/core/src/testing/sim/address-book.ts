import type { PeerId } from '../../id/types.ts'
import { isAddress, splitAddress } from '../../net/address.ts'

const MAX_PEERS = 16_384
const MAX_ADDRESSES = 16

/** Where peers may be found. The peers and addresses learnt last are kept. */
export class AddressBook {
  /** As they were learnt: everybody learns of everybody, and looks few of them up. */
  readonly #peers = new Map<PeerId, readonly string[]>()

  /** The newest first. */
  learn(peer: PeerId, addresses: readonly string[]): void {
    const known = this.#peers.get(peer)
    this.#peers.delete(peer)
    this.#peers.set(peer, known === undefined ? addresses.slice() : usable(peer, [...addresses, ...known]))
    if (this.#peers.size > MAX_PEERS) this.#peers.delete(this.#peers.keys().next().value as PeerId)
  }

  /** Addresses without a peer id. */
  of(peer: PeerId): readonly string[] {
    return usable(peer, this.#peers.get(peer) ?? [])
  }
}

function usable(peer: PeerId, addresses: readonly string[]): readonly string[] {
  const own = addresses.filter((address) => isAddress(address) && (splitAddress(address).peerId ?? peer) === peer)
  return [...new Set(own.map((address) => splitAddress(address).address))].slice(0, MAX_ADDRESSES)
}
