import { transportSymbol } from '@libp2p/interface'
import type { Connection, Startable, Stream, Transport } from '@libp2p/interface'
import type { Components } from '../host.ts'
import { withRelayedMuxer } from './muxer.ts'

/** Maximum number of relayed connections that a node may have through one relay, in each direction. */
export const MAX_RELAYED = 1_024
/**
 * Protocol by which a relay delivers an inbound connection to a node with a reservation. The relay opens one stream per
 * connection.
 */
const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'
/** The end of a relayed address. libp2p's own matcher knows no relay at a TLS address, a Unix socket or in memory. */
const RELAYED = /\/p2p\/[^/]+\/p2p-circuit\/p2p\/[^/]+$/

/** libp2p's relay transport, including the members that its interface does not declare. */
interface StockTransport extends Transport, Startable {
  readonly reservationStore: object
  onStop(stream: Stream, connection: Connection): Promise<void>
}

/**
 * Creates libp2p's circuit relay v2 transport, which dials `…/p2p-circuit/p2p/<id>` and accepts relayed connections.
 * Every endpoint has this transport, so that it can reach peers behind a relay.
 *
 * libp2p's implementation is imported only when the first relayed connection is made. This transport does not reserve
 * slots at relays; `client.ts` does that.
 */
export function circuitTransport(components: Components): Transport & Startable {
  let stock: StockTransport | undefined
  const load = async (): Promise<StockTransport> => {
    const { circuitRelayTransport } = await import('@libp2p/circuit-relay-v2')
    // Create libp2p's own relay transport, but never start it. Starting it would do only two things:
    // - Register its protocol handler. The `start` function below does that instead.
    // - Search for relays, which is not needed.
    stock ??= circuitRelayTransport()(
      Object.create(components, { upgrader: { value: withRelayedMuxer(components.upgrader) } }),
    ) as StockTransport
    // Stop libp2p from making relay reservations of its own. When a relay delivers a connection, libp2p reserves a slot
    // there unless it already has one. This override tells libp2p that it has one at every relay.
    Object.assign(stock.reservationStore, { hasReservation: () => true })
    return stock
  }
  const onStop = async (stream: Stream, connection: Connection): Promise<void> => (await load()).onStop(stream, connection)
  const limits = { maxInboundStreams: MAX_RELAYED, maxOutboundStreams: MAX_RELAYED, runOnLimitedConnection: true }
  return {
    [transportSymbol]: true,
    [Symbol.toStringTag]: '@libp2p/circuit-relay-v2-transport',
    start: () => components.registrar.handle(STOP_PROTOCOL, onStop, limits),
    stop: () => (stock === undefined ? components.registrar.unhandle(STOP_PROTOCOL) : stock.stop()),
    dial: async (address, options) => (await load()).dial(address, options),
    dialFilter: (addresses) => addresses.filter((address) => RELAYED.test(address.toString())),
    listenFilter: () => [],
    createListener: () => {
      throw new Error('the relay transport has no listener; reservations are made by the relay client')
    },
  }
}
