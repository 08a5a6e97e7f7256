import type { PeerId } from '@mosaik/core'
import { catalogChanges } from './logic/catalog/snapshot.ts'
import type { Catalog, Discovery, PeerEntry } from './types.ts'

/** The callbacks through which a `PeerRoster` notifies a protocol of changes among its node's peers. */
export interface PeerFollower {
  /** Called when a peer's entry is added, changed, renewed or removed. */
  onEntry(peerId: PeerId, entry: PeerEntry | undefined, before: PeerEntry | undefined): void
  /** Called when this node's own entry is changed or renewed. */
  onOwnEntry(entry: PeerEntry, before: PeerEntry): void
  /** Called after all changes of one catalog snapshot have been reported. Round-trip times may have changed too. */
  onCatalog?(): void
  /** Called when a new connection to a peer is established. */
  onConnected(peerId: PeerId): void
}

/**
 * Watches a node's catalog of peers and its connections, and reports changes to a listener (a `PeerFollower`). Each
 * protocol uses a single roster for all of its components.
 */
export interface PeerRoster {
  /** The catalog entries of all other nodes, as last reported to the roster's listener (its `PeerFollower`). */
  readonly entries: Iterable<PeerEntry>
  /**
   * Reports changes among the node's peers to the `PeerFollower` callbacks as they happen. Rejects when `signal` aborts
   * or discovery closes.
   */
  follow(signal: AbortSignal): Promise<void>
  /** Reports any pending catalog changes at once, through the `PeerFollower` callbacks. */
  refresh(): void
}

export function createPeerRoster(discovery: Discovery, follower: PeerFollower): PeerRoster {
  return new CatalogRoster(discovery, follower)
}

class CatalogRoster implements PeerRoster {
  readonly #discovery: Discovery
  readonly #follower: PeerFollower
  /** The catalog as it was last reported to `#follower`, the listener for peer changes. */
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
