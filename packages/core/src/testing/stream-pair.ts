import { createFifo } from '../async/fifo.ts'
import { webFaces, type WebFaces } from '../net/web-streams.ts'
import type { ByteSink, ByteStream } from '../net/endpoint.ts'
import type { PeerId } from '../id/types.ts'
import type { Clock } from '../time/clock.ts'

/** Options of `streamPair`. */
export interface StreamPairOptions {
  readonly clock: Clock
  /** Protocol name of the stream. Default `/test/1.0`. */
  readonly protocol?: string
  /** Peer id of the dialer, as the acceptor sees it. Default `dialer`. */
  readonly dialer?: PeerId
  /** Peer id of the acceptor, as the dialer sees it. Default `acceptor`. */
  readonly acceptor?: PeerId
  /** One-way delay in milliseconds. Default 0: data arrives at the end of the event-loop iteration. */
  readonly delayMs?: number
  /** Bandwidth in each direction. Default: no limit. */
  readonly bytesPerSecond?: number
  /** Number of in-flight or unread bytes at which `send` returns false. Default 256 KiB. */
  readonly windowBytes?: number
  /** Returns the size of the next delivered chunk, from 1 to `available`. Default: chunks arrive as they were sent. */
  readonly chunk?: (available: number) => number
}

/** The two ends of an in-memory stream. */
export interface StreamPair {
  readonly dialer: ByteStream
  readonly acceptor: ByteStream
  /** Simulates a lost connection: both ends close with an error, and in-flight data is discarded. */
  lose(error?: Error): void
}

const DEFAULT_WINDOW_BYTES = 256 * 1024
const MS_PER_SECOND = 1000

/**
 * Creates two connected in-memory byte streams, for testing protocols that run over a stream. A reset discards
 * in-flight data.
 */
export function streamPair(options: StreamPairOptions): StreamPair {
  const dialer = new StreamEnd('outbound', options.acceptor ?? ('acceptor' as PeerId), options)
  const acceptor = new StreamEnd('inbound', options.dialer ?? ('dialer' as PeerId), options)
  dialer.connect(acceptor)
  acceptor.connect(dialer)
  return {
    dialer,
    acceptor,
    lose: (error = new Error('the connection was lost')) => {
      dialer.reset(error)
      acceptor.reset(error)
    },
  }
}

/** A chunk in flight and its arrival time. Undefined `bytes` mark the end of the stream. */
interface InFlightChunk {
  readonly bytes: Uint8Array | undefined
  readonly at: number
}

class StreamEnd implements ByteStream {
  readonly peerId: PeerId
  readonly protocol: string
  readonly direction: 'inbound' | 'outbound'
  readonly #options: StreamPairOptions
  readonly #clock: Clock
  readonly #windowBytes: number
  readonly #web: WebFaces
  #other!: StreamEnd
  #sink: ByteSink | undefined
  /** Chunks in flight towards this end. */
  readonly #inFlight = createFifo<InFlightChunk>()
  #inFlightBytes = 0
  /** Remainder of the first chunk, if only part of it has been delivered. */
  #rest: Uint8Array | undefined
  #lastAt = 0
  #scheduled = false
  #paused = false
  #blocked = false
  #ended = false
  #endSeen = false
  #closed = false

  constructor(direction: 'inbound' | 'outbound', peerId: PeerId, options: StreamPairOptions) {
    this.direction = direction
    this.peerId = peerId
    this.protocol = options.protocol ?? '/test/1.0'
    this.#options = options
    this.#clock = options.clock
    this.#windowBytes = options.windowBytes ?? DEFAULT_WINDOW_BYTES
    this.#web = webFaces(this)
  }

  get readable(): ReadableStream<Uint8Array> {
    return this.#web.readable
  }
  get writable(): WritableStream<Uint8Array> {
    return this.#web.writable
  }

  connect(other: StreamEnd): void {
    this.#other = other
  }

  attach(sink: ByteSink): void {
    if (this.#sink !== undefined) throw new Error('the stream already has a reader')
    this.#sink = sink
    this.#schedule()
  }

  send(chunk: Uint8Array, done?: () => void): boolean {
    if (this.#ended || this.#closed) return false
    const other = this.#other
    if (chunk.length > 0) other.#arrive(done === undefined ? new Uint8Array(chunk) : chunk)
    this.#blocked = other.#inFlightBytes >= this.#windowBytes
    return !this.#blocked
  }

  end(): void {
    if (this.#ended || this.#closed) return
    this.#ended = true
    this.#other.#arrive(undefined)
    this.#closeWhenDone()
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#schedule()
  }

  abort(reason?: unknown): void {
    if (this.#closed) return
    const { delayMs = 0 } = this.#options
    const other = this.#other
    other.#drop()
    this.#clock.after(delayMs, () => other.reset(new Error('the other side reset the stream')))
    this.reset(new Error('the stream was aborted', { cause: reason }))
  }

  /** Closes this end and discards the data in flight towards it. */
  reset(error: Error | undefined): void {
    if (this.#closed) return
    this.#closed = true
    this.#drop()
    this.#clock.turn(() => this.#sink?.onClose(error))
  }

  #drop(): void {
    this.#inFlight.clear()
    this.#inFlightBytes = 0
    this.#rest = undefined
  }

  #arrive(bytes: Uint8Array | undefined): void {
    if (this.#closed) return
    const { delayMs = 0, bytesPerSecond } = this.#options
    let at = 0
    if (delayMs > 0 || bytesPerSecond !== undefined) {
      const onWire = bytesPerSecond === undefined ? 0 : ((bytes?.length ?? 0) * MS_PER_SECOND) / bytesPerSecond
      const now = this.#clock.monotonic()
      at = Math.max(this.#lastAt, now + delayMs) + onWire
      this.#lastAt = at
    }
    this.#inFlight.push({ bytes, at })
    this.#inFlightBytes += bytes?.length ?? 0
    this.#schedule()
  }

  #schedule(): void {
    const next = this.#inFlight.first
    if (next === undefined || this.#scheduled || this.#sink === undefined || this.#paused || this.#closed) return
    this.#scheduled = true
    const wait = next.at === 0 ? 0 : next.at - this.#clock.monotonic()
    if (wait > 0) this.#clock.after(wait, this.#onTime)
    else this.#clock.turn(this.#onTime)
  }

  readonly #onTime = (): void => {
    this.#scheduled = false
    this.#deliver()
    this.#schedule()
  }

  /** Delivers the chunks that have arrived, until the reader pauses. */
  #deliver(): void {
    const now = this.#clock.monotonic()
    while (!this.#paused && !this.#closed) {
      const next = this.#inFlight.first
      if (next === undefined || next.at > now) break
      if (next.bytes === undefined) {
        this.#inFlight.shift()
        this.#endSeen = true
        this.#sink?.onEnd()
        this.#closeWhenDone()
        continue
      }
      const available = this.#rest ?? next.bytes
      const size = Math.min(Math.max(1, this.#options.chunk?.(available.length) ?? available.length), available.length)
      if (size === available.length) {
        this.#inFlight.shift()
        this.#rest = undefined
      } else this.#rest = available.subarray(size)
      this.#inFlightBytes -= size
      this.#sink?.onData(size === available.length ? available : available.subarray(0, size))
    }
    this.#other.#drain(this.#inFlightBytes)
  }

  /**
   * Lets this end's writer send again (`onDrain`) once at most half of the flow-control window is in flight. It is
   * called after the other end has read data.
   */
  #drain(inFlightBytes: number): void {
    if (!this.#blocked || this.#closed || inFlightBytes > this.#windowBytes / 2) return
    this.#blocked = false
    this.#clock.turn(() => {
      if (!this.#closed) this.#sink?.onDrain()
    })
  }

  #closeWhenDone(): void {
    if (this.#ended && this.#endSeen) this.reset(undefined)
  }
}
