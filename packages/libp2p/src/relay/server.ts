import type { PeerId } from '@mosaik/core'
import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { start, stop } from '@libp2p/interface'
import type { Connection, PeerId as Libp2pPeerId } from '@libp2p/interface'
import { componentsOf, varied } from '../node-components.ts'
import type { Host } from '../seam.ts'
import { MAX_RELAYED, STOP_PROTOCOL } from './circuit.ts'
import { createSlots } from './slots.ts'

/**
 * What one relay carries at most. Time and volume per connection are not limited (libp2p's 2 min and 128 KiB suit public
 * relays, and would cut a stream of data); the number of peers and of connections is.
 */
const LIMITS = {
  /** Peers that are reachable through this node, each for as long as it is connected; one more is refused. */
  slots: 512,
  /** Relayed connections in all; one more is refused. */
  connections: 1_024,
}
/** How long asking for a slot or a connection may take, ms. */
const HOP_TIMEOUT = 10_000
/** A peer may ask in the same breath in which it connects: its hello has this long to be answered, ms. */
const VERIFY_TIMEOUT = 3_000

/** Relays for peers of the network (`relay: { serve: true }`), and for nobody else. */
export async function createRelayServer(host: Host, limits: typeof LIMITS = LIMITS): Promise<{ close(): Promise<void> }> {
  const denied = async (asking: Libp2pPeerId): Promise<boolean> => {
    const peer = asking.toString() as PeerId
    const signal = AbortSignal.any([host.signal, AbortSignal.timeout(VERIFY_TIMEOUT)])
    return host.connections
      .until((peers) => peers.has(peer), { signal })
      .then(
        () => false,
        () => true,
      )
  }
  const isFull = (): boolean => {
    const streams = host.libp2p.getConnections().flatMap((connection) => connection.streams)
    return streams.filter(({ protocol, direction }) => protocol === STOP_PROTOCOL && direction === 'outbound').length >= limits.connections
  }
  const verified = (peer = ''): Connection[] => [host.connection(peer as PeerId)].filter((connection) => connection !== undefined)
  const components = componentsOf(host.libp2p)
  const server = circuitRelayServer({
    hopTimeout: HOP_TIMEOUT,
    maxInboundHopStreams: MAX_RELAYED,
    maxOutboundHopStreams: MAX_RELAYED,
    maxOutboundStopStreams: MAX_RELAYED,
  })({
    peerId: components.peerId,
    privateKey: components.privateKey,
    peerStore: components.peerStore,
    registrar: components.registrar,
    addressManager: components.addressManager,
    // Of several connections to the holder of a slot only the verified one lasts.
    connectionManager: varied(components.connectionManager, { getConnections: (holder) => verified(holder?.toString()) }),
    connectionGater: {
      denyInboundRelayReservation: denied,
      denyOutboundRelayedConnection: async (asking) => isFull() || denied(asking),
    },
    logger: components.logger,
  })
  const slots = createSlots(limits.slots)
  Object.assign(server, { reservationStore: slots })
  await start(server)
  const remove = host.onLost((peer) => slots.removeReservation(peer))
  return {
    async close() {
      remove()
      await stop(server)
    },
  }
}
