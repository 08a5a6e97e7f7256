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

/** The streams of one connection, as its transport gives them. */
export interface PipeSource {
  /** Opens a stream. Waits while too many are open; rejects with the signal's reason. */
  open(signal: AbortSignal | undefined): Promise<Pipe>
  /** Calls `onPipe` for each stream of the peer from now on, also for those that came before. */
  accept(onPipe: (pipe: Pipe) => void): void
}

export interface PipeMuxerInit {
  /** The transport's name for its way of multiplexing. */
  readonly protocol: string
  readonly source: PipeSource
  readonly connection: MessageStream
  readonly log: Logger
}

/** The streams of one connection as libp2p takes them. Every one of them closes when the connection does. */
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

  // Streams are taken once somebody listens for them; until then they wait in the transport.
  override addEventListener(...args: Parameters<TypedEventEmitter<StreamMuxerEvents<PipedStream>>['addEventListener']>): void {
    super.addEventListener(...args)
    if (args[0] !== 'stream' || this.#accepting) return
    this.#accepting = true
    const onPipe = (pipe: Pipe): void => {
      if (this.status === 'open') this.safeDispatchEvent('stream', { detail: this.#wrap(pipe, 'inbound') })
      else pipe.reset(new Error('the connection is closing'))
    }
    // The listener is added in the constructor of libp2p's connection. Early streams must wait until that connection is behind the gate.
    queueMicrotask(() => this.#source.accept(onPipe))
  }

  async createStream(options?: CreateStreamOptions): Promise<PipedStream> {
    options?.signal?.throwIfAborted()
    const pipe = await this.#source.open(options?.signal)
    if (this.status === 'open') return this.#wrap(pipe, 'outbound')
    const error = new Error('the connection closed while a stream was opened')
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

/** Largest write that libp2p's protocols pass on at once. */
const MAX_WRITE_BYTES = 256 * 1024

interface PipedStreamInit {
  readonly pipe: Pipe
  readonly direction: MessageStreamDirection
  readonly log: Logger
}

type ReadBuffer = { readonly byteLength: number; slice(): Uint8Array; consume(bytes: number): void }

/**
 * The face that libp2p's own protocols use of a stream of our transports. Mosaik's protocols take the pipe below it once the protocol
 * is negotiated, and so spare libp2p's buffers and events.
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

  /** Hands over the bytes, paused. From now on this face only forwards closes and aborts. */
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

  // Data waits at the peer while nobody listens. The base class adds listeners before the pipe exists.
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
