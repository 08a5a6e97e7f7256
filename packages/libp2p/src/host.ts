import type { GossipSubComponents } from '@libp2p/gossipsub'
import type { IdentifyComponents } from '@libp2p/identify'
import type { Connection, Listener, PeerDiscovery, PeerId as Libp2pPeerId, PrivateKey, Transport } from '@libp2p/interface'
import type { KadDHTComponents } from '@libp2p/kad-dht'
import type { PingComponents } from '@libp2p/ping'
import type { UPnPNATComponents } from '@libp2p/upnp-nat'
import type {
  Clock,
  Gossip,
  Labels,
  Logger,
  Metrics,
  NetworkId,
  PeerId,
  Prng,
  Rendezvous,
  WaitOptions,
  Watch,
  WatchSource,
} from '@mosaik/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2p, Libp2pOptions } from 'libp2p'
import type { ResolvedOptions } from './options.ts'

// The interface between the endpoint (libp2p node, dialer, control streams) and the services that run on it (gossip,
// rendezvous, relay, NAT traversal). `services.ts` implements `nodeParts` and `startServices`, and `endpoint.ts` calls
// them.

/**
 * The components that libp2p passes to a service. The type is loose because each service declares the ones it needs.
 */
// eslint-disable-next-line typescript/no-explicit-any -- libp2p's own type of a service's argument differs per service
export type Components = any

/**
 * Additions that the services make to the libp2p node before it starts. The node already has Noise, TLS, yamux, TCP,
 * memory and QUIC.
 */
export interface NodeParts {
  readonly services?: Readonly<Record<string, (components: Components) => unknown>>
  readonly transports?: readonly ((components: Components) => Transport)[]
  readonly peerDiscovery?: readonly ((components: Components) => PeerDiscovery)[]
  /** Further listen addresses, such as relay reservations. */
  readonly listen?: readonly string[]
  /** Overrides of individual libp2p settings. They take precedence over all other settings. */
  readonly settings?: Partial<Libp2pOptions>
}

/** The view that services have of a running endpoint. */
export interface ServiceHost {
  readonly id: PeerId
  readonly networkId: NetworkId
  readonly privateKey: PrivateKey
  readonly libp2p: Libp2p
  readonly options: ResolvedOptions
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: Metrics
  /** Labels for every metric of this endpoint: `network` (short id). */
  readonly labels: Labels
  /** Signal that aborts when the endpoint begins to close, before its connections end. */
  readonly signal: AbortSignal

  /** Peers with a verified connection (hello and ack exchanged). */
  readonly connections: Watch<ReadonlySet<PeerId>>
  /**
   * Returns the verified libp2p connection to a peer, of which there is at most one. A relayed connection has a
   * `/p2p-circuit` address.
   */
  connection(peer: PeerId): Connection | undefined
  /**
   * Calls `listener` synchronously whenever a connection becomes the verified connection to a peer. The listener must
   * not throw. Returns a function that removes it.
   */
  onVerified(listener: (peer: PeerId, connection: Connection) => void): () => void
  /**
   * Calls `listener` synchronously when the last verified connection to a peer has ended. The listener must not throw.
   */
  onLost(listener: (peer: PeerId) => void): () => void
  /**
   * Calls `listener` synchronously when a verified connection ends abruptly, that is, without a goodbye frame from
   * either side. The listener must not throw. Returns a function that removes it.
   */
  onBroken(listener: (peer: PeerId, connection: Connection) => void): () => void

  /** Dialable addresses of the endpoint, each ending in `/p2p/<id>`. */
  readonly addresses: Omit<WatchSource<readonly string[]>, 'set' | 'close'>
  /**
   * Advertises addresses in addition to those of the listeners, such as relay addresses. They replace the addresses
   * that `source` announced before.
   */
  announce(source: string, addresses: readonly string[]): void
  /** See `Endpoint.learn`. */
  learn(peer: PeerId, addresses: readonly string[]): void
  /** See `Endpoint.departed`. */
  departed(peer: PeerId): void
  /**
   * Keeps disconnected peers in libp2p's peer store, because a DHT reads their addresses from there. `isRouted` checks
   * whether a peer is still in the DHT's routing table. Returns a function that cancels the request. See
   * `PeerRecords.retain`.
   */
  retainRecords(isRouted: (peer: Libp2pPeerId) => Promise<boolean>): () => void
  /** Starts recording protocol names in libp2p's peer store. See `PeerRecords.recordProtocols`. */
  recordProtocols(): Promise<void>
  /** Returns a peer's addresses from the address book. */
  known(peer: PeerId): readonly string[]

  /** See `Endpoint.connect`. */
  connect(to: string, options?: WaitOptions): Promise<PeerId>
  /**
   * Replaces the connection to an already connected peer by dialling `addresses`. New streams use the new connection.
   * Streams on the old connection continue until they end. With `isEphemeral`, the dialled address is not added to the
   * address book.
   */
  upgrade(peer: PeerId, addresses: readonly string[], options?: WaitOptions & { readonly isEphemeral?: boolean }): Promise<void>
  /**
   * Keeps connections open to the peers for which `tolerated` returns true, even if Mosaik's handshake with them does
   * not succeed. This is meant for relays and DHT servers outside this network. Streams of Mosaik's protocols are still
   * refused on these connections. Returns a function that ends the exemption.
   */
  tolerate(tolerated: (peer: PeerId) => boolean): () => void
}

/** The running services of an endpoint. */
export interface Services {
  readonly gossip: Gossip
  readonly rendezvous: Rendezvous
  /** Looks up a peer's addresses in the sources that support it, and adds them to the address book. Never rejects. */
  seek(peer: PeerId): Promise<void>
  /** See `Endpoint.isSearching`. */
  isSearching(): boolean
  /** Stops all services, and settles within 500 ms. It is called while the connections are still open. */
  close(): Promise<void>
}

/** The internal components from which a libp2p node builds its services. */
export type NodeComponents = GossipSubComponents &
  IdentifyComponents &
  Omit<KadDHTComponents, 'ping'> &
  PingComponents &
  UPnPNATComponents & {
    readonly transportManager: {
      getTransports(): Transport[]
      getListeners(): Listener[]
      /** Dials an address directly, bypassing libp2p's dial queue, even if the peer is already connected. */
      dial(address: Multiaddr, options: { signal: AbortSignal }): Promise<Connection>
    }
  }

/** Returns a view of `component` in which the given methods are replaced. */
export function withOverrides<T extends object>(component: T, methods: Partial<T>): T {
  return Object.assign(Object.create(component) as T, methods)
}

/**
 * Returns the `components` property of a libp2p node. The cast is needed because the `Libp2p` type does not declare
 * that property. Mosaik needs the components to create services after the node has started.
 */
export function componentsOf(libp2p: Libp2p): NodeComponents {
  return (libp2p as unknown as { readonly components: NodeComponents }).components
}
