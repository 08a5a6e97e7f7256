// libp2p's own services (identify, ping, the DHT, the relay) serve every connection and know nothing of the hello. On a
// node with a network secret, the gate checks every stream of every protocol, so that no handler can forget the check.
import { abortable, MosaikError } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import type { Connection, Stream, StreamMuxer } from '@libp2p/interface'
import { MAX_HELD, type ConnectionManager } from './manager.ts'
import type { NetworkMetrics } from '../metrics.ts'
import { withOverrides, type NodeComponents } from '../host.ts'
import { OBSERVED_ADDRESS_PROTOCOL } from '../nat/observed-address.ts'
import { PUBLIC_PROTOCOL } from '../rendezvous/kad/config.ts'
import { CONTROL_PROTOCOL, PORTS_PROTOCOL } from './control-stream.ts'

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

/** Puts a new connection behind the gate. It must be called before any service of libp2p learns of the connection. */
export function gateConnection(connection: Connection, init: GateInit): void {
  // A node that still admits peers without a secret only delays its outbound streams until after the hello, because an
  // acceptor that requires a secret would refuse them earlier.
  if (init.isOpen && connection.direction === 'inbound') return
  gateOutboundStreams(connection, init)
  if (init.isOpen) return
  restrictProtocols(connection, init)
  if (connection.direction === 'outbound') holdInboundStreams(connection, init)
}

/** Resolves when the handshake on this connection has succeeded or failed. */
async function handshakeEnd(connection: Connection, connections: ConnectionManager): Promise<void> {
  await Promise.resolve() // The `PeerConnection` is created later in the same event.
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

/** Gives the connection its own view of the registrar. A peer that has not proven the secret cannot even list the other protocols. */
function restrictProtocols(connection: Connection, { connections }: GateInit): void {
  const isServed = (protocol: string): boolean => {
    if (connections.peerConnectionOf(connection)?.isProven === true) return true
    // A verified peer asks for its observed address on a second connection, without a hello.
    if (protocol === OBSERVED_ADDRESS_PROTOCOL) return connections.current(connection.remotePeer.toString() as PeerId) !== undefined
    return HANDSHAKE.includes(protocol)
  }
  const internals = connection as unknown as ConnectionInternals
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
 * Holds inbound streams until the handshake has ended. The acceptor may open streams right after its ack, and they may
 * arrive before it.
 */
function holdInboundStreams(connection: Connection, { connections, metrics }: GateInit): void {
  const { muxer, onIncomingStream } = connection as unknown as ConnectionInternals
  const held: CustomEvent<Stream>[] = []
  const hold = (event: CustomEvent<Stream>): void => {
    if (held.length < MAX_HELD) return void held.push(event)
    metrics.streamRefused('unverified').add()
    event.detail.abort(new Error('the connection is not verified'))
  }
  muxer.removeEventListener('stream', onIncomingStream)
  muxer.addEventListener('stream', hold)
  void handshakeEnd(connection, connections).then(() => {
    muxer.removeEventListener('stream', hold)
    muxer.addEventListener('stream', onIncomingStream)
    for (const event of held.splice(0)) if (event.detail.status === 'open') onIncomingStream(event)
  })
}
