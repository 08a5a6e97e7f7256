import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { type Connection, type PeerId as Libp2pPeerId, start, stop, type Stream } from '@libp2p/interface'
import { messageStreamToDuplex } from '@libp2p/utils'
import type { PeerId } from '@mosaik/core'
import { componentsOf, type ServiceHost, withOverrides } from '../host.ts'
import { MAX_RELAYED } from './transport.ts'

/**
 * Limits of one relay.
 *
 * The duration and data volume of a connection are deliberately not limited. libp2p's default limits (2 min and 128
 * KiB) suit public relays, but would cut off a data stream.
 */
const LIMITS = {
  /** Maximum number of reservations, each of which lasts while its peer is connected. Further requests are refused. */
  slots: 512,
  /** Maximum number of relayed connections. Further requests are refused. */
  connections: 1_024,
}
/** Timeout of a request for a reservation or a relayed connection, ms. */
const HOP_TIMEOUT = 10_000
/**
 * Maximum time that a relay request waits for its sender to pass the handshake, ms. The wait is needed because a peer
 * may send a request as soon as it has connected.
 */
const VERIFY_TIMEOUT = 3_000

/** Starts a relay server (`relay: { serve: true }`) that serves only verified peers of this network. */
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
    // Show libp2p's relay server only the connections that have passed Mosaik's handshake. Any other connection to the
    // same peer is about to close, so the relay must not forward traffic over it.
    connectionManager: withOverrides(components.connectionManager, { getConnections: (holder) => verified(holder?.toString()) }),
    connectionGater: {
      denyInboundRelayReservation: denied,
      denyOutboundRelayedConnection: denied,
    },
    logger: components.logger,
  })
  const slots = createSlots(limits.slots)
  Object.assign(server, { reservationStore: slots })
  limitConnections(server as unknown as StopDialer, host, limits.connections)
  readSourcesOnce(server as unknown as Connector)
  await start(server)
  const remove = host.onLost((peer) => slots.removeReservation(peer))
  return {
    async close() {
      remove()
      await stop(server)
    },
  }
}

/** The method with which libp2p's relay server handles a request for a relayed connection. It joins the unwrapped stream to the destination. */
interface Connector {
  handleConnect(hop: { readonly stream: { unwrap(): unknown } }, ...rest: unknown[]): Promise<void>
}

/**
 * Keeps the relay from holding every byte that a dialling side sends. libp2p calls `pipe(source, destination, source)`, which gives
 * each mention of a stream its own queue, and never reads the second. It uses a duplex as it is.
 */
function readSourcesOnce(server: Connector): void {
  const connect = server.handleConnect.bind(server)
  server.handleConnect = (hop, ...rest) => {
    const unwrap = (): unknown => {
      const source = hop.stream.unwrap() as Stream
      return { ...messageStreamToDuplex(source), abort: (error: Error) => source.abort(error) }
    }
    return connect({ ...hop, stream: withOverrides(hop.stream, { unwrap }) }, ...rest)
  }
}

/** The method with which libp2p's relay server opens the stream to a destination. Without a stream, it refuses the request. */
interface StopDialer {
  stopHop(...args: unknown[]): Promise<Stream | undefined>
}

/** Limits the relayed connections. Those that are still opening count too, since many requests may arrive at once. */
function limitConnections(server: StopDialer, host: ServiceHost, max: number): void {
  const open = server.stopHop.bind(server)
  const relayed = new WeakSet<Stream>()
  let opening = 0
  server.stopHop = async (...args) => {
    const carried = host.libp2p.getConnections().flatMap(({ streams }) => streams.filter((stream) => relayed.has(stream)))
    if (carried.length + opening >= max) {
      host.logger.debug('the relay refused a connection, because it carries its maximum of %d', max)
      return undefined
    }
    opening++
    try {
      const stream = await open(...args)
      if (stream !== undefined) relayed.add(stream)
      return stream
    } finally {
      opening--
    }
  }
}

/**
 * The reservation lifetime that the relay announces to its clients, in seconds. It is not enforced: a reservation lasts
 * until its client disconnects.
 */
const STATED_SECONDS = 60 * 60

/** A peer id, as Mosaik's string or as libp2p's object. */
type Holder = { toString(): string }

/** The interface that libp2p's relay server expects of its reservation store. */
interface Slots {
  reserve(holder: Holder): { readonly status: 'OK' | 'RESERVATION_REFUSED'; readonly expire?: number }
  get(holder: Holder): { readonly signal: AbortSignal } | undefined
  removeReservation(holder: Holder): void
  clear(): void
}

/**
 * Creates a store for the relay's reservations that uses no timers.
 *
 * It replaces libp2p's own store, which has a bug: it fails to cancel some of its expiry timers. A leftover timer then
 * ends a reservation although it has been renewed, and with it every stream that uses the reservation.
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
