import { MosaikError } from '@mosaik/core'
import type { ByteStream, Clock, Logger } from '@mosaik/core'
import { StreamLimits } from '@mosaik/core/internal'
import type { Stream } from '@libp2p/interface'
import type { NetworkMetrics } from '../metrics.ts'
import type { PeerConnection } from './peer-connection.ts'
import { createByteStream, type OpenStream } from '../stream/byte-stream.ts'
import { duplexOf } from '../stream/libp2p-duplex.ts'

/** Time after which an inbound stream without a reader is reset, ms. */
const UNREAD_MS = 10_000
const SWEEP_MS = 1000

export interface OpenStreamsInit {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: NetworkMetrics
  /** Called when a stream has closed or its reader has reached the end. */
  readonly onProgress: (conn: PeerConnection) => void
}

/** The open streams of an endpoint, and the handlers for inbound streams. */
export class OpenStreams {
  readonly #init: OpenStreamsInit
  readonly #handlers = new Map<string, (stream: ByteStream) => void>()
  /**
   * The streams to which no reader has been attached yet, oldest first. Each maps to its deadline: a stream that still
   * has no reader at that time is reset.
   */
  readonly #unread = new Map<OpenStream, number>()
  readonly #limits: StreamLimits
  #cancelSweep: (() => void) | undefined

  constructor(init: OpenStreamsInit) {
    this.#init = init
    this.#limits = new StreamLimits(init.logger)
  }

  handles(protocol: string): boolean {
    return this.#handlers.has(protocol)
  }

  handle(protocol: string, accept: (stream: ByteStream) => void): void {
    this.#handlers.set(protocol, accept)
  }

  unhandle(protocol: string): void {
    this.#handlers.delete(protocol)
  }

  /** Opens a stream with `open`, and tracks it. Rejects at once at a limit. */
  async outbound(conn: PeerConnection, protocol: string, open: () => Promise<Stream>): Promise<ByteStream> {
    const refusal = this.#limits.refusal(conn, conn.peer, protocol, 'outbound')
    if (refusal !== undefined) throw new MosaikError('ERR_UNREACHABLE', refusal.message)
    const release = this.#limits.count(conn, protocol, 'outbound')
    try {
      return this.#track(conn, protocol, await open(), 'outbound')
    } finally {
      release() // a tracked stream counts by itself
    }
  }

  /** Passes a stream that a verified peer has opened to the protocol's handler, or refuses it. */
  inbound(conn: PeerConnection, protocol: string, stream: Stream): void {
    const accept = this.#handlers.get(protocol)
    if (accept === undefined) return this.#refuse(stream, 'unhandled', `this node does not serve the protocol ${protocol}`)
    const refusal = this.#limits.refusal(conn, conn.peer, protocol, 'inbound')
    if (refusal !== undefined) return this.#refuse(stream, refusal.reason, refusal.message)
    const opened = this.#track(conn, protocol, stream, 'inbound')
    try {
      accept(opened)
    } catch (error) {
      this.#init.logger.error('the stream handler of %s threw: %s', protocol, (error as Error)?.stack ?? error)
      this.#init.metrics.streamRefused('handler-threw').add()
      opened.abort(error)
      return
    }
    if (!opened.attached) this.#watchUnread(opened)
  }

  close(): void {
    this.#cancelSweep?.()
    this.#unread.clear()
    this.#handlers.clear()
  }

  #track(conn: PeerConnection, protocol: string, stream: Stream, direction: 'inbound' | 'outbound'): OpenStream {
    const duplex = duplexOf(stream)
    const { ingress: total, egress } = this.#init.metrics
    const ingress = {
      add: (bytes = 0): void => {
        conn.receivedBytes += bytes
        total.add(bytes)
      },
    }
    const progress = (): void => this.#init.onProgress(conn)
    const onBug = (error: unknown): void =>
      this.#init.logger.error('the reader of a stream for protocol %s threw: %s', protocol, (error as Error)?.stack ?? error)
    const opened = createByteStream({ peerId: conn.peer, protocol, direction, duplex, ingress, egress, onEnd: progress, onBug })
    const release = this.#limits.count(conn, protocol, direction)
    conn.streams.add(opened)
    duplex.watch(() => {
      conn.streams.delete(opened)
      release()
      this.#unread.delete(opened)
      progress()
    })
    return opened
  }

  #refuse(stream: Stream, reason: string, message: string): void {
    this.#init.metrics.streamRefused(reason).add()
    this.#init.logger.info('refused a stream: %s', message)
    stream.abort(new MosaikError('ERR_CLOSED', message))
  }

  #watchUnread(stream: OpenStream): void {
    this.#unread.set(stream, this.#init.clock.monotonic() + UNREAD_MS)
    this.#cancelSweep ??= this.#init.clock.after(SWEEP_MS, () => this.#sweep())
  }

  /** Resets the streams that have had no reader for `UNREAD_MS`. */
  #sweep(): void {
    this.#cancelSweep = undefined
    const now = this.#init.clock.monotonic()
    for (const [stream, due] of this.#unread) {
      if (stream.attached) this.#unread.delete(stream)
      else if (due > now) break
      else {
        this.#unread.delete(stream)
        this.#init.metrics.streamRefused('unread').add()
        this.#init.logger.info('a stream from %s for protocol %s was not read within %d ms', stream.peerId, stream.protocol, UNREAD_MS)
        stream.abort(new MosaikError('ERR_TIMEOUT', `the stream was not read within ${UNREAD_MS} ms`))
      }
    }
    if (this.#unread.size > 0) this.#cancelSweep = this.#init.clock.after(SWEEP_MS, () => this.#sweep())
  }
}
