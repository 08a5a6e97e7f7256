import { format } from 'node:util'
import type { Run } from '@mosaik/cli'
import { deadline } from '@mosaik/core'
import { inspect, withRates } from '@mosaik/inspect'
import { type Logger, MosaikError, type Network } from '@mosaik/node'
import { createMonitor, type Monitor, VISITOR } from './monitor/index.ts'

/** Somebody must have been found by then, ms. */
const FIND_PEER_MS = 15_000
/** The first node that is found has told by then whom it knows, ms. */
const SYNC_MS = 3_000
/** Nodes that are asked at once; the first answer is enough. */
const SYNCED_PEERS = 3

/** A network, seen by a node that takes no part in it. */
export interface NetworkClient extends Disposable {
  readonly network: Network
  readonly monitor: Monitor
}

/**
 * How a visitor takes part. `looking`: nobody has it in the catalog, and it can only read reports. `acting`: it can also use streams and
 * collections, and others see it under a tag that the overview leaves out. `staying`: a node like any other.
 */
type Visibility = 'looking' | 'acting' | 'staying'

/**
 * Joins, and resolves when the catalog is here. Never votes, never founds. Rejects with `ERR_INVALID_OPTION` without a network's name, and
 * `ERR_UNREACHABLE` when nobody is found.
 */
export async function connectToNetwork(run: Run, part: Visibility): Promise<NetworkClient> {
  const network = await startCliNode(run, part)
  await waitForPeers(network, run)
  return withMonitor(network)
}

/** The first half of a visit: a node, that may not know anybody yet. */
export async function startCliNode({ options, connect, logger }: Run, part: Visibility): Promise<Network> {
  if (options.networkId === undefined) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'which network? Give its name with --network-id, or save it once: mosaik context save NAME --network-id …',
    )
  }
  const heard: string[] = []
  const { network } = await connect({
    dataDir: false,
    discovery: { tags: [...(part === 'acting' ? [VISITOR] : []), ...options.tags], hidden: part === 'looking' },
    logger: part === 'staying' ? logger : demoteWarnings(logger, heard),
  })
  warnings.set(network, heard)
  return network
}

export function withMonitor(network: Network): NetworkClient {
  const monitor = createMonitor(network, { ask: inspect, compare: withRates })
  return { network, monitor, [Symbol.dispose]: () => monitor[Symbol.dispose]() }
}

/** What the node of a visit has warned of so far, for the one case in which people need it. */
const warnings = new WeakMap<Network, readonly string[]>()
const MAX_KEPT_WARNINGS = 3

/** Warnings are for those who run a node. Who only looks sees them with `-v`. */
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

/** The second half: the catalog is here. Rejects with `ERR_UNREACHABLE` when nobody is found. */
export async function waitForPeers(network: Network, { options, signal }: Pick<Run, 'options' | 'signal'>): Promise<void> {
  const { discovery } = network
  const { clock } = discovery.endpoint
  const nobody = (): Error =>
    new MosaikError(
      'ERR_UNREACHABLE',
      `nobody was found in the network ${JSON.stringify(options.networkId)} within ${FIND_PEER_MS / 1000} s. Is the name right? On another machine give an address with --peers, or look further with --zero-config lan; mosaik doctor ADDRESS says what is wrong${(warnings.get(network) ?? []).map((each) => `\n${each}`).join('')}`,
    )
  const catalog = await deadline(
    clock,
    FIND_PEER_MS,
    (within) => discovery.catalog.until(({ size }) => size > 0, { signal: within }),
    nobody,
    {
      signal,
    },
  )
  // Whoever is found first may have been found by itself: only a comparison brings all others.
  const compared = [...catalog]
    .slice(0, SYNCED_PEERS)
    .map(({ peerId }) =>
      deadline(clock, SYNC_MS, (within) => discovery.syncWith(peerId, { signal: within }), nobody, { signal }).catch(() => {}),
    )
  await Promise.race(compared)
  signal.throwIfAborted()
}
