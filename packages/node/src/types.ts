import type { Collections } from '@mosaik/collections'
import type { Duration, Logger, Metrics, NetworkId, NetworkSecret, PeerId, SecretKey, TicketValidator, WaitOptions } from '@mosaik/core'
import type { Discovery, DiscoveryOptions } from '@mosaik/discovery'
import type { EndpointOptions, ZeroConfig } from '@mosaik/libp2p'
import type { Groups, GroupsOptions } from '@mosaik/raft'
import type { Streams, StreamsOptions } from '@mosaik/streams'

/** Environment variables by name, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>

/** How a node stops at SIGTERM or SIGINT. */
export interface CloseOnSignalOptions {
  /** Finishes the work that still needs the network, such as open HTTP requests. If it fails or takes too long, the exit code is 1. */
  drain?: () => unknown
  /** Time for `drain`, and then again for closing the network. At most 10 min; default 10 s. */
  timeout?: Duration
}

/** Options of `createNetwork`. Everything is optional; by default nothing leaves the machine but what you dial or listen on. */
export interface NetworkOptions {
  /**
   * Nodes to dial first, each `host:port` or a multiaddr; added to `discovery.bootstrap`. Every address of a DNS name is dialled. Without
   * `listen`, the node listens on the port of the first `host:port` if that is free, so that replicas behind one name need nothing else.
   */
  bootstrap?: string | readonly string[]
  /**
   * Closes the network: only nodes with a secret in common connect. Text or bytes, at least 16 random bytes; a list of two during a rotation;
   * `[secret, false]` also admits nodes without a secret. An empty or `undefined` value is an error. Default: none, so the name alone admits a node.
   */
  secret?: NetworkSecret
  /**
   * Directory for the node's identity and the logs of all its groups and collections that have no `storage` of their own. It is created if
   * it is missing, and one process uses it at a time. Default, or `false`: none, so everything is in memory.
   */
  dataDir?: string | false
  /**
   * Reads `MOSAIK_BOOTSTRAP`, `MOSAIK_LISTEN`, `MOSAIK_ANNOUNCE`, `MOSAIK_QUORUM`, `MOSAIK_DATA_DIR`, `MOSAIK_NETWORK_SECRET` and
   * `MOSAIK_PREVIOUS_NETWORK_SECRET` from `process.env`, or from the given object. Options in the code win; bootstrap addresses add up.
   */
  env?: boolean | Environment
  /**
   * At SIGTERM or SIGINT: stop being ready, run `drain`, close the network and exit. A program that has its own listener for the signal
   * exits by itself. A second signal ends the process at once. Default false.
   */
  closeOnSignal?: boolean | CloseOnSignalOptions
  /** Identity of the node. Default: the key in `dataDir`, or a fresh random key, so a new peer id at each start. */
  secretKey?: SecretKey
  /** Where to listen: multiaddrs, or `'4001'` or `'ip:port'` for QUIC and TLS. Default: QUIC and TLS on every interface (IPv4 and IPv6), on free ports. */
  listen?: readonly string[]
  /** Addresses that others reach this node at and that no peer can find out, as behind a load balancer. Never checked. */
  announce?: readonly string[]
  /** Circuit relays: use some, serve as one, or neither. Default: neither, and with `zeroConfig: 'internet'` any of the network that it comes across. */
  relay?: EndpointOptions['relay']
  /** Find peers of this network on the local network by multicast DNS. Default: as `zeroConfig` says. */
  mdns?: boolean
  /**
   * Find peers by the network's name alone. `'machine'`: processes of the same user on this machine; nothing leaves it. `'lan'`: also on the
   * local network, by mDNS. `'internet'` or `true`: also in public DHTs. Default `'off'` or `false`. `MOSAIK_ZERO_CONFIG` limits it.
   */
  zeroConfig?: ZeroConfig
  /** Nodes of the Mainline (BitTorrent) DHT that `zeroConfig: 'internet'` asks first, each `host:port`. Default: well-known public ones. */
  mainlineNodes?: EndpointOptions['mainlineNodes']
  discovery?: DiscoveryOptions
  streams?: StreamsOptions
  groups?: GroupsOptions
  /**
   * Default `quorum` of this node's groups and collections: the number of members that must confirm every founding, recovery, commit and strong
   * read. With more than half of all members, only one lineage takes writes. 1 to 255. Default: `MOSAIK_QUORUM`, or 1. `groups.quorum` overrides it.
   */
  quorum?: number
  /**
   * What this node does can be read by `inspect` from every node of the network, or from those with a ticket for each of `requireTicket`. `false`:
   * only from this one.
   */
  inspect?: false | { requireTicket?: TicketValidator | readonly TicketValidator[] }
  /** Default: warnings and errors go to standard error, and what `DEBUG` selects (`DEBUG=mosaik:*`). `false`: nothing is logged. */
  logger?: Logger | false
  /** Default: a registry of its own (`createMetrics()`). */
  metrics?: Metrics
  /** Cuts the start short. It has no effect once the network is there; `close` ends that. */
  signal?: AbortSignal
}

/** One node of a network: who it is, whom it knows, and what flows. */
export interface Network extends AsyncDisposable {
  readonly id: NetworkId
  readonly local: {
    readonly id: PeerId
    /** Each dialable: give one to another node's `bootstrap`, `dial` or `syncWith`. */
    readonly addresses: readonly string[]
    /** Resolves when a public address or relay is known. Nothing in the library waits for it; on a closed network it never comes. */
    online(options?: WaitOptions): Promise<void>
  }
  readonly discovery: Discovery
  readonly streams: Streams
  readonly groups: Groups
  readonly collections: Collections
  /** The node's metrics: the registry of the option `metrics`, or its own. */
  readonly metrics: Metrics
  /**
   * Whether this replica has its state, so that the next one may be stopped: its first dials have ended, and every group and collection
   * that it has open has a leader and has caught up. False once the node has begun to stop.
   */
  readonly isReady: boolean
  /**
   * Resolves when `isReady` holds. Open the collections and groups first. Rejects with `signal.reason`, with `ERR_CLOSED`, or with the
   * error of a group that has failed on this node. Stays pending when `closeOnSignal` ends the process.
   */
  ready(options?: WaitOptions): Promise<void>
  /** Says why the node is not ready, one sentence for each cause. Empty while `isReady` holds. */
  whyNotReady(): readonly string[]
  /**
   * Delivers what was sent, leaves groups, says goodbye, and ends everything that belongs to this node; every wait rejects with
   * `ERR_CLOSED`. Takes at most `timeout` (default 5 s, at most 10 min), whatever others do. Groups use that time to hand over
   * leadership and state, so a large state needs a longer timeout. Idempotent.
   */
  close(options?: { readonly timeout?: Duration }): Promise<void>
}
