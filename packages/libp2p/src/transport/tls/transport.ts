import { once } from 'node:events'
import { connect as connectTcp, type Socket } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import {
  type ComponentLogger,
  type Connection,
  type CreateListenerOptions,
  type DialTransportOptions,
  type Listener,
  type PrivateKey,
  serviceCapabilities,
  type Transport,
  transportSymbol,
  type Upgrader,
} from '@libp2p/interface'
import { CODE_P2P, type Multiaddr } from '@multiformats/multiaddr'
import { dnsAnswers } from '../../dial/dns.ts'
import { isNear } from '../../dial/logic/dial-order.ts'
import { TlsAcceptor } from './acceptor.ts'
import { isTlsAddress, socketAddressOf } from './address.ts'
import { createTlsIdentity, type TlsIdentity, verifyCertificate } from './certificate.ts'
import { enableTcpKeepAlive, MUX_PROTOCOL, type OnStalled, TlsConnection } from './connection.ts'
import { TlsListener } from './listener.ts'

export interface TlsComponents {
  readonly privateKey: PrivateKey
  readonly logger: ComponentLogger
  readonly upgrader: Upgrader
}

export interface TlsDialOptions {
  /** Called if the handshake makes no progress although the peer's process is not busy. */
  readonly onHandshakeStalled?: (() => void) | undefined
}

/**
 * Timeout for connecting over TCP to a host on this machine or in a private network, ms. Such a host normally answers
 * much sooner. If it does not, either TCP is blocked or QUIC is the better transport for that host.
 */
export const NEAR_MS = 250
const NEAR_STEPS = 5
const STEP_MS = NEAR_MS / NEAR_STEPS

/**
 * Creates the transport for TLS over TCP with Mosaik's own multiplexer. Between nearby machines it is much faster than
 * QUIC.
 */
export function tls(onStalled?: OnStalled): (components: TlsComponents) => SecureTransport {
  return (components) => new TlsTransport(components, onStalled)
}

export interface SecureTransport extends Transport {
  /** Creates an acceptor for sockets that another listener has accepted. */
  acceptor(options: CreateListenerOptions): TlsAcceptor
}

class TlsTransport implements SecureTransport {
  readonly [Symbol.toStringTag]: string = 'tls'
  readonly [transportSymbol] = true as const
  readonly [serviceCapabilities]: string[] = ['@libp2p/transport']
  readonly #components: TlsComponents
  readonly #onStalled: OnStalled | undefined
  #identity: Promise<TlsIdentity> | undefined

  constructor(components: TlsComponents, onStalled: OnStalled | undefined) {
    this.#onStalled = onStalled
    this.#components = components
  }

  listenFilter(addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter((address) => isTlsAddress(address))
  }

  dialFilter(addresses: Multiaddr[]): Multiaddr[] {
    return this.listenFilter(addresses)
  }

  createListener(options: CreateListenerOptions): Listener {
    return new TlsListener(this.acceptor(options))
  }

  acceptor(options: CreateListenerOptions): TlsAcceptor {
    return new TlsAcceptor({ identity: () => this.#own(), logger: this.#components.logger, options })
  }

  async dial(address: Multiaddr, { signal, upgrader, onHandshakeStalled }: DialTransportOptions & TlsDialOptions): Promise<Connection> {
    signal.throwIfAborted()
    await dnsAnswers(address, signal)
    const identity = await this.#own()
    signal.throwIfAborted()
    const { host, port, family } = socketAddressOf(address)
    const socket = connect({
      host,
      port,
      ...(family !== 0 && { family }),
      secureContext: identity.context,
      rejectUnauthorized: false, // Certificates are self-signed; `verifyCertificate` checks them.
      ALPNProtocols: [MUX_PROTOCOL],
    })
    try {
      if (isNear(address.toString())) expectSoon(socket)
      if (onHandshakeStalled !== undefined) socket.once('connect', () => detectStall(socket, host, port, onHandshakeStalled))
      await secured(socket, signal)
      const remotePeer = await verifyCertificate(socket.getPeerX509Certificate())
      const expected = address.getComponents().findLast((part) => part.code === CODE_P2P)?.value
      if (expected !== undefined && expected !== remotePeer.toString())
        throw new Error(`a different peer answered at that address: ${remotePeer}`)
      const log = this.#components.logger.forComponent('libp2p:mosaik:tls')
      const connection = new TlsConnection({ socket, direction: 'outbound', remotePeer, log, onStalled: this.#onStalled })
      const { muxerFactory } = connection
      return await upgrader.upgradeOutbound(connection, { skipEncryption: true, skipProtection: true, remotePeer, muxerFactory, signal })
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  #own(): Promise<TlsIdentity> {
    this.#identity ??= createTlsIdentity(this.#components.privateKey)
    return this.#identity
  }
}

function expectSoon(socket: Socket): void {
  const check = (): void => {
    if (socket.connecting) socket.destroy(new Error(`no answer over TCP within ${NEAR_MS} ms`))
  }
  // Count the timeout in several short timer steps, so that a blocked event loop does not cause a false timeout.
  //
  // If the socket connects while the event loop is blocked, the runtime reports that only a few iterations after the
  // block. A single long timer would be overdue by then, so `check` would run first and destroy the socket. With steps,
  // even a long block uses up only one step. The remaining steps give the runtime time to report the connection.
  //
  // A single timer followed by one `setImmediate` would be enough for Node, but Deno needs more event-loop iterations.
  let steps = 0
  const timer = setInterval(() => ++steps === NEAR_STEPS && setImmediate(check), STEP_MS)
  socket.once('connect', () => clearInterval(timer)).once('close', () => clearInterval(timer))
}

/**
 * Calls `onStalled` if a TLS handshake is stuck because the network path drops its large packets.
 *
 * A timeout alone cannot detect this, because a handshake is also late when the peer is merely busy. To tell the two
 * cases apart:
 * 1. This function opens a second TCP connection to the peer, and ends it at once.
 * 2. It waits until the peer closes that connection too. The peer serves its sockets in order, so by then it has
 *    responded to the handshake, if the handshake reached it.
 * 3. If the handshake is still pending, the peer is not just busy: the handshake's packets were lost.
 */
function detectStall(socket: TLSSocket, host: string, port: number, onStalled: () => void): void {
  enableTcpKeepAlive(socket)
  let isOver = false
  let probe: Socket | undefined
  let timer: NodeJS.Timeout | undefined
  // Runs `task` after `ms`, unless the handshake has ended by then. If this process was busy, the peer's response may
  // already have arrived unread when the timer fires. `setImmediate` lets Node read it first.
  const ifLate = (ms: number, task: () => void): void => {
    if (!isOver) timer = setTimeout(() => setImmediate(() => isOver || task()), ms)
  }
  const stop = (): void => {
    isOver = true
    clearTimeout(timer)
    probe?.destroy()
  }
  socket.once('secureConnect', stop).once('close', stop)
  ifLate(NEAR_MS - STEP_MS, () => {
    probe = connectTcp({ host, port }).end().resume()
    probe.on('error', () => undefined).once('close', () => ifLate(STEP_MS, onStalled))
    expectSoon(probe)
  })
}

/** Waits for the TLS handshake, and checks that both sides have agreed on the multiplexer by ALPN. */
async function secured(socket: TLSSocket, signal: AbortSignal): Promise<void> {
  // Errors need no handling here: during the handshake `once` rejects with them, and later they close the connection.
  socket.on('error', () => undefined)
  try {
    await once(socket, 'secureConnect', { signal })
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  }
  if (socket.alpnProtocol !== MUX_PROTOCOL) throw new Error('the peer speaks TLS, but did not select the Mosaik multiplexer by ALPN')
}
