import { MosaikError } from '../../check/error.ts'
import type { PeerId } from '../../id/types.ts'
import type { Logger } from '../../log/logger.ts'
import type { ByteSink, ByteStream } from '../../net/endpoint.ts'
import { webFaces, type WebFaces } from '../../net/web-streams.ts'
import type { SimHost } from './host.ts'

/** An object that several packets share so that they arrive in the order in which they were sent. */
export interface PacketOrder {
  /** Arrival time of the latest packet, in microseconds. */
  last: number
}

/** The part of a connection end that its streams use. */
export interface StreamConnection {
  readonly host: SimHost
  readonly logger: Logger
  readonly remotePeer: PeerId
  /** Sends a message to the stream with this id at the other end. The message is dropped if that stream has closed. */
  toStream(id: number, message: StreamMessage): void
  forget(id: number): void
}

export interface StreamMessage {
  readonly kind: string
  readonly order: PacketOrder
  readonly bytes?: Uint8Array
  readonly deliver: (far: SimStream) => void
}

/** Maximum number of in-flight or unread bytes per direction, like the flow-control window of a QUIC stream. */
const STREAM_WINDOW_BYTES: number = 256 * 1024
const PIECE_BYTES = 64 * 1024
const HIGH_WATER_BYTES = 64 * 1024
/** The stream is aborted if a writer that ignores backpressure queues more than this many bytes. */
const MAX_QUEUED_BYTES = 64 * 1024 * 1024

/** One end of a simulated stream. */
export class SimStream implements ByteStream {
  readonly peerId: PeerId
  readonly protocol: string
  readonly direction: 'inbound' | 'outbound'
  /** The object that the simulated network uses to deliver this end's packets in the order in which they were sent. */
  readonly order: PacketOrder = { last: 0 }
  readonly id: number
  readonly #connection: StreamConnection
  /** Settles the endpoint's `open` call when the peer accepts or refuses the stream. */
  #opening: PromiseWithResolvers<ByteStream> | undefined
  #sink: ByteSink | undefined
  readonly #web: WebFaces = webFaces(this)

  #queue: Uint8Array[] = []
  #queued = 0
  #window = STREAM_WINDOW_BYTES
  #backpressured = false
  #ending = false
  #endSent = false

  #inbox: Uint8Array[] = []
  #uncredited = 0
  #paused = false
  #flushing = false
  #remoteEnded = false
  #endDelivered = false

  #closed: { readonly error: Error | undefined } | undefined
  #closeDelivered = false

  constructor(connection: StreamConnection, id: number, protocol: string, direction: 'inbound' | 'outbound') {
    this.#connection = connection
    this.id = id
    this.peerId = connection.remotePeer
    this.protocol = protocol
    this.direction = direction
  }

  get #host(): SimHost {
    return this.#connection.host
  }

  /** True if everything passed to `send` has been transmitted. */
  get isFlushed(): boolean {
    return this.#queue.length === 0 && (!this.#ending || this.#endSent)
  }

  attach(sink: ByteSink): void {
    if (this.#sink !== undefined) throw new MosaikError('ERR_ALREADY_EXISTS', `the ${this.protocol} stream already has a reader`)
    this.#sink = sink
    this.#deliverSoon()
  }

  send(chunk: Uint8Array, done?: () => void): boolean {
    if (this.#closed !== undefined || this.#ending) return false
    if (chunk.length > 0) this.#queue.push(done === undefined ? new Uint8Array(chunk) : chunk)
    this.#queued += chunk.length
    this.#pump()
    if (this.#queued > MAX_QUEUED_BYTES)
      this.abort(
        new MosaikError(
          'ERR_TOO_LARGE',
          `more than ${MAX_QUEUED_BYTES} bytes are queued for sending; wait for onDrain after send() returns false`,
        ),
      )
    if (this.#queued > HIGH_WATER_BYTES) this.#backpressured = true
    return !this.#backpressured
  }

  end(): void {
    if (this.#closed !== undefined || this.#ending) return
    this.#ending = true
    this.#pump()
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    if (!this.#paused) return
    this.#paused = false
    this.#deliverSoon()
  }

  abort(reason?: unknown): void {
    if (this.#closed !== undefined) return
    // The reset is not ordered with the stream's other packets, so it can overtake data.
    this.#connection.toStream(this.id, { kind: 'reset', order: { last: 0 }, deliver: (far) => far.#resetByPeer() })
    this.finish(reason instanceof Error ? reason : new MosaikError('ERR_CLOSED', `the ${this.protocol} stream was aborted by this node`))
  }

  get readable(): ReadableStream<Uint8Array> {
    return this.#web.readable
  }
  get writable(): WritableStream<Uint8Array> {
    return this.#web.writable
  }

  /** Closes this end immediately, without notifying the peer. */
  finish(error: Error | undefined): void {
    if (this.#closed !== undefined) return
    this.#closed = { error }
    this.#queue = []
    this.#queued = 0
    if (error !== undefined) this.#inbox = []
    this.#connection.forget(this.id)
    this.#opening?.reject(unreachable(this, error))
    this.#deliverSoon()
  }

  /** Resolves with this stream when the peer accepts it. Rejects with `ERR_UNREACHABLE` if the stream closes first. */
  answered(): Promise<ByteStream> {
    this.#opening = Promise.withResolvers()
    return this.#opening.promise
  }

  /** Notifies the dialer that its stream was accepted. */
  accepted(): void {
    this.#connection.toStream(this.id, { kind: 'opened', order: this.order, deliver: (far) => far.#opened() })
  }

  #opened(): void {
    this.#opening?.resolve(this)
    this.#opening = undefined
  }

  #resetByPeer(): void {
    this.finish(new MosaikError('ERR_CLOSED', `the ${this.protocol} stream was reset by ${this.peerId}`))
  }

  #receive(chunk: Uint8Array): void {
    if (this.#closed !== undefined) return
    this.#inbox.push(chunk)
    this.#deliver()
  }

  #receiveEnd(): void {
    this.#remoteEnded = true
    this.#deliver()
  }

  #receiveCredit(bytes: number): void {
    this.#window += bytes
    this.#pump()
    if (!this.#backpressured || this.#queued > HIGH_WATER_BYTES / 2) return
    this.#backpressured = false
    this.#callSink((sink) => sink.onDrain())
  }

  #pump(): void {
    while (this.#queue.length > 0 && this.#window > 0) {
      const chunk = this.#queue[0] as Uint8Array
      const size = Math.min(chunk.length, this.#window, PIECE_BYTES)
      const piece = new Uint8Array(chunk.subarray(0, size)) // copied, so that the receiver cannot see later changes to the original
      if (size === chunk.length) this.#queue.shift()
      else this.#queue[0] = chunk.subarray(size)
      this.#window -= size
      this.#queued -= size
      this.#connection.toStream(this.id, { kind: 'data', order: this.order, bytes: piece, deliver: (far) => far.#receive(piece) })
    }
    if (this.#ending && !this.#endSent && this.#queue.length === 0) {
      this.#endSent = true
      this.#connection.toStream(this.id, { kind: 'end', order: this.order, deliver: (far) => far.#receiveEnd() })
      this.#closeWhenEnded()
    }
  }

  #deliverSoon(): void {
    if (this.#flushing) return
    this.#flushing = true
    this.#host.endOfTurn(() => {
      this.#flushing = false
      this.#deliver()
    })
  }

  /** Delivers the pending events to the sink, in order: data, then the end, then the close. */
  #deliver(): void {
    if (this.#sink === undefined) return
    while (this.#inbox.length > 0 && !this.#paused) {
      const chunk = this.#inbox.shift() as Uint8Array
      this.#uncredited += chunk.length
      this.#callSink((sink) => this.#handOver(sink, chunk))
    }
    this.#returnCredit()
    if (this.#remoteEnded && !this.#endDelivered && this.#inbox.length === 0 && this.#closed === undefined) {
      this.#endDelivered = true
      this.#callSink((sink) => sink.onEnd())
      this.#closeWhenEnded()
    }
    if (this.#closed !== undefined && !this.#closeDelivered) {
      this.#closeDelivered = true
      const { error } = this.#closed
      this.#callSink((sink) => sink.onClose(error))
    }
  }

  /** Delivers a chunk, sometimes split in two, so that readers cannot rely on the boundaries of `send` calls. */
  #handOver(sink: ByteSink, chunk: Uint8Array): void {
    const cut = chunk.length > 1 && this.#host.prng.uint32() % 16 === 0 ? 1 + (this.#host.prng.uint32() % (chunk.length - 1)) : 0
    if (cut === 0) return sink.onData(chunk)
    this.#inbox.unshift(chunk.subarray(cut))
    this.#uncredited -= chunk.length - cut
    sink.onData(chunk.subarray(0, cut))
  }

  #returnCredit(): void {
    const bytes = this.#uncredited
    if (bytes < STREAM_WINDOW_BYTES / 2 || this.#closed !== undefined) return
    this.#uncredited = 0
    this.#connection.toStream(this.id, { kind: 'credit', order: this.order, deliver: (far) => far.#receiveCredit(bytes) })
  }

  #closeWhenEnded(): void {
    if (this.#endSent && this.#endDelivered) this.finish(undefined)
  }

  #callSink(call: (sink: ByteSink) => void): void {
    try {
      call(this.#sink as ByteSink)
    } catch (error) {
      this.#connection.logger.error('the reader of a %s stream threw, so the stream was aborted: %o', this.protocol, error)
      this.abort(error)
    }
  }
}

function unreachable(stream: SimStream, cause: unknown): MosaikError {
  const why = cause instanceof Error ? `: ${cause.message}` : ''
  return new MosaikError('ERR_UNREACHABLE', `${stream.peerId} did not accept a ${stream.protocol} stream${why}`, { cause })
}
