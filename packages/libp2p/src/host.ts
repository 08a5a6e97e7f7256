import type { GossipSubComponents } from '@libp2p/gossipsub'
import type { IdentifyComponents } from '@libp2p/identify'
import type { Connection, Listener, PeerDiscovery, PeerId as Libp2pPeerId, PrivateKey, Transport } from '@libp2p/interface'
import type { KadDHTComponents } from '@libp2p/kad-dht'
import type { PingComponents } from '@libp2p/ping'
import type { UPnPNATComponents } from '@libp2p/upnp-nat'
import type { Clock, Gossip, Labels, Logger, Metrics, NetworkId, PeerId, Prng, Rendezvous, WaitOptions, Watch } from '@mosaik/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2p, Libp2pOptions } from 'libp2p'
import type { ResolvedOptions } from './options.ts'

// The seam between the endpoint (node, dialer, control streams) and what rides on it (gossip, rendezvous, relay, mDNS,
// UPnP, direct upgrades). `extras.ts` implements `nodeParts` and `startServices`; `endpoint.ts` calls them.

/** libp2p's components. Services get them as argument; typed loosely because each service declares what it needs. */
// eslint-disable-next-line typescript/no-explicit-any -- libp2p's own type of a service's argument differs per service
export type Components = any

/** What extras add to the libp2p node before it starts. Noise, TLS, yamux, TCP, memory and QUIC are there already. */
export interface NodeParts {
  readonly services?: Readonly<Record<string, (components: Components) => unknown>>
  readonly transports?: readonly ((components: Components) => Transport)[]
  readonly peerDiscovery?: readonly ((components: Components) => PeerDiscovery)[]
  /** Further listen addresses, such as relay reservations. */
  readonly listen?: readonly string[]
  /** Overrides of single libp2p settings, merged last. */
  readonly settings?: Partial<Libp2pOptions>
}

/** A running node as the extras see it. */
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
  /** Aborts when the endpoint closes, before the connections go. */
  readonly signal: AbortSignal

  /** Peers with a verified connection (hello and ack exchanged). */
  readonly connections: Watch<ReadonlySet<PeerId>>
  /** The verified libp2p connection to a peer. There is one at most; a relayed one has a `/p2p-circuit` address. */
  connection(peer: PeerId): Connection | undefined
  /** Called synchronously for each connection that becomes a peer's verified one. Must not throw. Returns what removes it. */
  onVerified(listener: (peer: PeerId, connection: Connection) => void): () => void
  /** Called synchronously when a peer's last verified connection is gone. Must not throw. */
  onLost(listener: (peer: PeerId) => void): () => void
  /** Called synchronously when a verified connection ends and neither side has said goodbye. Must not throw. Returns what removes it. */
  onBroken(listener: (peer: PeerId, connection: Connection) => void): () => void

  /** The addresses of the endpoint: dialable, each ending in `/p2p/<id>`. */
  readonly addresses: Watch<readonly string[]>
  /** Adds addresses where this node can be reached besides its listeners (relay, UPnP); replaces what `source` announced before. */
  announce(source: string, addresses: readonly string[]): void
  /** As `Endpoint.learn`. */
  learn(peer: PeerId, addresses: readonly string[]): void
  /** As `Endpoint.departed`. */
  departed(peer: PeerId): void
  /** As `PeerRecords.retain`. */
  retainRecords(isRouted: (peer: Libp2pPeerId) => Promise<boolean>): () => void
  /** As `PeerRecords.recordProtocols`. */
  recordProtocols(): Promise<void>
  /** What the address book holds for a peer. */
  known(peer: PeerId): readonly string[]

  /** As `Endpoint.connect`. */
  connect(to: string, options?: WaitOptions): Promise<PeerId>
  /**
   * Dials one address of a connected peer and makes that connection the peer's verified one when it is up. Streams on
   * the older connection live on until they end; new ones use the new connection. What `isEphemeral` is not put into the address book.
   */
  upgrade(peer: PeerId, addresses: readonly string[], options?: WaitOptions & { readonly isEphemeral?: boolean }): Promise<void>
  /**
   * Connections to peers for which `tolerated` answers true may live without a hello: relays and DHT servers that are
   * not of this network. Streams of Mosaik protocols are still refused there. Returns what removes it.
   */
  tolerate(tolerated: (peer: PeerId) => boolean): () => void
}

/** What rides on the node. */
export interface Services {
  readonly gossip: Gossip
  readonly rendezvous: Rendezvous
  /** Learns where a peer without a known address is, if anybody can be asked. Never rejects. */
  seek(peer: PeerId): Promise<void>
  /** Stops everything of its own; settles within 500 ms. The connections still live then. */
  close(): Promise<void>
}

/** The inner parts of a libp2p node that its services are built from. */
export type NodeComponents = GossipSubComponents &
  IdentifyComponents &
  Omit<KadDHTComponents, 'ping'> &
  PingComponents &
  UPnPNATComponents & {
    readonly transportManager: {
      getTransports(): Transport[]
      getListeners(): Listener[]
      /** Dials past libp2p's queue, and whether or not there is a connection. */
      dial(address: Multiaddr, options: { signal: AbortSignal }): Promise<Connection>
    }
  }

/** A component that differs from the node's in these methods. */
export function withOverrides<T extends object>(component: T, methods: Partial<T>): T {
  return Object.assign(Object.create(component) as T, methods)
}

/** libp2p's object carries them without declaring it. Services that come and go while the node runs are built from them. */
export function componentsOf(libp2p: Libp2p): NodeComponents {
  return (libp2p as unknown as { readonly components: NodeComponents }).components
}
