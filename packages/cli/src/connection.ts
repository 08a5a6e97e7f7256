import { secretOfTexts, strayCharacters } from '@mosaik/core/internal'
import { createNetwork, type Logger, type Network, type NetworkOptions, randomId, secretKey } from '@mosaik/node'
import type { ConnectionOptions } from './flags.ts'
import { type HealthServer, serveHealth } from './health.ts'

/**
 * Converts parsed connection flags to options for `createNetwork`. The result covers the secret key, network secret,
 * listen and announce addresses, bootstrap peers, `zeroConfig`, relays, tags and label. It omits `networkId`: pass that
 * separately, as the network's name.
 */
export function networkOptionsOf({
  secret,
  networkSecretText,
  previousNetworkSecretText,
  listen,
  announce = [],
  peers,
  zeroConfig,
  relays,
  tags,
  nodeLabel,
  groupReplicas,
  joinsExisting,
  nodeZone,
}: ConnectionOptions): NetworkOptions {
  const networkSecret = secretOfTexts(networkSecretText, previousNetworkSecretText)
  return {
    ...(networkSecret !== undefined && { secret: networkSecret }),
    ...(secret !== undefined && { secretKey: secretKey(secret) }),
    ...(listen.length > 0 && { listen }),
    ...(announce.length > 0 && { announce }),
    ...(zeroConfig !== undefined && { zeroConfig }),
    ...(groupReplicas !== undefined && { replicas: groupReplicas }),
    ...(joinsExisting !== undefined && { existing: joinsExisting }),
    ...(nodeZone !== undefined && { zone: nodeZone }),
    ...(relays.length > 0 && { relay: { servers: relays } }),
    discovery: { bootstrap: [...peers], tags: [...tags], ...(nodeLabel !== undefined && { about: { label: nodeLabel } }) },
  }
}

/** A node started from the command-line flags, with its metrics server. */
export interface Connection {
  readonly network: Network
  /** URL of `/metrics`, or undefined without `--metrics`. */
  readonly metricsUrl: string | undefined
  /** Leaves the network gracefully within `timeoutMs` milliseconds. Idempotent. */
  close(timeoutMs: number): Promise<void>
}

/**
 * Starts a node as the flags specify. `overrides` take precedence over the flags; `overrides.discovery` is merged with
 * the flags' discovery options.
 */
export async function openConnection(
  options: ConnectionOptions,
  logger: Logger,
  signal: AbortSignal,
  overrides: NetworkOptions = {},
): Promise<Connection> {
  const flags = networkOptionsOf(options)
  const stray = strayCharacters(options.secret ?? '')
  if (stray !== undefined)
    logger.warn("the node's secret (MOSAIK_SECRET) %s, and is used as it is; correcting it changes the peer id", stray)
  const network = await createNetwork(options.networkId ?? randomId(), {
    logger,
    signal,
    env: false,
    ...flags,
    ...overrides,
    discovery: { ...flags.discovery, ...overrides.discovery },
  })
  let health: HealthServer | undefined
  const close = async (timeoutMs: number): Promise<void> => {
    await health?.close()
    await network.close({ timeout: timeoutMs })
  }
  try {
    if (options.metrics !== undefined) health = await serveHealth(options.metrics, network)
  } catch (error) {
    await close(0)
    throw error
  }
  return { network, metricsUrl: health === undefined ? undefined : `${health.url}/metrics`, close }
}
