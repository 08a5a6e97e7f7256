import { MosaikError, sleep } from '@mosaik/core'
import type { Clock, Logger, PeerId } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import type { Libp2p } from 'libp2p'
import { raceSignal } from 'race-signal'
import type { DialAddressBook } from '../dial/logic/address-book.ts'
import { dialOrder, isTcpText } from '../dial/logic/dial-order.ts'
import { udpAddresses } from '../transport/quic/address.ts'
import type { OwnQuic } from '../transport/quic/transport.ts'
import { quicOf } from '../nat/observed-address.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { TransportSelector } from './transport-selector.ts'

/** Timeout of one probe of a silent peer, ms. The peer is probed twice: first over QUIC and then over TCP. */
const ANSWER_MS = 1000
/** Maximum number of the peer's QUIC addresses that are probed. */
const MAX_PROBES = 4
/**
 * A protocol that no node serves. This node requests it to test a connection: the peer's refusal proves that data gets
 * through in both directions.
 */
const PROBE_PROTOCOL = '/mosaik/probe'
/** The first line of libp2p's protocol negotiation, which the other side repeats. */
const NEGOTIATION_HEADER = Buffer.from('\x13/multistream/1.0.0\n')

export interface QuicFallbackInit {
  readonly clock: Clock
  readonly logger: Logger
  readonly libp2p: Libp2p
  readonly book: DialAddressBook
  readonly selector: TransportSelector
  /** Aborts when the endpoint closes. */
  readonly signal: AbortSignal
  /** Returns the verified connection to a peer. */
  readonly current: (peer: PeerId) => PeerConnection | undefined
  /** Replaces the connection to a peer by one at this address. */
  readonly upgrade: (peer: PeerId, address: string) => Promise<void>
}

/**
 * Replaces a silent TCP connection with a QUIC connection if only TCP is broken. That happens on a network path that
 * drops large packets: TCP connects, but then carries no data.
 *
 * The function probes the peer over both transports, and switches if only QUIC responds. A peer that is merely busy
 * responds to neither probe, so its connection is kept.
 */
export async function fallBackToQuic(conn: PeerConnection, init: QuicFallbackInit): Promise<void> {
  const { clock, logger, signal } = init
  const { peer, connection } = conn
  if (!isTcpText(connection.remoteAddr.toString())) return
  const address = await answeringQuicAddress(peer, init)
  if (address === undefined || signal.aborted)
    return logger.debug('keeping the silent TCP connection, because %s does not answer over QUIC either', peer)
  const answer = connection.newStream(PROBE_PROTOCOL, { signal }).then(
    () => true,
    () => true,
  )
  if (
    await Promise.race([
      answer,
      sleep(clock, ANSWER_MS, { signal }).then(
        () => false,
        () => true,
      ),
    ])
  )
    return
  logger.warn('the connection to %s moves to %s, because TCP no longer carries data; check the MTU of the path to that peer', peer, address)
  init.selector.avoidTcp(peer)
  if (init.current(peer) === conn) await init.upgrade(peer, address)
  conn.abort(new MosaikError('ERR_TIMEOUT', 'the connection was closed because TCP no longer carries data to the peer, while QUIC does'))
}

async function answeringQuicAddress(peer: PeerId, { book, libp2p, signal: closing }: QuicFallbackInit): Promise<string | undefined> {
  const quic = quicOf(libp2p)
  if (quic === undefined) return undefined
  const signal = AbortSignal.any([closing, AbortSignal.timeout(ANSWER_MS)])
  const addresses = dialOrder(book.get(peer).filter((address) => address.endsWith('/quic-v1'))).slice(0, MAX_PROBES)
  return Promise.any(addresses.map((address) => probe(quic, address, peer, signal).then(() => address))).catch(() => undefined)
}

/**
 * Probes a peer over QUIC, and resolves when the peer has replied on a stream. The reply proves that the peer's event
 * loop is running. A completed QUIC handshake would not prove that, because the peer handles handshakes on another
 * thread.
 */
async function probe(quic: OwnQuic, address: string, peer: PeerId, signal: AbortSignal): Promise<void> {
  const [place] = await udpAddresses(multiaddr(address), signal)
  const connection = await quic.connectTo(place, signal)
  const ask = async (): Promise<void> => {
    if (!connection.remoteMultiaddr().endsWith(`/p2p/${peer}`)) throw new Error('a different peer answered the QUIC probe')
    const stream = await connection.outboundStream()
    await stream.write(NEGOTIATION_HEADER)
    if ((await stream.read(NEGOTIATION_HEADER.length)) === null) throw new Error('the peer ended the QUIC probe stream without responding')
  }
  await raceSignal(ask(), signal).finally(() => connection.abort())
}
