import { secretOfTexts } from '@mosaik/core'
import { createNetwork, type Logger, type Network, type NetworkOptions, randomId, secretKey } from '@mosaik/node'
import type { ConnectionOptions } from './flags.ts'
import { type HealthServer, serveHealth } from './health.ts'

/**
 * What `createNetwork` takes for these flags: identity, the network's secret, where to listen, what to announce, whom to dial, how far to look for others, through
 * whom to be dialled, tags, label. The name is `networkId`.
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
}: ConnectionOptions): NetworkOptions {
  const networkSecret = secretOfTexts(networkSecretText, previousNetworkSecretText)
  return {
    ...(networkSecret !== undefined && { secret: networkSecret }),
    ...(secret !== undefined && { secretKey: secretKey(secret) }),
    ...(listen.length > 0 && { listen }),
    ...(announce.length > 0 && { announce }),
    ...(zeroConfig !== undefined && { zeroConfig }),
    ...(relays.length > 0 && { relay: { servers: relays } }),
    discovery: { bootstrap: [...peers], tags: [...tags], ...(nodeLabel !== undefined && { about: { label: nodeLabel } }) },
  }
}

/** A node as the flags ask for it, with its server of metrics. */
export interface Connection {
  readonly network: Network
  /** Of `/metrics`, where `--metrics` asks for it. */
  readonly metricsUrl: string | undefined
  /** Leaves gracefully, within so many ms. Idempotent. */
  close(timeoutMs: number): Promise<void>
}

/** @param overrides win over what the flags say; what is in `discovery` is added to it */
export async function openConnection(
  options: ConnectionOptions,
  logger: Logger,
  signal: AbortSignal,
  overrides: NetworkOptions = {},
): Promise<Connection> {
  const flags = networkOptionsOf(options)
  const network = await createNetwork(options.networkId ?? randomId(), {
    logger,
    signal,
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
