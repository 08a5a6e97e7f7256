import { AbstractMultiaddrConnection } from '@libp2p/utils'
import type { Logger, MessageStreamDirection, PeerId, StreamMuxerFactory } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { CODE_P2P, multiaddr } from '@multiformats/multiaddr'
import type { NativeConnection } from './native.ts'
import { PipeMuxer } from '../../stream/pipe-muxer.ts'
import { quicStreams } from './pipe.ts'

/** A QUIC connection for libp2p's upgrader. It is already authenticated and multiplexed. */
export class QuicConnection extends AbstractMultiaddrConnection {
  readonly #native: NativeConnection

  constructor(native: NativeConnection, direction: MessageStreamDirection, log: Logger) {
    super({ remoteAddr: multiaddr(native.remoteMultiaddr()), direction, log })
    this.#native = native
    const gone = (): void => this.onTransportClosed()
    native.closed().then(gone, gone)
  }

  /** The peer id that the TLS handshake has authenticated. */
  get remotePeer(): PeerId {
    const id = this.remoteAddr.getComponents().findLast((part) => part.code === CODE_P2P)?.value
    if (id === undefined) throw new Error(`the remote address of a QUIC connection has no peer id: ${this.remoteAddr}`)
    return peerIdFromString(id)
  }

  get muxerFactory(): StreamMuxerFactory {
    const source = quicStreams(this.#native)
    const protocol = 'quic'
    return { protocol, createStreamMuxer: (connection) => new PipeMuxer({ protocol, source, connection, log: this.log }) }
  }

  override sendData(): never {
    throw new Error('cannot send on a QUIC connection itself; open a stream')
  }

  override sendReset(): void {
    this.#native.abort()
  }

  override async sendClose(): Promise<void> {
    this.#native.abort()
  }

  // These do nothing, because QUIC has its own flow control per stream and per connection.
  override sendPause(): void {}
  override sendResume(): void {}
}
