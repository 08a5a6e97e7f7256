import type {
  ApplicationLogger,
  Disk,
  Duration,
  Metrics,
  NetworkId,
  NetworkSecret,
  PeerId,
  SecretKey,
  TicketValidator,
  WaitOptions,
} from '@mosaik/core'
import type { Discovery, DiscoveryOptions } from '@mosaik/discovery'
import type { EndpointOptions, ZeroConfig } from '@mosaik/libp2p'
import type { LayerName, Layers } from './layers.ts'

/** Environment variables by name, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>

/** How a node stops at SIGTERM or SIGINT. */
export interface CloseOnSignalOptions {
  /**
   * Called before the network closes, to finish work that still needs it, such as open HTTP requests. If it fails or
   * times out, the process exits with code 1.
   *
   * @example
   * ```ts
   * import { fastify } from 'fastify'
   *
   * const app = fastify()
   * const node = await createNetwork('shop', { env: true, closeOnSignal: { drain: () => app.close() } })
   * ```
   */
  drain?: () => unknown
  /**
   * Time limit from the signal until the network has closed. `drain` and the running handlers share it. If `drain` uses
   * all of it, closing takes up to 1 s more. At most 24 h; default 10 s.
   */
  timeout?: Duration
}

/**
 * Options of `createNetwork` and `createNode`, all of which are optional. By default, the node contacts only addresses that you pass to it,
 * peers that other nodes tell it about, and peers that dial it.
 */
export interface NodeOptions {
  /**
   * Nodes to dial first, each `host:port` or a multiaddr. They are added to `discovery.bootstrap`. Every address of a
   * DNS name is dialled.
   *
   * Without `listen`, the node also listens on the port of the first `host:port`, if that port is free. Replicas behind
   * one DNS name therefore all listen on the port that the others dial, and need no other configuration. A `client`
   * listens on free ports instead.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { bootstrap: ['shop-peers:4001'], secret: 'a long text that nobody guesses' })
   * ```
   */
  bootstrap?: string | readonly string[]
  /**
   * The network secret. Two nodes can connect only if they have a secret in common. Pass a string or a byte array that
   * contains at least 16 random bytes. An empty or `undefined` value is an error.
   *
   * To change the secret of a running network, pass a list of the old and the new secret for a while. `[secret, false]`
   * also admits nodes without a secret.
   *
   * `false` admits anyone who knows the network's name.
   *
   * Without this option, the node stays on its machine: it listens on loopback, dials nothing else, and refuses every
   * option that leads further.
   */
  secret?: NetworkSecret
  /**
   * Directory in which the node stores its identity and the logs of its groups and collections. By default, or with
   * `false`, there is no such directory, and everything is kept in memory.
   *
   * The directory is created if it is missing. Only one process can use it at a time. A group or collection with its
   * own `storage` keeps its log there instead.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { dataDir: 'data/1', replicas: 3 })
   * ```
   */
  dataDir?: string | false
  /**
   * Whether the node takes its settings from environment variables. It then reads `MOSAIK_BOOTSTRAP`, `MOSAIK_LISTEN`,
   * `MOSAIK_ANNOUNCE`, `MOSAIK_REPLICAS`, `MOSAIK_DATA_DIR`, `MOSAIK_IN_MEMORY`, `MOSAIK_NETWORK_SECRET` and
   * `MOSAIK_PREVIOUS_NETWORK_SECRET` from `process.env`, or from the object that you pass. Options in the code take precedence, except
   * that bootstrap addresses from both are combined.
   *
   * A node that gets its peers this way becomes a replica of a database only with `replicas` or `quorum`, and with either a
   * directory or `dataDir: false`, which `MOSAIK_IN_MEMORY=true` sets.
   *
   * @example
   * ```ts
   * // MOSAIK_BOOTSTRAP=shop-peers:4001 MOSAIK_NETWORK_SECRET=… MOSAIK_REPLICAS=3 MOSAIK_DATA_DIR=/data node server.ts
   * const node = await createNetwork('shop', { env: true })
   * ```
   */
  env?: boolean | Environment
  /**
   * Whether the node shuts down gracefully on SIGTERM, SIGINT, SIGBREAK or pm2's `shutdown_with_message`. Default false.
   *
   * On such a signal, the node reports that it is not ready, and takes no new calls, jobs or topic entries. It runs the
   * `drain` callback of `CloseOnSignalOptions`, closes the network, and exits the process. If the program has its own
   * listener for the signal, the node leaves the exit to the program. An exit hook such as `signal-exit` does not count.
   *
   * A second signal ends the process at once.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { env: true, closeOnSignal: true })
   * ```
   */
  closeOnSignal?: boolean | CloseOnSignalOptions
  /**
   * Identity of the node. Default: the key in `dataDir`, or a fresh random key, so a new peer id at each start.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { secretKey: secretKey('a long text that nobody guesses') })
   * ```
   */
  secretKey?: SecretKey
  /**
   * Addresses to listen on. Each is a multiaddr, a port (`'4001'`) or `'ip:port'`. The last two forms listen with both
   * QUIC and TLS. Default: QUIC and TLS on free ports of every interface (IPv4 and IPv6), or of
   * 127.0.0.1 without `secret`.
   *
   * @example
   * ```ts
   * const local = await createNetwork('shop', { listen: ['127.0.0.1:4001'] })
   * const alone = await createNetwork('test', { listen: [] }) // listens nowhere, as in a unit test
   * ```
   */
  listen?: readonly string[]
  /**
   * Additional addresses to advertise, which the node cannot discover itself, such as that of a load balancer. They are
   * never checked.
   */
  announce?: readonly string[]
  /**
   * The relays through which peers reach this node if they cannot dial it, or `{ serve: true }` to be such a relay. Default:
   * `'off'`; with `zeroConfig: 'internet'`, the node uses any relay of the network that it connects to.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { listen: ['4001'], secret: 'a long text that nobody guesses', relay: { serve: true } })
   * ```
   */
  relay?: EndpointOptions['relay']
  /**
   * Whether to find peers of this network on the local network, by multicast DNS. Default: true if `zeroConfig`
   * includes `'lan'`.
   */
  mdns?: boolean
  /**
   * Where to look for peers using only the network's name:
   * - `'off'` or `false` (the default): nowhere.
   * - `'machine'`: among the same user's processes on this host.
   * - `'lan'`: also on the local network, by mDNS.
   * - `'internet'` or `true`: also in public DHTs.
   *
   * The environment variable `MOSAIK_ZERO_CONFIG` limits how far the search may reach.
   *
   * `'lan'` and `'internet'` need the option `secret`.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { zeroConfig: 'machine' })
   * ```
   */
  zeroConfig?: ZeroConfig
  /**
   * Bootstrap nodes of the Mainline (BitTorrent) DHT for `zeroConfig: 'internet'`, each `host:port`. Default:
   * well-known public nodes.
   */
  mainlineNodes?: EndpointOptions['mainlineNodes']
  /**
   * Settings for finding peers, and for what this node tells them about itself, such as its tags.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { discovery: { tags: 'gpu' } })
   * ```
   */
  discovery?: DiscoveryOptions
  /**
   * Number of copies that the service normally runs; with autoscaling, the minimum. Writes need more than half of them,
   * and starting a group or recovering it automatically needs all. It applies to each group and collection without its
   * own value. 1 to 255. Default: the variable `MOSAIK_REPLICAS`, or none.
   *
   * @example
   * ```ts
   * const node = await createNetwork('shop', { zeroConfig: 'machine', replicas: 3 })
   * ```
   */
  replicas?: number
  /**
   * Number of members that must confirm every bootstrap, recovery, commit and strong read, 1 to 255. Default: the
   * variable `MOSAIK_QUORUM`, or more than half of `replicas`, or 1. `groups.quorum` overrides it.
   */
  quorum?: number
  /** Whether this node only joins running groups, and never helps to start one. Default: `MOSAIK_EXISTING`, or false. */
  existing?: boolean
  /**
   * Whether this node is a *client*. A client uses databases without being a replica, holds only the collections that it
   * opens, and may exit at any moment. It joins standalone collections and groups as an observer.
   *
   * A client ignores `dataDir`. If an address of `listen` is in use, it listens on free ports, dials that address, and
   * ignores `announce`, so that a script can run in a replica's container. Default: `MOSAIK_CLIENT`, or false.
   */
  client?: boolean
  /**
   * The part of the infrastructure that may fail together with this node, such as the availability zone `eu-1a`. Groups
   * spread their voters over the zones. Default: `MOSAIK_ZONE`; without it, the node is a zone of its own.
   */
  zone?: string
  /**
   * The memory that this node's collections may take together, in bytes or as text such as `200MiB`. Beyond the limit of
   * any voter, writes that add data reject with `ERR_FULL`. At least 1 MiB; `Infinity` lifts the limit. Default:
   * `MOSAIK_MEMORY_LIMIT`, or a quarter of the container's or host's memory beyond 128 MiB.
   */
  memoryLimit?: number | string
  /**
   * Who may read this node's state with `inspect`. Default: every node of the network. With `requireTicket`, only nodes
   * with a ticket for each validator. With `false`, only this node.
   */
  inspect?: false | { requireTicket?: TicketValidator | readonly TicketValidator[] }
  /**
   * Destination of log lines, or `false` to log nothing. By default, warnings, errors, the audit trail and the namespaces
   * that `DEBUG` selects (`DEBUG=mosaik:*`) go to standard error.
   *
   * @example
   * ```ts
   * const quiet = await createNetwork('shop', { logger: false })
   * const verbose = await createNetwork('shop', { logger: console })
   * ```
   */
  logger?: ApplicationLogger | false
  /** Registry for the node's metrics. Default: a new one from `createMetrics()`. */
  metrics?: Metrics
  /** Aborts the startup. It has no effect afterwards; call `close` to stop the node. */
  signal?: AbortSignal
  /** @internal Whether the program has read its peers from the environment by itself, as `runProgram` does. */
  isDeployed?: boolean
}

/** The options `streams`, `functions` and `groups`, as far as a node has these layers. Each is passed to its layer. */
export type LayerOptions<L extends Layers> = {
  [Name in keyof L & Exclude<LayerName, 'collections'>]?: L[Name] extends (below: never, options: infer Options) => unknown
    ? NonNullable<Options>
    : never
}

/** A node with the layers `L`. Each layer is a property, as in `node.streams`. */
export type MosaikNode<L extends Layers> = BaseNode & {
  readonly [Name in keyof L & LayerName]: L[Name] extends (...parts: never[]) => infer Layer ? Layer : never
}

/** The options of a node whose layers are not known. */
export interface AnyNodeOptions extends NodeOptions {
  streams?: object
  functions?: object
  groups?: GroupsSettings
}

/** The members of `GroupsOptions` that a node reads or completes. */
export interface GroupsSettings extends Pick<NodeOptions, 'replicas' | 'quorum' | 'existing' | 'client' | 'zone'> {
  compatibleWith?: string
  reject?: string
  storage?: unknown
  deployment?: { readonly hasChosenStorage: boolean }
  directory?: { readonly disk: Disk; readonly path: string; readonly stored: readonly string[] }
}

/** What every node has, whatever its layers. */
export interface BaseNode extends AsyncDisposable {
  readonly id: NetworkId
  readonly local: {
    readonly id: PeerId
    /** This node's dialable addresses. Pass any of them to another node's `bootstrap`, `dial` or `syncWith`. */
    readonly addresses: readonly string[]
    /**
     * Resolves when this node has a public address or a relay. The library itself never waits for this, and on an
     * isolated network it never resolves.
     */
    online(options?: WaitOptions): Promise<void>
  }
  readonly discovery: Discovery
  /** The node's metrics registry: the one passed in the option `metrics`, or else one that the node has created. */
  readonly metrics: Metrics
  /**
   * True once this node has caught up, so that a rolling update may stop the next replica. That is the case when its
   * initial dials have finished, and each of its open groups and collections has a leader and is up to date. False once
   * the node has begun to stop.
   */
  readonly isReady: boolean
  /**
   * Waits until the node can serve requests, which above all means that its databases and groups have caught up. `isReady` is then
   * true. Call it after opening the node's collections and groups, because `isReady` covers only those that are open.
   *
   * Rejects with `signal.reason`, with `ERR_CLOSED`, with the error of a group that has failed on this node, or with
   * `ERR_FULL` if a client has dropped a copy. Stays pending when `closeOnSignal` ends the process.
   *
   * @example
   * ```ts
   * const stock = network.database('shop').writer(defineMap<string, number>('stock'))
   * await network.ready()
   * console.log(stock.size)
   * ```
   */
  ready(options?: WaitOptions): Promise<void>
  /** Returns the reasons why the node is not ready, one sentence each. The list is empty while `isReady` is true. */
  whyNotReady(): readonly string[]
  /**
   * Closes this node: delivers the data already sent, leaves all groups, notifies the peers and releases all resources.
   * Pending calls reject with `ERR_CLOSED`. Idempotent.
   *
   * Closing takes at most `timeout` (at most 24 h), even if peers do not respond. Groups use that time
   * to hand over their leadership and state to the remaining members, so a large state needs a longer timeout.
   *
   * Without a `timeout`, handlers and groups get 5 s. The node then stays until its producers have delivered their items
   * to every consumer that keeps reading, like `Producer.close`. A later call with a `timeout` shortens a close that is
   * still waiting, and so does a signal under `closeOnSignal`.
   *
   * The node takes no new calls, jobs or topic entries. Running handlers finish first, and can still use the whole
   * network. They get all but the last second of `timeout`, and at least half of it. After that their signals abort, and
   * their jobs wait again without losing an attempt.
   *
   * @example
   * ```ts
   * await network.close({ timeout: '10s' })
   * ```
   */
  close(options?: { readonly timeout?: Duration }): Promise<void>
}
