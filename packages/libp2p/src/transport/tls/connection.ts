import { AbstractMultiaddrConnection } from '@libp2p/utils'
import type { Logger, MessageStreamDirection, PeerId, StreamMuxerFactory } from '@libp2p/interface'
import { systemClock } from '@mosaik/core/system'
import type { TLSSocket } from 'node:tls'
import { MuxFrameType, MUX_HEADER_BYTES } from '../mux/frames.ts'
import { Mux } from '../mux/mux.ts'
import { tcpAnswers } from '../probes.ts'
import { PipeMuxer } from '../../stream/pipe-muxer.ts'
import { tlsAddress } from './address.ts'
import { KeepAlive } from './keep-alive.ts'

/** What TLS agrees on (ALPN), with the version of the frames. */
export const MUX_PROTOCOL = 'mosaik-mux/1'
/** The kernel asks an idle peer whether it is there: after this time, ms, */
const KEEP_ALIVE_MS = 1000
/** and so many times in vain. */
const KEEP_ALIVE_TRIES = 3
/** A host that can be reached answers within this time, ms. */
const PROBE_MS = 900

/** Has the kernel end the socket when the peer's machine is gone. */
export function enableTcpKeepAlive(socket: TLSSocket): void {
  socket.setKeepAlive(true, KEEP_ALIVE_MS, KEEP_ALIVE_MS, KEEP_ALIVE_TRIES)
}

/** Told when a busy connection that this node has dialled falls silent. */
export type OnStalled = (connection: TlsConnection) => void

export interface TlsConnectionInit {
  readonly socket: TLSSocket
  readonly direction: MessageStreamDirection
  /** Whom the certificate has proven to be at the other end. */
  readonly remotePeer: PeerId
  readonly log: Logger
  readonly onStalled?: OnStalled | undefined
}

/** A connection over TLS as libp2p's upgrader takes it: authenticated and multiplexed already. */
export class TlsConnection extends AbstractMultiaddrConnection {
  readonly remotePeer: PeerId
  readonly #socket: TLSSocket
  readonly #mux: Mux
  readonly #keepAlive: KeepAlive

  constructor({ socket, direction, remotePeer, log, onStalled }: TlsConnectionInit) {
    const { remoteAddress: host = '', remotePort: port = 0 } = socket
    super({ remoteAddr: tlsAddress(host, port).encapsulate(`/p2p/${remotePeer}`), direction, log })
    if (socket.destroyed) throw new Error('the connection closed at once')
    this.remotePeer = remotePeer
    this.#socket = socket
    const isDialer = direction === 'outbound'
    const keepAlive = new KeepAlive({
      clock: systemClock,
      isDialer,
      ask: () => this.#mux.mark(),
      onStalled: () => onStalled?.(this),
      onSilent: () => {
        if (isDialer) this.#probe(host, port).catch((error: unknown) => log.error('a probe failed: %e', error))
      },
    })
    this.#keepAlive = keepAlive
    this.#mux = new Mux({
      isDialer,
      now: () => performance.now(),
      write: (bytes, done) => {
        keepAlive.sent()
        socket.write(bytes, done)
      },
      onFailure: (error) => this.abort(error),
    })
    socket.setNoDelay(true)
    enableTcpKeepAlive(socket)
    socket.on('data', (chunk: Buffer) => {
      // A mark alone is the peer's own question, which also arrives over a path that is blocked in the other direction.
      if (chunk.length !== MUX_HEADER_BYTES || chunk[0] !== MuxFrameType.Mark) keepAlive.received()
      this.#mux.push(chunk)
    })
    socket.on('end', () => socket.destroy()) // The kernel tells it also of a process that was killed.
    socket.on('error', (error) => this.#gone(error))
    socket.on('close', () => {
      keepAlive.stop()
      this.#gone()
    })
  }

  /** The peer was asked for a sign of life, and has not been heard since. */
  get isSilent(): boolean {
    return this.#keepAlive.isSilent
  }

  get muxerFactory(): StreamMuxerFactory {
    const source = this.#mux
    return {
      protocol: MUX_PROTOCOL,
      createStreamMuxer: (connection) => new PipeMuxer({ protocol: MUX_PROTOCOL, source, connection, log: this.log }),
    }
  }

  override sendData(): never {
    throw new Error('bytes travel on the streams of a connection')
  }

  override sendReset(): void {
    this.#socket.destroy()
  }

  override async sendClose(): Promise<void> {
    this.#socket.destroySoon()
  }

  // Flow control is the streams' own.
  override sendPause(): void {}
  override sendResume(): void {}

  /** Ends a connection whose path is dead, which TCP itself takes a quarter of an hour for while something is under way. */
  async #probe(host: string, port: number): Promise<void> {
    if (!(await tcpAnswers(host, port, PROBE_MS)) && this.isSilent) this.abort(new Error(`${host} does not answer any more`))
  }

  #gone(error: Error = new Error('the connection was lost')): void {
    this.#mux.end(error)
    this.onTransportClosed()
  }
}
