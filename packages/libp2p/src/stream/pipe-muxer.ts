import {
  type AbortOptions,
  type CreateStreamOptions,
  type Logger,
  type MessageStream,
  type MessageStreamDirection,
  type StreamMuxer,
  type StreamMuxerEvents,
  type StreamMuxerStatus,
  TypedEventEmitter,
} from '@libp2p/interface'
import { AbstractStream } from '@libp2p/utils'
import type { Uint8ArrayList } from 'uint8arraylist'
import { type DuplexSink, type Pipe, PipeResetError } from './duplex.ts'

/** A QUIC, TLS or relayed connection, as a source of streams. */
export interface PipeSource {
  /** Bytes of stream data that have arrived, whether or not they have been read. QUIC's binary does not report them. */
  readonly arrivedBytes?: number
  /** Opens a stream. Waits while too many are open; rejects with the signal's reason. */
  open(signal: AbortSignal | undefined): Promise<Pipe>
  /** Calls `onPipe` for each stream that the peer opens, including those opened before this call. */
  accept(onPipe: (pipe: Pipe) => void): void
}

export interface PipeMuxerInit {
  /** Name of the transport's multiplexing protocol. */
  readonly protocol: string
  readonly source: PipeSource
  readonly connection: MessageStream
  readonly log: Logger
}

/**
 * Presents the streams (`Pipe`) of a QUIC, TLS or relayed connection to libp2p as a stream muxer. All streams close
 * when the connection does.
 */
export class PipeMuxer extends TypedEventEmitter<StreamMuxerEvents<PipedStream>> implements StreamMuxer<PipedStream> {
  readonly protocol: string
  streams: PipedStream[] = []
  status: StreamMuxerStatus = 'open'
  readonly #source: PipeSource
  readonly #log: Logger
  #accepting = false

  constructor({ protocol, source, connection, log }: PipeMuxerInit) {
    super()
    this.protocol = protocol
    this.#source = source
    this.#log = log
    connection.addEventListener('close', (event) => this.abort(event.error ?? new Error('the connection is closed')), { once: true })
  }

  get arrivedBytes(): number | undefined {
    return this.#source.arrivedBytes
  }

  // Overridden to start accepting inbound streams when the first `stream` listener is added. Until then, inbound
  // streams wait in the transport.
  override addEventListener(...args: Parameters<TypedEventEmitter<StreamMuxerEvents<PipedStream>>['addEventListener']>): void {
    super.addEventListener(...args)
    if (args[0] !== 'stream' || this.#accepting) return
    this.#accepting = true
    const onPipe = (pipe: Pipe): void => {
      if (this.status === 'open') this.safeDispatchEvent('stream', { detail: this.#wrap(pipe, 'inbound') })
      else pipe.reset(new Error('the connection is closing'))
    }
    // Start accepting streams one microtask later, so that none can bypass Mosaik's check of the network secret. libp2p
    // calls this method while it is still constructing the connection object, and the check is installed on that object
    // only afterwards.
    queueMicrotask(() => this.#source.accept(onPipe))
  }

  async createStream(options?: CreateStreamOptions): Promise<PipedStream> {
    options?.signal?.throwIfAborted()
    const pipe = await this.#source.open(options?.signal)
    if (this.status === 'open') return this.#wrap(pipe, 'outbound')
    const error = new Error('the connection closed while a stream was being opened')
    pipe.reset(error)
    throw error
  }

  async close(options?: AbortOptions): Promise<void> {
    if (this.status !== 'open') return
    this.status = 'closing'
    await Promise.allSettled(this.streams.map((stream) => stream.close(options)))
    this.abort(new Error('the connection is closed'))
  }

  abort(error: Error): void {
    if (this.status === 'closed') return
    this.status = 'closed'
    for (const stream of this.streams.splice(0)) stream.abort(error)
  }

  #wrap(pipe: Pipe, direction: MessageStreamDirection): PipedStream {
    const stream = new PipedStream({ pipe, direction, log: this.#log })
    this.streams.push(stream)
    pipe.watch(() => {
      const at = this.streams.indexOf(stream)
      if (at !== -1) this.streams.splice(at, 1)
    })
    return stream
  }
}

/** Maximum size of one write that libp2p passes to the underlying transport stream, bytes. */
const MAX_WRITE_BYTES = 256 * 1024

interface PipedStreamInit {
  readonly pipe: Pipe
  readonly direction: MessageStreamDirection
  readonly log: Logger
}

type ReadBuffer = { readonly byteLength: number; slice(): Uint8Array; consume(bytes: number): void }

/**
 * Presents a transport stream (`Pipe`) as a libp2p stream, for libp2p's own protocols. Mosaik's protocols use the
 * `Pipe` directly after protocol negotiation, which avoids libp2p's buffers and events.
 */
export class PipedStream extends AbstractStream {
  readonly #pipe: Pipe
  #taken = false

  constructor({ pipe, direction, log }: PipedStreamInit) {
    super({ id: pipe.id, direction, log, maxMessageSize: MAX_WRITE_BYTES })
    this.#pipe = pipe
    pipe.watch(() => {
      if (this.#taken) this.status = 'closed'
    })
    pipe.attach(this.#sink())
  }

  /**
   * Returns the underlying transport stream, paused, for the caller to use directly. From now on this libp2p stream
   * only forwards closes and aborts to the transport stream.
   */
  takePipe(): Pipe {
    this.#taken = true
    const buffer = (this as unknown as { readBuffer: ReadBuffer }).readBuffer
    this.#pipe.detach(buffer.slice())
    buffer.consume(buffer.byteLength)
    return this.#pipe
  }

  override sendData(data: Uint8ArrayList): { sentBytes: number; canSendMore: boolean } {
    const sentBytes = data.byteLength
    return { sentBytes, canSendMore: this.#pipe.send(data.subarray()) }
  }

  override sendReset(error: Error): void {
    this.#pipe.reset(error)
  }

  override async sendCloseWrite(): Promise<void> {
    this.#pipe.end()
  }

  override async sendCloseRead(): Promise<void> {
    this.#pipe.stopReading()
  }

  override sendPause(): void {
    this.#pipe.pause()
  }

  override sendResume(): void {
    this.#pipe.resume()
  }

  override async close(options?: AbortOptions): Promise<void> {
    if (this.#taken) this.#pipe.end()
    else await super.close(options)
  }

  override abort(error: Error): void {
    if (this.#taken) this.#pipe.reset(error)
    else super.abort(error)
  }

  // Resumes the transport stream when a `message` listener is added. That stream stays paused while nobody listens for
  // its data.
  //
  // The check `#pipe in this` is needed because the base class's constructor also calls this method, before `#pipe`
  // exists.
  override addEventListener(...args: Parameters<AbstractStream['addEventListener']>): void {
    super.addEventListener(...args)
    if (args[0] === 'message' && #pipe in this && this.readStatus !== 'paused') this.#pipe.resume()
  }

  #sink(): DuplexSink {
    return {
      onData: (chunk) => {
        this.onData(chunk)
        if (this.listenerCount('message') === 0) this.#pipe.pause()
      },
      onDrain: () => this.safeDispatchEvent('drain'),
      onEnd: () => this.onRemoteCloseWrite(),
      onClosed: (error) => {
        if (this.status !== 'open' && this.status !== 'closing') return
        if (error === undefined) this.onTransportClosed()
        else if (error instanceof PipeResetError) this.onRemoteReset()
        else super.abort(error)
      },
    }
  }
}
