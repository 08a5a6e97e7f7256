import { createCollections } from '@mosaik/collections'
import type { Collections } from '@mosaik/collections'
import { check, createClosing, createMetrics, explained, MosaikError, mustAwait, waitNames, warnUnknownOptions } from '@mosaik/core'
import type {
  Duration,
  Endpoint,
  Logger,
  Metrics,
  NetworkId,
  NetworkSecret,
  PeerId,
  SecretKey,
  TicketValidator,
  WaitOptions,
} from '@mosaik/core'
import { createDiscovery } from '@mosaik/discovery'
import type { Discovery, DiscoveryOptions } from '@mosaik/discovery'
import { createInspector } from '@mosaik/inspect'
import { createEndpoint } from '@mosaik/libp2p'
import type { EndpointOptions, ZeroConfig } from '@mosaik/libp2p'
import { createGroups } from '@mosaik/raft'
import type { Groups, GroupsOptions } from '@mosaik/raft'
import { createStreams } from '@mosaik/streams'
import type { Streams, StreamsOptions } from '@mosaik/streams'
import { expectOthers } from './lonely.ts'
import { closeTimeout, discoveryOptions, groupsOptions, inspectorOptions, NETWORK, quorumVariable } from './options.ts'

/** Part of a close's timeout that groups leave for goodbyes: a fifth, and at most this much, ms. */
const GOODBYE_MS = 1_000

/** Options of `createNetwork`. Everything is optional; by default nothing leaves the machine but what you dial or listen on. */
export interface NetworkOptions {
  /** Identity of the node. Default: a fresh random key, so a new peer id at each start. */
  secretKey?: SecretKey
  /**
   * Closes the network: only nodes with a secret in common connect. Text or bytes, at least 16 random bytes; a list of two during a rotation;
   * `[secret, false]` also admits nodes without a secret. An empty or `undefined` value is an error. Default: none, so the name alone admits a node.
   */
  secret?: NetworkSecret
  /** Multiaddrs to listen on. Default: QUIC and TLS on every interface, free ports (IPv4 and IPv6). */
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
  /**
   * Delivers what was sent, leaves groups, says goodbye, and ends everything that belongs to this node; every wait rejects with
   * `ERR_CLOSED`. Takes at most `timeout` (default 5 s, at most 10 min), whatever others do. Groups use that time to hand over
   * leadership and state, so a large state needs a longer timeout. Idempotent.
   */
  close(options?: { readonly timeout?: Duration }): Promise<void>
}

/**
 * Starts a node. Resolves as soon as it listens; finding others continues by itself.
 *
 * Rejects with `ERR_INVALID_OPTION` for a bad option, with `ERR_LISTEN` when an address of `listen` cannot be bound, with `ERR_STORAGE`
 * when others may write to the directory that `zeroConfig` uses, and with `signal.reason` on abort.
 */
export function createNetwork(name: string, options?: NetworkOptions): Promise<Network> {
  return ofNetwork(start(name, options))
}

const ofNetwork = mustAwait('createNetwork', ['id', 'local', 'discovery', 'streams', 'groups', 'collections', 'close', Symbol.asyncDispose])

async function start(name: string, options: NetworkOptions | undefined): Promise<Network> {
  const {
    secretKey,
    listen,
    announce,
    relay,
    mdns,
    zeroConfig,
    mainlineNodes,
    discovery,
    streams,
    groups,
    quorum,
    inspect,
    logger,
    metrics,
    signal,
  } = check.options('options', options)
  using starting = whileStarting(check.having('signal', signal, ['throwIfAborted', 'addEventListener']))
  const found = discoveryOptions(discovery, zeroConfig)
  const flows = check.options('streams', streams)
  const consensus = groupsOptions(groups, quorum ?? quorumVariable())
  const endpoint = await createEndpoint(name, {
    ...(secretKey !== undefined && { secretKey }),
    ...(options !== undefined && 'secret' in options && { secret: options.secret }),
    ...(listen !== undefined && { listen }),
    ...(announce !== undefined && { announce }),
    ...(relay !== undefined && { relay }),
    ...(mdns !== undefined && { mdns }),
    ...(zeroConfig !== undefined && { zeroConfig }),
    ...(mainlineNodes !== undefined && { mainlineNodes }),
    ...(logger !== undefined && { logger }),
    metrics: metrics === undefined ? createMetrics() : metrics,
    signal: starting.signal,
  })
  warnUnknownOptions(endpoint.logger, NETWORK, options)
  try {
    const seen = inspect === undefined ? {} : { inspect }
    const network = await networkOn(endpoint, { discovery: found, streams: flows, groups: consensus, ...seen, signal: starting.signal })
    if (zeroConfig !== undefined && zeroConfig !== false && zeroConfig !== 'off') expectOthers(network)
    return network
  } catch (error) {
    await endpoint.close()
    throw error
  }
}

/** The caller's signal, let go of when the start is over: a deadline for the start must not end the node later. */
function whileStarting(signal: AbortSignal | undefined): { readonly signal: AbortSignal } & Disposable {
  signal?.throwIfAborted()
  const starting = new AbortController()
  const abort = (): void => starting.abort(signal?.reason)
  signal?.addEventListener('abort', abort, { once: true })
  return { signal: starting.signal, [Symbol.dispose]: () => signal?.removeEventListener('abort', abort) }
}

/**
 * The floors above an endpoint, wired together: what `createNetwork` does, on an endpoint of your own. The endpoint belongs
 * to the network from now on: `close` ends it, too. When it rejects, with what the floors reject with or `signal.reason`,
 * the endpoint is still yours.
 */
export async function networkOn(
  endpoint: Endpoint,
  options: Pick<NetworkOptions, 'discovery' | 'streams' | 'groups' | 'quorum' | 'inspect' | 'signal'> = {},
): Promise<Network> {
  options.signal?.throwIfAborted()
  const discovery = await createDiscovery(endpoint, options.discovery)
  const { streams, groups, collections, inspector } = await upperFloors(discovery, options)
  const ended = new AbortController()
  const closing = createClosing()
  let isReadAfterClose = false

  const shutDown = async (timeoutMs: number): Promise<void> => {
    ended.abort(new MosaikError('ERR_CLOSED', 'the network was closed'))
    const { clock } = endpoint
    const deadlineAt = clock.monotonic() + timeoutMs
    // A floor that does not finish in time is cut off by the end of the floor below it.
    const left = (): number => Math.max(1, deadlineAt - clock.monotonic())
    inspector[Symbol.dispose]()
    const leaving = [streams.close(), collections.close(), groups.close({ timeout: timeoutMs - Math.min(timeoutMs / 5, GOODBYE_MS) })]
    await Promise.all(leaving.map((work) => atMost(endpoint, left(), work)))
    for (const floor of [discovery, endpoint]) await atMost(endpoint, left(), floor.close())
  }
  const close: Network['close'] = async (closeOptions) => {
    const timeoutMs = closeTimeout(closeOptions?.timeout)
    await closing.run(() => shutDown(timeoutMs))
  }

  return {
    id: endpoint.networkId,
    local: {
      id: endpoint.id,
      get addresses() {
        return endpoint.addresses
      },
      online: async (options = {}) => {
        warnUnknownOptions(endpoint.logger, waitNames, options)
        const { signal } = options
        const wait = endpoint.online.until(Boolean, {
          signal: signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal]),
        })
        await explained(wait, signal, () => 'waited for a public address or a relay; none is known')
      },
    },
    get discovery() {
      if (ended.signal.aborted && !isReadAfterClose) {
        isReadAfterClose = true
        endpoint.logger.warn('network.discovery was read after the network was closed, and no longer changes; close the network later')
      }
      return discovery
    },
    streams,
    groups,
    collections,
    close,
    [Symbol.asyncDispose]: () => close(),
  }
}

async function upperFloors(
  discovery: Discovery,
  {
    discovery: found,
    streams,
    groups,
    quorum,
    inspect,
    signal,
  }: Pick<NetworkOptions, 'discovery' | 'streams' | 'groups' | 'quorum' | 'inspect' | 'signal'>,
): Promise<Pick<Network, 'streams' | 'groups' | 'collections'> & { readonly inspector: Disposable }> {
  const opened: AsyncDisposable[] = [discovery]
  try {
    signal?.throwIfAborted()
    const flows = createStreams(discovery, streams)
    opened.unshift(flows)
    const consensus = createGroups(discovery, groupsOptions(groups, quorum))
    opened.unshift(consensus)
    const collections = createCollections(consensus)
    opened.unshift(collections)
    const parts = { discovery, streams: flows, groups: consensus, collections }
    return { ...parts, inspector: createInspector(parts, inspectorOptions(inspect, found)) }
  } catch (error) {
    for (const floor of opened) await floor[Symbol.asyncDispose]()
    throw error
  }
}

/** Settles with `work` or after `ms`, whichever is first; a failure is logged, since an ending cannot be refused. */
function atMost(endpoint: Endpoint, ms: number, work: Promise<void>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = endpoint.clock.after(ms, resolve)
    work
      .catch((error: unknown) => endpoint.logger.warn('closing: %o', error))
      .finally(() => {
        cancel()
        resolve()
      })
  })
}
