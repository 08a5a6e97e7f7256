import { TypedEventEmitter } from '@libp2p/interface'
import type {
  AbortOptions,
  CreateStreamOptions,
  Logger,
  MessageStream,
  MessageStreamDirection,
  StreamMuxer,
  StreamMuxerEvents,
  StreamMuxerStatus,
} from '@libp2p/interface'
import type { Pipe } from './duplex.ts'
import { PipedStream } from './piped-stream.ts'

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
