import { format } from 'node:util'
import type { Run } from '@mosaik/cli'
import { abortable, deadline, LISTENER_TAG, WATCHER_TAG } from '@mosaik/core/internal'
import { inspect, withRates } from '@mosaik/inspect'
import { type Logger, MosaikError, type Network, type PeerId } from '@mosaik/node'
import { invalidOption } from './errors.ts'
import { createMonitor, type Monitor, type MonitorOptions, type Overview, VISITOR } from './monitor/index.ts'
import { KeyHolders } from './monitor/key-holders.ts'
import { loadSetup, type Setup } from './setup.ts'

/** Timeout for finding the first peer, ms. */
const FIND_PEER_MS = 15_000
/** Timeout for syncing the catalog with a peer, ms. */
const SYNC_MS = 3_000
/** Number of peers that the catalog is synced with in parallel. The first sync to finish is enough. */
const SYNCED_PEERS = 3

/** The node that this program runs to access a network, with a monitor of that network. */
export interface NetworkClient extends Disposable {
  readonly network: Network
  readonly monitor: Monitor
  /** Keeps the reports of nodes without a group's key out of the monitor's overview. */
  readonly keyHolders: KeyHolders
  /** The command's own logger. The node's warnings may be demoted. */
  readonly logger: Logger
  readonly setup?: GivenSetup | undefined
}

interface GivenSetup {
  readonly module: Setup
  /** The names on the command line. Reports withhold the name of a database or collection that has a secret. */
  readonly names: readonly string[]
}

type Watching = Pick<MonitorOptions, 'isWatched'>

const setups = new WeakMap<Network, GivenSetup>()

/**
 * How this program's node appears to other nodes.
 *
 * - `looking`: it is in no other node's catalog, and can only read reports.
 * - `acting`: it can also use streams and collections. It has the visitor tag, so overviews leave it out.
 * - `watching`: it is like `acting`, but gets only copies of a stream's items, and counts as a consumer nowhere.
 * - `listening`: it is like `watching`, but counts as a consumer of `mosaik pub`.
 * - `staying`: it is an ordinary node.
 */
type Visibility = 'looking' | 'acting' | 'watching' | 'listening' | 'staying'

const TAGS: Readonly<Record<Visibility, readonly string[]>> = {
  looking: [],
  acting: [VISITOR],
  watching: [VISITOR, WATCHER_TAG],
  listening: [VISITOR, WATCHER_TAG, LISTENER_TAG],
  staying: [],
}

/**
 * Joins the network and resolves once the catalog has been synced. The node never votes and never bootstraps a group.
 * Rejects with `ERR_INVALID_OPTION` if no network is named, and with `ERR_UNREACHABLE` if no peer is found.
 */
export async function connectToNetwork(run: Run, part: Visibility): Promise<NetworkClient> {
  const network = await startCliNode(run, part)
  await waitForPeers(network, run)
  const client = withMonitor(network, run.logger)
  const { collectionSecret, groupSecret } = run.options as Partial<Record<'collectionSecret' | 'groupSecret', string | string[]>>
  client.keyHolders.expect({ secrets: [collectionSecret].flat(), groupSecrets: [groupSecret].flat() })
  return client
}

/** Starts this program's node without waiting for peers. This is the first step of `connectToNetwork`. */
export async function startCliNode({ options, connect, logger, signal }: Run, wanted: Visibility): Promise<Network> {
  if (options.networkId === undefined) {
    throw invalidOption(
      'no network was specified; pass its name with --network-id or MOSAIK_NETWORK_ID, or save it once: mosaik context save NAME --network-id …',
    )
  }
  const flags = options as { setup?: string; name?: string; database?: string; only?: readonly string[] }
  const module = flags.setup === undefined ? undefined : await loadSetup(flags.setup)
  // Peers find a node's tickets in their catalogs.
  const part = wanted === 'looking' && module?.start !== undefined ? 'acting' : wanted
  const heard: string[] = []
  const { network } = await connect({
    dataDir: false,
    memoryLimit: Infinity, // a client would drop a copy that exceeds the limit
    discovery: { tags: [...TAGS[part], ...options.tags], hidden: part === 'looking' },
    logger: part === 'staying' ? logger : demoteWarnings(logger, heard),
  })
  warnings.set(network, heard)
  if (module !== undefined) setups.set(network, { module, names: [flags.name ?? [], flags.database ?? [], flags.only ?? []].flat() })
  await abortable(Promise.resolve(module?.start?.(network)), signal)
  return network
}

export function withMonitor(network: Network, logger: Logger = network.discovery.endpoint.logger, options: Watching = {}): NetworkClient {
  const keyHolders = new KeyHolders(network.discovery.endpoint, logger)
  const monitor = createMonitor(network, { ...options, ask: inspect, compare: withRates, screen: keyHolders })
  return { network, monitor, keyHolders, logger, setup: setups.get(network), [Symbol.dispose]: () => monitor[Symbol.dispose]() }
}

/** Polls the members of groups, and the clients, which may be the only nodes that know a collection's settings. A failed member announces no group, so it needs `all`. */
export async function refreshMembers(
  { network, monitor }: NetworkClient,
  signal: AbortSignal,
  nodes: 'members' | 'all' = 'members',
): Promise<Overview> {
  if (!(await findsProgram(network, signal)))
    throw new MosaikError('ERR_NOT_FOUND', `only other mosaik commands were found within ${FIND_PEER_MS / 1000} s; start the program first`)
  return monitor.refresh({ signal, only: ({ groups, isTransient }) => nodes === 'all' || groups.size > 0 || isTransient === true })
}

/** Waits for a node that is not a command, and says whether there is one. Commands that start together may at first find only each other. */
export async function findsProgram({ discovery }: Network, signal: AbortSignal): Promise<boolean> {
  const { clock } = discovery.endpoint
  const programs = (): PeerId[] => [...discovery.catalog.value].filter((entry) => !entry.hasTag(VISITOR)).map(({ peerId }) => peerId)
  if (programs().length > 0) return true
  const late = (): Error => new MosaikError('ERR_TIMEOUT', 'no node of a program has responded')
  const found = (within: AbortSignal): Promise<unknown> => discovery.catalog.until(() => programs().length > 0, { signal: within })
  const synced = (within: AbortSignal): Promise<unknown> =>
    Promise.any(
      programs()
        .slice(0, SYNCED_PEERS)
        .map((peer) => discovery.syncWith(peer, { signal: within })),
    )
  // The first node to appear knows the others.
  await deadline(clock, FIND_PEER_MS, found, late, { signal })
    .then(() => deadline(clock, SYNC_MS, synced, late, { signal }))
    .catch(() => signal.throwIfAborted())
  return programs().length > 0
}

/**
 * The first few warnings of each node that this program started. They may explain why no peer was found, and are shown
 * only in that case.
 */
const warnings = new WeakMap<Network, readonly string[]>()
const MAX_KEPT_WARNINGS = 3

/**
 * Returns a logger that demotes warnings to info level (visible with `-v`). A node's warnings matter for a long-running
 * service, but rarely for a short-lived command. The logger also appends the first few warnings to the array `heard`.
 */
function demoteWarnings(logger: Logger, heard: string[]): Logger {
  return {
    ...logger,
    warn: (...args) => {
      if (heard.length < MAX_KEPT_WARNINGS) heard.push(format(...args))
      logger.info(...args)
    },
    forComponent: (component) => demoteWarnings(logger.forComponent?.(component) ?? logger, heard),
  }
}

/** Waits for a first peer and syncs the catalog. Rejects with `ERR_UNREACHABLE` if no peer is found. */
export async function waitForPeers(network: Network, { options, signal }: Pick<Run, 'options' | 'signal'>): Promise<void> {
  const { discovery } = network
  const { clock } = discovery.endpoint
  const nobody = (): Error =>
    new MosaikError(
      'ERR_UNREACHABLE',
      `no node was found in the network ${JSON.stringify(options.networkId)} within ${FIND_PEER_MS / 1000} s. Is the name right? On another host, pass an address with --peers, or search further with --zero-config lan; mosaik doctor ADDRESS diagnoses the connection${(warnings.get(network) ?? []).map((each) => `\n${each}`).join('')}`,
    )
  await deadline(clock, FIND_PEER_MS, (within) => discovery.catalog.until(({ size }) => size > 0, { signal: within }), nobody, { signal })
  await deadline(clock, SYNC_MS, (within) => syncCatalog(network, within), nobody, { signal }).catch(() => signal.throwIfAborted())
}

/**
 * Resolves when one peer has sent its whole catalog. The first entry to arrive may be that of a client which cannot be dialled, so a
 * failed sync says nothing about the network, and the next peers are tried.
 */
async function syncCatalog({ discovery }: Network, signal: AbortSignal): Promise<void> {
  const tried = new Set<PeerId>()
  const untried = (): PeerId[] => [...discovery.catalog.value].map(({ peerId }) => peerId).filter((peer) => !tried.has(peer))
  for (;;) {
    await discovery.catalog.until(() => untried().length > 0, { signal })
    const peers = untried().slice(0, SYNCED_PEERS)
    for (const peer of peers) tried.add(peer)
    try {
      return await Promise.any(peers.map((peer) => discovery.syncWith(peer, { signal })))
    } catch {
      signal.throwIfAborted()
    }
  }
}
