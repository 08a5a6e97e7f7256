import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { ComponentLogger, CreateListenerOptions, Logger } from '@libp2p/interface'
import { type TlsIdentity, verifyCertificate } from './certificate.ts'
import { MUX_PROTOCOL, TlsConnection } from './connection.ts'

/** Timeout of a TLS handshake, ms. */
export const HANDSHAKE_MS = 10_000
/** Maximum number of half-open handshakes per listener. Further connections are refused. */
export const MAX_HANDSHAKES = 1024

export interface TlsAcceptorInit {
  readonly identity: () => Promise<TlsIdentity>
  readonly logger: ComponentLogger
  readonly options: CreateListenerOptions
  /** Defaults: `HANDSHAKE_MS` and `MAX_HANDSHAKES`. */
  readonly handshakeMs?: number
  readonly maxHandshakes?: number
}

/** Performs the TLS handshake on inbound TCP sockets, and passes the resulting connections to libp2p. */
export class TlsAcceptor {
  readonly #init: TlsAcceptorInit
  readonly #log: Logger
  readonly #closing = new AbortController()
  readonly #sockets = new Set<Socket>()
  #server: Promise<Server> | undefined
  #handshakes = 0

  constructor(init: TlsAcceptorInit) {
    this.#init = init
    this.#log = init.logger.forComponent('libp2p:mosaik:tls:listener')
  }

  /**
   * The TLS server that performs the handshakes. It does not listen on a port; sockets are passed to it. The server and
   * its certificate are created when the first socket arrives.
   */
  get server(): Promise<Server> {
    return (this.#server ??= this.#start())
  }

  /** Takes over a socket, including any bytes that it has already received. */
  async accept(socket: Socket): Promise<void> {
    try {
      const server = await this.server
      if (!socket.destroyed) server.emit('connection', socket)
    } catch (error) {
      this.#log.error('could not accept a TLS connection: %e', error)
      socket.destroy()
    }
  }

  /** Closes all connections that this acceptor has accepted. */
  close(): void {
    this.#closing.abort()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #start(): Promise<Server> {
    const { options } = await this.#init.identity()
    const server = createServer({
      ...options,
      requestCert: true,
      rejectUnauthorized: false, // Certificates are self-signed; `verifyCertificate` checks them.
      handshakeTimeout: this.#init.handshakeMs ?? HANDSHAKE_MS,
      ALPNProtocols: [MUX_PROTOCOL],
    })
    server.on('connection', (socket: Socket) => this.#onSocket(socket))
    server.on('secureConnection', (socket) => {
      this.#handshakes--
      void this.#onSecure(socket)
    })
    server.on('tlsClientError', (error, socket) => {
      this.#handshakes--
      this.#log.trace('an inbound TLS handshake failed: %s', error.message)
      socket.destroy() // Destroy the socket, because node:tls leaves it open after a handshake timeout.
    })
    server.on('error', (error) => this.#log.error('the TLS server socket failed: %e', error))
    return server
  }

  #onSocket(socket: Socket): void {
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    this.#handshakes++
    const { maxHandshakes = MAX_HANDSHAKES } = this.#init
    if (this.#handshakes <= maxHandshakes && !this.#closing.signal.aborted) return
    this.#log.trace('refused a TLS connection: the limit of %d unfinished handshakes is reached, or the listener is closing', maxHandshakes)
    socket.destroy()
  }

  async #onSecure(socket: TLSSocket): Promise<void> {
    socket.on('error', (error) => this.#log.trace('an inbound TLS connection failed: %s', error.message))
    try {
      if (socket.alpnProtocol !== MUX_PROTOCOL)
        throw new Error(`the peer did not offer the ALPN protocol ${MUX_PROTOCOL} in its TLS handshake`)
      const remotePeer = await verifyCertificate(socket.getPeerX509Certificate())
      const connection = new TlsConnection({ socket, direction: 'inbound', remotePeer, log: this.#log })
      const { muxerFactory } = connection
      const { signal } = this.#closing
      await this.#init.options.upgrader
        .upgradeInbound(connection, { skipEncryption: true, skipProtection: true, remotePeer, muxerFactory, signal })
        .catch((error: Error) => connection.abort(error))
    } catch (error) {
      this.#log.trace('refused a TLS connection: %s', (error as Error).message)
      socket.destroy()
    }
  }
}
