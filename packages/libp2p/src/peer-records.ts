import type { Clock, Logger } from '@mosaik/core'
import type { Peer, PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Libp2p } from 'libp2p'
import { Expiry } from './timers.ts'
import { logFailure } from './guard.ts'
import type { Datastore } from './rendezvous/kad/record-store.ts'
import { RECORD_VALIDITY } from './rendezvous/kad/config.ts'

/**
 * Time for which a peer's record stays in libp2p's peer store after its last connection has closed, ms. The delay is
 * needed because libp2p reads the record when it reports the disconnect.
 */
const GRACE_MS = 1000

/** Returns true for a peer in the routing table of a DHT. */
export type IsRouted = (peer: PeerId) => Promise<boolean>

/**
 * Deletes the records of disconnected peers from libp2p's peer store. Otherwise the store would keep a record for every
 * peer that it has ever seen.
 */
export class PeerRecords {
  readonly #libp2p: Libp2p
  readonly #tables = new Set<IsRouted>()
  // The keys are strings, because libp2p's peer id objects may be views that keep large buffers alive.
  readonly #recent: Expiry<string>
  readonly #retained: Expiry<string>
  #recordsProtocols = false

  constructor(libp2p: Libp2p, clock: Clock, logger: Logger) {
    this.#libp2p = libp2p
    const drop = (id: string): void => void this.#drop(id).catch(logFailure(logger, 'deleting a peer record'))
    this.#retained = new Expiry(clock, RECORD_VALIDITY, drop)
    this.#recent = new Expiry(clock, GRACE_MS, (id) => (this.#tables.size > 0 ? this.#retained.start(id) : drop(id)))
    const touch = (peer: PeerId): void => {
      this.#retained.cancel(peer.toString())
      if (libp2p.getConnections(peer).length === 0) this.#recent.start(peer.toString())
    }
    libp2p.addEventListener('peer:disconnect', ({ detail }) => touch(detail))
    libp2p.addEventListener('peer:update', ({ detail }) => touch(detail.peer.id))

    // An encoded record is a view of a pooled buffer. It is copied so that it does not keep the whole buffer alive.
    const { datastore } = (libp2p as unknown as { readonly components: { readonly datastore: Datastore } }).components
    const put = datastore.put.bind(datastore)
    datastore.put = (key, value, options) => put(key, new Uint8Array(value), options)

    // Avoid needless writes to libp2p's peer store. For every new handler and stream, libp2p rewrites a peer's record
    // only to add the protocol's name. Nothing reads those names until `recordProtocols` is called, so skip such writes
    // until then.
    //
    // A skipped write returns an empty object instead of the record. That is safe, because libp2p ignores the result.
    const { peerStore } = libp2p
    const merge = peerStore.merge.bind(peerStore)
    peerStore.merge = (peer, data, options) =>
      !this.#recordsProtocols && Object.keys(data).join() === 'protocols' ? Promise.resolve({} as Peer) : merge(peer, data, options)
  }

  /**
   * Starts recording protocol names in libp2p's peer store, beginning with the protocols that this node serves. Until
   * this call they are not recorded, because only libp2p's identify service and the DHT read them.
   */
  async recordProtocols(): Promise<void> {
    this.#recordsProtocols = true
    await this.#libp2p.peerStore.merge(this.#libp2p.peerId, { protocols: this.#libp2p.getProtocols() })
  }

  /**
   * Keeps disconnected peers in libp2p's peer store, because a DHT reads their addresses from there. Returns a function
   * that ends this.
   *
   * A disconnected peer is kept for at least the lifetime of a DHT provider record. After that, it is kept for as long
   * as it is in the DHT's routing table, which `isRouted` checks.
   */
  retain(isRouted: IsRouted): () => void {
    this.#tables.add(isRouted)
    return () => void this.#tables.delete(isRouted)
  }

  close(): void {
    this.#recent.close()
    this.#retained.close()
  }

  async #drop(id: string): Promise<void> {
    const peer = peerIdFromString(id)
    const routed = await Promise.all([...this.#tables].map((isRouted) => isRouted(peer)))
    if (this.#libp2p.getConnections(peer).length > 0) return
    if (routed.includes(true)) this.#retained.start(id)
    else await this.#libp2p.peerStore.delete(peer)
  }
}
