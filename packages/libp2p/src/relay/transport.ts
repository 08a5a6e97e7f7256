import { transportSymbol } from '@libp2p/interface'
import type { Connection, Startable, Stream, Transport } from '@libp2p/interface'
import { Circuit } from '@multiformats/multiaddr-matcher'
import type { Components } from '../host.ts'

/** Relayed connections that a node may have through one relay, each way. */
export const MAX_RELAYED = 1_024
/** The relay's stream to the holder of a slot, one for each connection. */
export const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'

/** libp2p's transport, with the members that its interface does not show. */
interface StockTransport extends Transport, Startable {
  readonly reservationStore: object
  onStop(stream: Stream, connection: Connection): Promise<void>
}

/**
 * libp2p's circuit relay v2 transport: dials `…/p2p-circuit/p2p/<id>` and takes relayed connections. Every endpoint
 * has it, so that peers behind a relay can be reached, and loads it for its first relayed connection. `client.ts` holds the slots.
 */
export function circuitTransport(components: Components): Transport & Startable {
  let stock: StockTransport | undefined
  const load = async (): Promise<StockTransport> => {
    const { circuitRelayTransport } = await import('@libp2p/circuit-relay-v2')
    // It is never started: that would only register its handler and begin to search for relays.
    stock ??= circuitRelayTransport()(components) as StockTransport
    // libp2p would reserve a slot at every relay that brings a connection and that it holds none at.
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
    dialFilter: (addresses) => addresses.filter((address) => Circuit.exactMatch(address)),
    listenFilter: () => [],
    createListener: () => {
      throw new Error('a relay slot is reserved without a listener')
    },
  }
}
