import type { Connection, Stream } from '@libp2p/interface'
import { byteStream } from '@libp2p/utils'
import { MosaikError } from '@mosaik/core'
import type { Libp2p } from 'libp2p'
import { raceSignal } from 'race-signal'
import { componentsOf, type ServiceHost } from '../host.ts'
import type { UdpAddress } from '../transport/quic/address.ts'
import type { NativeConnection } from '../transport/quic/native.ts'
import { isOwnQuic, type OwnQuic } from '../transport/quic/transport.ts'
import { publicUdpAddress } from './public-ip-ranges.ts'

/**
 * Protocol that tells a node its observed address. The server sends the connection's remote address as one line, and
 * ends the stream.
 */
export const OBSERVED_ADDRESS_PROTOCOL = '/mosaik/seen/1.0'
const ANSWER_TIMEOUT = 5_000
const MAX_STREAMS = 4
const MAX_LINE_BYTES = 512
/**
 * The bytes that ask a peer for this node's observed address. They are the two length-prefixed lines with which
 * libp2p's protocol negotiation (multistream-select) selects `OBSERVED_ADDRESS_PROTOCOL`. Both lines are sent in one
 * write.
 */
const QUESTION = Buffer.from(`\x13/multistream/1.0.0\n\x11${OBSERVED_ADDRESS_PROTOCOL}\n`)

/** Serves the protocol that tells a peer the address from which its connection comes. */
export async function serveObservedAddress({ libp2p }: ServiceHost): Promise<{ close(): Promise<void> }> {
  const { registrar } = componentsOf(libp2p)
  const answer = async (stream: Stream, { remoteAddr }: Connection): Promise<void> => {
    const signal = AbortSignal.timeout(ANSWER_TIMEOUT)
    try {
      await byteStream(stream).write(Buffer.from(`${remoteAddr}\n`), { signal })
      await stream.close({ signal })
    } catch (error) {
      stream.abort(error as Error)
    }
  }
  await registrar.handle(OBSERVED_ADDRESS_PROTOCOL, answer, { maxInboundStreams: MAX_STREAMS, runOnLimitedConnection: true })
  return { close: () => registrar.unhandle(OBSERVED_ADDRESS_PROTOCOL) }
}

/** Returns Mosaik's own QUIC transport, or undefined if the node uses libp2p's (option `quic: 'stock'`). */
export function quicOf(libp2p: Libp2p): OwnQuic | undefined {
  return componentsOf(libp2p).transportManager.getTransports().find(isOwnQuic)
}

/**
 * Asks the peer of a connection for this node's address, as the peer sees it.
 *
 * Over QUIC, the existing connection could give an outdated answer: after this node's address has changed, the peer
 * still reports the old address on it. So the request is sent on a new connection, from the UDP socket that this node
 * uses for all its dials.
 *
 * The new connection fails if the peer was reached at a hole-punched port, or if several nodes share the peer's
 * address. The request then falls back to the existing connection.
 */
export async function observedAddress(libp2p: Libp2p, connection: Connection, signal: AbortSignal): Promise<string> {
  const udpAddress = publicUdpAddress(connection.remoteAddr.toString())
  const quic = quicOf(libp2p)
  if (quic !== undefined && udpAddress !== undefined && connection.direction === 'outbound') {
    const seen = await observedAddressAt(quic, udpAddress, connection.remotePeer.toString(), signal).catch(() => undefined)
    if (seen !== undefined) return seen
  }
  const stream = await connection.newStream(OBSERVED_ADDRESS_PROTOCOL, { signal, runOnLimitedConnection: true })
  try {
    const line = await byteStream(stream, { maxBufferSize: MAX_LINE_BYTES }).read({ signal })
    return Buffer.from(line?.subarray() ?? [])
      .toString()
      .trim()
  } finally {
    stream.abort(new MosaikError('ERR_CLOSED', "the stream is no longer needed: the query for this node's observed address has finished"))
  }
}

/**
 * Asks `peer` for this node's observed address: the address from which the peer sees this node's packets arrive. The
 * question goes to `udpAddress`, on a raw QUIC connection that bypasses libp2p.
 */
export async function observedAddressAt(quic: OwnQuic, udpAddress: UdpAddress, peer: string, signal: AbortSignal): Promise<string> {
  const connection = await quic.connectTo(udpAddress, signal)
  try {
    if (!connection.remoteMultiaddr().endsWith(`/p2p/${peer}`))
      throw new MosaikError('ERR_UNREACHABLE', `a different peer answered at that address: ${connection.remoteMultiaddr()}`)
    return await raceSignal(ask(connection), signal)
  } catch (error) {
    if (MosaikError.is(error) || signal.aborted) throw error
    throw new MosaikError('ERR_UNREACHABLE', `${peer} did not report this node's observed address`, {
      cause: error,
    })
  } finally {
    connection.abort()
  }
}

async function ask(connection: NativeConnection): Promise<string> {
  const stream = await connection.outboundStream()
  await stream.write(QUESTION)
  await stream.finishWrite()
  let answer = Buffer.alloc(0)
  for (;;) {
    const chunk = await stream.read(MAX_LINE_BYTES)
    if (chunk === null || answer.length > MAX_LINE_BYTES) break
    answer = Buffer.concat([answer, chunk])
  }
  const [, agreed, seen] = answer.toString().split('\n')
  if (!agreed?.endsWith(OBSERVED_ADDRESS_PROTOCOL) || seen === undefined)
    throw new Error(`the peer sent no valid response to ${OBSERVED_ADDRESS_PROTOCOL}`)
  return seen
}
