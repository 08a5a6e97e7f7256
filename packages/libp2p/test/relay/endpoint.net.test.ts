import { type Endpoint, mapWatch, type NetworkSecret, type PeerId, silentLogger } from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import type { EndpointBuilder } from '@mosaik/core/testing'
import { createEndpoint } from '../../src/index.ts'
import { conformanceOf } from '../support/conformance.ts'

/** Builds endpoints that reach each other only through one relay, which has the network and the secret of the first. */
function throughRelay(): EndpointBuilder {
  let started: Promise<Endpoint> | undefined
  const startRelay = (network: string, secret: NetworkSecret | undefined): Promise<Endpoint> =>
    createEndpoint(network, {
      listen: ['/ip4/127.0.0.1/tcp/0/tls'],
      relay: { serve: true },
      logger: silentLogger,
      ...(secret && { secret }),
    })
  return {
    clock: systemClock,
    supportsSecret: true,
    async create(network, options) {
      const relay = await (started ??= startRelay(network, options.secret))
      // An endpoint that does not listen cannot move to a direct connection.
      const endpoint = await createEndpoint(network, { listen: [], relay: { servers: relay.addresses }, logger: silentLogger, ...options })
      await endpoint.online.until((is) => is)
      return withoutPeer(endpoint, relay.id)
    },
    [Symbol.asyncDispose]: async () => (await started)?.close(),
  }
}

/** Leaves the relay out of the endpoint's `connections`, which the cases compare with the peers that they created. */
function withoutPeer(endpoint: Endpoint, relay: PeerId): Endpoint {
  let last: ReadonlySet<PeerId> = new Set()
  const value = mapWatch(endpoint.connections, (peers) => {
    const others = new Set([...peers].filter((peer) => peer !== relay))
    if ([...others].join() !== [...last].join()) last = others
    return last
  })
  return Object.defineProperty(endpoint, 'connections', { value })
}

conformanceOf('through a relay', throughRelay, {
  knownFailures: [
    // A relay finds its client by the peer id, so an address without one leads nowhere, and one with another id to that other peer.
    'another peer at the address is refused by name',
    'an address without a peer id answers whose it is',
    'a connection serves both directions without another dial',
    // A relay admits only nodes of its own network and secret, so the stranger gets no address. relay.net.test.ts checks that.
    'a different network is refused before any handler runs',
    'a node without the secret is refused before any handler runs',
    'a node with a different secret is refused before any handler runs',
    // The builder waits for the reservation, with which an endpoint is online.
    'an endpoint starts at once while nobody is reachable',
  ],
})
