import type { PeerId } from '@mosaik/core'
import { catalogChanges } from './logic/catalog/snapshot.ts'
import type { Catalog, Discovery, PeerEntry } from './types.ts'

/** What a protocol is told of the peers of its node. */
export interface PeerFollower {
  /** A peer's entry is new, changed (perhaps only renewed) or gone. */
  onEntry(peerId: PeerId, entry: PeerEntry | undefined, before: PeerEntry | undefined): void
  /** The same of this node's own. */
  onOwnEntry(entry: PeerEntry, before: PeerEntry): void
  /** Everything of a catalog has been told. Round-trip times may have changed, too. */
  onCatalog?(): void
  /** There is a connection to this peer that was not there before. */
  onConnected(peerId: PeerId): void
}

/** Follows the catalog and the connections of a node, for all parts of a protocol at once. */
export interface PeerRoster {
  /** Every other node in the catalog, as far as the follower has been told. */
  readonly entries: Iterable<PeerEntry>
  /** Rejects when `signal` aborts or discovery closes. */
  follow(signal: AbortSignal): Promise<void>
  /** Tells the follower at once what has changed since it was last told. */
  refresh(): void
}

export function createPeerRoster(discovery: Discovery, follower: PeerFollower): PeerRoster {
  return new CatalogRoster(discovery, follower)
}

class CatalogRoster implements PeerRoster {
  readonly #discovery: Discovery
  readonly #follower: PeerFollower
  /** As it was told last. */
  #catalog: Catalog
  #connected: ReadonlySet<PeerId>

  constructor(discovery: Discovery, follower: PeerFollower) {
    this.#discovery = discovery
    this.#follower = follower
    this.#catalog = discovery.catalog.value
    this.#connected = discovery.endpoint.connections.value
  }

  get entries(): Iterable<PeerEntry> {
    return this.#catalog
  }

  async follow(signal: AbortSignal): Promise<void> {
    await Promise.all([this.#followCatalog(signal), this.#followConnections(signal)])
  }

  refresh(): void {
    const before = this.#catalog
    const catalog = this.#discovery.catalog.value
    this.#catalog = catalog
    for (const change of catalogChanges(before, catalog)) this.#follower.onEntry(change.peerId, change.entry, change.before)
    if (catalog.me !== before.me) this.#follower.onOwnEntry(catalog.me, before.me)
    this.#follower.onCatalog?.()
  }

  async #followCatalog(signal: AbortSignal): Promise<void> {
    for (;;) {
      this.refresh()
      await this.#discovery.catalog.changed({ signal })
    }
  }

  async #followConnections(signal: AbortSignal): Promise<void> {
    const { connections } = this.#discovery.endpoint
    for (;;) {
      const before = this.#connected
      this.#connected = connections.value
      for (const peerId of this.#connected) if (!before.has(peerId)) this.#follower.onConnected(peerId)
      await connections.changed({ signal })
    }
  }
}
