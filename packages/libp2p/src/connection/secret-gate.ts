// Enforces the network secret on every stream of every protocol, so that no handler can forget the check. This gate is
// needed because libp2p's own services (identify, ping, the DHT, the relay) serve every connection, whether or not it
// has passed Mosaik's handshake.
import { MosaikError, type PeerId } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import type { Connection, Stream, StreamMuxer } from '@libp2p/interface'
import { MAX_HELD, type ConnectionManager } from './manager.ts'
import type { NetworkMetrics } from '../metrics.ts'
import { withOverrides, type NodeComponents } from '../host.ts'
import { OBSERVED_ADDRESS_PROTOCOL } from '../nat/observed-address.ts'
import { PUBLIC_PROTOCOL } from '../rendezvous/kad/config.ts'
import { CONTROL_PROTOCOL, PORTS_PROTOCOL } from './control-stream.ts'
import { limitNegotiation } from './negotiation-limit.ts'

const HANDSHAKE = [CONTROL_PROTOCOL, PORTS_PROTOCOL]
/** Protocols that this node uses as a client of the public DHT, whose servers do not have the secret. */
const PUBLIC_CLIENT = [PUBLIC_PROTOCOL, '/ipfs/id/1.0.0', '/ipfs/ping/1.0.0']

/** Fields of libp2p's connection that its interface does not declare. */
interface ConnectionInternals {
  components: Pick<NodeComponents, 'registrar' | 'peerStore'>
  readonly muxer: StreamMuxer
  readonly onIncomingStream: (event: CustomEvent<Stream>) => void
}

export interface GateInit {
  readonly connections: ConnectionManager
  readonly metrics: NetworkMetrics
  /** True if this node also admits nodes without a secret. */
  readonly isOpen: boolean
}

/**
 * Restricts the streams of a new connection until the peer has proven the network secret. Must be called before any
 * libp2p service learns of the connection.
 */
export function gateConnection(connection: Connection, init: GateInit): void {
  // If this node also admits peers without a network secret (`isOpen`), it never restricts the streams that a peer
  // opens.
  //
  // It still delays its own streams on a connection that it has dialled, until the handshake has ended. The dialled
  // peer may require a secret, and would then refuse any stream that is opened earlier.
  if (init.isOpen && connection.direction === 'inbound') return
  gateOutboundStreams(connection, init)
  if (init.isOpen) return
  restrictProtocols(connection, init)
  if (connection.direction === 'outbound') holdInboundStreams(connection, init)
}

/** Resolves when the handshake on this connection has succeeded or failed. */
async function handshakeEnd(connection: Connection, connections: ConnectionManager): Promise<void> {
  // Wait for the connection manager to create the `PeerConnection`. Its `connection:open` listener runs after this one.
  await Promise.resolve()
  await connections.peerConnectionOf(connection)?.outcome.promise.catch(() => undefined)
}

function gateOutboundStreams(connection: Connection, { connections, isOpen }: GateInit): void {
  const newStream = connection.newStream.bind(connection)
  connection.newStream = async (protocols, options) => {
    const isAmong = (allowed: readonly string[]): boolean => [protocols].flat().every((protocol) => allowed.includes(protocol))
    if (connections.peerConnectionOf(connection)?.isProven === true || isAmong(HANDSHAKE)) return newStream(protocols, options)
    await abortable(handshakeEnd(connection, connections), options?.signal)
    const conn = connections.peerConnectionOf(connection)
    if (isOpen || conn?.isProven === true || (conn?.state === 'foreign' && isAmong(PUBLIC_CLIENT))) return newStream(protocols, options)
    throw new MosaikError('ERR_DIFFERENT_NETWORK', `${connection.remotePeer} has not proven the network secret on this connection`)
  }
}

/**
 * Hides all protocols except the handshake from a peer that has not proven the secret, so that it can neither open nor
 * list them. To do so, it gives the connection a filtered view of libp2p's registrar.
 */
function restrictProtocols(connection: Connection, { connections }: GateInit): void {
  const isServed = (protocol: string): boolean => {
    if (connections.peerConnectionOf(connection)?.isProven === true) return true
    // Allow one more protocol without the handshake: the one with which a peer asks which address this node sees it
    // connecting from. The peer must, however, have passed the handshake on another connection.
    if (protocol === OBSERVED_ADDRESS_PROTOCOL) return connections.current(connection.remotePeer.toString() as PeerId) !== undefined
    return HANDSHAKE.includes(protocol)
  }
  const internals = connection as unknown as ConnectionInternals
  internals.muxer.addEventListener('stream', ({ detail: stream }) => {
    if (connections.peerConnectionOf(connection)?.isProven !== true) limitNegotiation(stream, () => stream.protocol !== '')
  })
  const { registrar, peerStore } = internals.components
  internals.components = {
    peerStore,
    registrar: withOverrides(registrar, {
      getProtocols: () => registrar.getProtocols().filter(isServed),
      getHandler: (protocol) => {
        if (isServed(protocol)) return registrar.getHandler(protocol)
        throw Object.assign(new Error(`${protocol} requires the network secret`), { name: 'UnhandledProtocolError' })
      },
    }),
  }
}

/**
 * Holds back the streams that the peer opens, until Mosaik's handshake has ended. Used on connections that this node
 * has dialled.
 *
 * The peer completes the handshake by sending an ack frame, and may open streams right after that. Such a stream can
 * reach this node before the ack does. The peer is not verified yet at that moment, so the stream would be refused if
 * it were not held back.
 */
function holdInboundStreams(connection: Connection, { connections, metrics }: GateInit): void {
  const { muxer, onIncomingStream } = connection as unknown as ConnectionInternals
  const held: CustomEvent<Stream>[] = []
  const hold = (event: CustomEvent<Stream>): void => {
    if (held.length < MAX_HELD) return void held.push(event)
    metrics.streamRefused('unverified').add()
    event.detail.abort(new Error('too many streams were opened before the network-secret handshake finished'))
  }
  muxer.removeEventListener('stream', onIncomingStream)
  muxer.addEventListener('stream', hold)
  void handshakeEnd(connection, connections).then(() => {
    muxer.removeEventListener('stream', hold)
    muxer.addEventListener('stream', onIncomingStream)
    for (const event of held.splice(0)) if (event.detail.status === 'open') onIncomingStream(event)
  })
}
