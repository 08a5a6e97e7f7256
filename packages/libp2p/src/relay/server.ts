import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { type Connection, type PeerId as Libp2pPeerId, start, stop } from '@libp2p/interface'
import type { PeerId } from '@mosaik/core'
import { componentsOf, type ServiceHost, withOverrides } from '../host.ts'
import { MAX_RELAYED, STOP_PROTOCOL } from './transport.ts'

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
export async function createRelayServer(host: ServiceHost, limits: typeof LIMITS = LIMITS): Promise<{ close(): Promise<void> }> {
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
    connectionManager: withOverrides(components.connectionManager, { getConnections: (holder) => verified(holder?.toString()) }),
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

/** Lifetime that clients are told, s. A slot really ends with its holder's connection. */
const STATED_SECONDS = 60 * 60

/** A peer id, of ours or of libp2p's. */
type Holder = { toString(): string }

/** What a relay of libp2p asks of its table of slots. */
interface Slots {
  reserve(holder: Holder): { readonly status: 'OK' | 'RESERVATION_REFUSED'; readonly expire?: number }
  get(holder: Holder): { readonly signal: AbortSignal } | undefined
  removeReservation(holder: Holder): void
  clear(): void
}

/**
 * The peers that can be reached through this relay. Slots have no timer: libp2p's own table forgets to cancel some, which then end
 * renewed slots and every stream through them.
 */
function createSlots(max: number): Slots {
  const holders = new Set<string>()
  const slot = { signal: new AbortController().signal }
  return {
    reserve(holder) {
      const id = holder.toString()
      if (holders.size >= max && !holders.has(id)) return { status: 'RESERVATION_REFUSED' }
      holders.add(id)
      return { status: 'OK', expire: Math.round(Date.now() / 1_000) + STATED_SECONDS }
    },
    get: (holder) => (holders.has(holder.toString()) ? slot : undefined),
    removeReservation: (holder) => void holders.delete(holder.toString()),
    clear: () => holders.clear(),
  }
}
