import { createClosing } from '@mosaik/core/internal'
import { createGossip } from './gossip/gossip.ts'
import type { Services, ServiceHost, NodeParts } from './host.ts'
import { createDialBack } from './nat/dial-back.ts'
import { createDirectUpgrades } from './nat/direct-upgrade.ts'
import { serveObservedAddress } from './nat/observed-address.ts'
import type { ResolvedOptions } from './options.ts'
import { circuitTransport } from './relay/transport.ts'
import { createRendezvous } from './rendezvous/rendezvous.ts'

/** Longest time that `close` waits for the services, ms. Slower ones finish stopping in the background. */
const CLOSE_TIMEOUT = 400

/**
 * Returns the additional transports that the libp2p node must have before it starts. All other services are added while
 * the node runs.
 */
export function nodeParts(_options: ResolvedOptions): NodeParts {
  return { transports: [circuitTransport] }
}

/** Starts gossip, rendezvous, relaying, direct upgrades and port mapping on a running node. */
export async function startServices(host: ServiceHost): Promise<Services> {
  const { relay, upnp } = host.options
  const parts: { close(): Promise<void> }[] = []
  const started = <Part extends { close(): Promise<void> }>(part: Part): Part => {
    parts.unshift(part)
    return part
  }
  const closing = createClosing()
  const close = async (): Promise<void> => {
    const late = Promise.withResolvers<void>()
    const cancel = host.clock.after(CLOSE_TIMEOUT, late.resolve)
    await Promise.race([Promise.allSettled(parts.map((part) => part.close())), late.promise])
    cancel()
  }
  try {
    const { gossip } = started(await createGossip(host))
    const { rendezvous, seek, isSearching } = started(await createRendezvous(host))
    started(await serveObservedAddress(host))
    started(await createDialBack(host))
    started(await createDirectUpgrades(host))
    if (typeof relay === 'object' && 'serve' in relay) started(await (await import('./relay/server.ts')).createRelayServer(host))
    if (typeof relay === 'object' && 'servers' in relay) started((await import('./relay/client.ts')).createRelayClient(host, relay.servers))
    if (relay === 'found') started((await import('./relay/client.ts')).createRelayFinder(host))
    if (upnp) started(await (await import('./nat/upnp.ts')).createPortMapping(host))
    return { gossip, rendezvous, seek, isSearching, close: () => closing.run(close) }
  } catch (error) {
    await close()
    throw error
  }
}
