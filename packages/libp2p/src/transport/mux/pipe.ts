import { createFifo, type Fifo, singleLine } from '@mosaik/core/internal'
import { PipeResetError, type DuplexSink, type Pipe } from '../../stream/duplex.ts'
import { MuxFrameType, MAX_DATA_BYTES, uint32 } from './frames.ts'
import type { FrameBatch, SendSource } from './sender.ts'

/** Receive window of a new stream, bytes. */
export const INITIAL_STREAM_WINDOW: number = 128 * 1024
/** Size to which the receive window can grow if the reader keeps up, bytes. */
export const MAX_STREAM_WINDOW: number = 2 * 1024 * 1024
/** Size of the send queue at which the writer must wait, bytes. */
const HIGH_WATER_BYTES = 256 * 1024
/**
 * Number of bytes above which a stream counts as a bulk transfer, and gets lower priority.
 *
 * The threshold applies to the sum of two amounts: the data that the stream has queued, and the data that it has
 * recently sent. "Recently" means since the connection's last ping (`Mark` frame).
 */
const BULK_BYTES = 16 * 1024
/**
 * Threshold for growing the receive window, ms. Whenever the reader consumes a quarter of the window in less than this
 * time, the window grows. A larger window lets a stream use the full bandwidth even on a high-latency path.
 */
const QUARTER_MS = 25
const MAX_REASON_BYTES = 256
const NOTHING = new Uint8Array(0)

/** The services that a stream needs from its connection. */
export interface PipeHost {
  control(type: MuxFrameType, stream: number, payload: Uint8Array): void
  ready(source: SendSource): void
  /** Sends the data that any stream of the connection has ready, without waiting for the next scheduled write. */
  flush(): void
  /** Returns the time of a monotonic clock, ms. */
  now(): number
  /**
   * Requests bytes from the connection's shared budget to grow this stream's receive window, and returns the number
   * granted. A negative argument returns bytes to the budget.
   */
  lend(bytes: number): number
  /** Frees a stream's id. Called once both sides have ended the stream, even if its reader still has data to read. */
  over(stream: number): void
}

interface Chunk {
  readonly bytes: Uint8Array
  readonly done: (() => void) | undefined
}

/** One stream of a multiplexed connection. */
export class MuxPipe implements Pipe, SendSource {
  readonly id: string
  readonly #stream: number
  readonly #host: PipeHost
  readonly #closing: ((error: Error | undefined) => void)[] = []
  #sink: DuplexSink | undefined
  #paused = false
  readonly #held: Fifo<Uint8Array> = createFifo()
  #inbound: 'open' | 'ended' | 'delivered' | 'stopped' = 'open'
  /**
   * State of the flow control for received data:
   * - `#window`: the size of the receive window, in bytes.
   * - `#allowed`: the number of bytes that the peer may still send (its credit).
   * - `#taken`: the number of bytes read since this side last granted credit.
   * - `#grantedAt`: the time of that grant.
   */
  #window = INITIAL_STREAM_WINDOW
  #allowed = INITIAL_STREAM_WINDOW
  #taken = 0
  #grantedAt = 0
  readonly #queue: Fifo<Chunk> = createFifo()
  /** Bytes of the first queued chunk that have been sent. */
  #offset = 0
  #queued = 0
  #credit = INITIAL_STREAM_WINDOW
  /** True while this stream is in the sender's queue. */
  #isReady = false
  #starved = false
  /** State of the sending direction. `stopped` means that the peer has stopped reading. */
  #outbound: 'open' | 'ending' | 'ended' | 'stopped' = 'open'
  /** True once the peer knows that this stream exists, because a frame of the stream has been sent or received. */
  #isKnown: boolean
  #lap = 0
  #burst = 0
  #closed = false
  #error: Error | undefined

  constructor(host: PipeHost, stream: number, isKnown: boolean) {
    this.id = String(stream)
    this.#host = host
    this.#stream = stream
    this.#isKnown = isKnown
  }

  watch(closing: (error: Error | undefined) => void): void {
    if (this.#closed) closing(this.#error)
    else this.#closing.push(closing)
  }

  attach(sink: DuplexSink): void {
    this.#sink = sink
    queueMicrotask(() => {
      if (this.#sink === sink) this.#flush()
    })
  }

  detach(unread: Uint8Array): void {
    const held = this.#held.toArray()
    this.#held.clear()
    if (unread.length > 0) this.#held.push(unread)
    for (const chunk of held) this.#held.push(chunk)
    this.#sink = undefined
    this.#paused = true
    this.#taken -= unread.length
    if (this.#inbound === 'delivered') this.#inbound = 'ended'
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    if (!this.#paused) return
    this.#paused = false
    queueMicrotask(() => this.#flush())
  }

  send(bytes: Uint8Array, done?: () => void): boolean {
    if (this.#closed) return false
    if (this.#outbound === 'stopped') this.#onStopped()
    if (this.#outbound !== 'open') return false
    if (bytes.length > 0) {
      this.#queue.push({ bytes, done })
      this.#queued += bytes.length
      this.#askForTurn()
    }
    if (this.#queued < HIGH_WATER_BYTES) return true
    this.#starved = true
    return false
  }

  flush(): void {
    this.#host.flush()
  }

  end(): void {
    if (this.#closed) return
    if (this.#outbound === 'stopped') this.#outbound = 'open'
    if (this.#outbound !== 'open') return
    this.#outbound = 'ending'
    this.#askForTurn()
  }

  stopReading(): void {
    if (this.#closed || this.#inbound !== 'open') return
    this.#held.clear()
    this.#inbound = 'stopped'
    this.#control(MuxFrameType.Stop)
    this.#settle()
  }

  reset(error: Error): void {
    if (this.#closed) return
    const reason = Buffer.from(singleLine(error.message)).subarray(0, MAX_REASON_BYTES)
    if (this.#isKnown) this.#host.control(MuxFrameType.Reset, this.#stream, reason)
    this.close(error)
  }

  isBulk(lap: number): boolean {
    return this.#burstIn(lap) + this.#queued > BULK_BYTES
  }

  write(batch: FrameBatch, lap: number): boolean {
    this.#isReady = false
    if (this.#closed) return false
    this.#isKnown = true
    const chunk = this.#queue.first
    if (chunk !== undefined && this.#credit > 0) this.#writeChunk(batch, chunk, lap)
    if (this.#queue.length === 0 && this.#outbound === 'ending') {
      this.#outbound = 'ended'
      batch.frame(MuxFrameType.End, this.#stream, NOTHING)
      this.#settle()
    }
    this.#isReady = this.#queue.length > 0 && this.#credit > 0
    const isReady = this.#isReady
    if (this.#starved && this.#queued < HIGH_WATER_BYTES) {
      this.#starved = false
      queueMicrotask(() => this.#sink?.onDrain())
    }
    return isReady
  }

  /** Handles a chunk of data from the peer. Throws on a protocol violation. */
  onData(piece: Uint8Array): void {
    if (this.#inbound === 'ended' || this.#inbound === 'delivered')
      throw new Error(`received data on stream ${this.#stream} after its End frame`)
    this.#allowed -= piece.length
    if (this.#allowed < 0) throw new Error(`the peer sent more data on stream ${this.#stream} than its flow-control credit allows`)
    if (this.#closed || this.#inbound === 'stopped' || piece.length === 0) return
    if (this.#sink === undefined || this.#paused || this.#held.length > 0) this.#hold(piece)
    else this.#deliver(this.#sink, piece)
  }

  /** Handles a frame of this stream other than data. Throws on a protocol violation. */
  onFrame(type: number, payload: Uint8Array): void {
    switch (type) {
      case MuxFrameType.End:
        if (this.#inbound === 'ended' || this.#inbound === 'delivered')
          throw new Error(`stream ${this.#stream} ended twice: the peer sent a second End frame`)
        this.#inbound = this.#inbound === 'stopped' ? 'delivered' : 'ended'
        if (this.#outbound === 'ended') this.#host.over(this.#stream)
        return this.#flush()
      case MuxFrameType.Reset:
        return this.close(new PipeResetError(singleLine(Buffer.from(payload.subarray(0, MAX_REASON_BYTES)).toString())))
      case MuxFrameType.Credit:
        if (payload.length < 4) throw new Error(`a credit frame has a payload of ${payload.length} bytes instead of 4`)
        this.#credit += uint32(payload, 0)
        if (this.#credit > MAX_STREAM_WINDOW)
          throw new Error(`the credit for stream ${this.#stream} exceeds the maximum window of ${MAX_STREAM_WINDOW} bytes`)
        return this.#askForTurn()
      case MuxFrameType.Stop:
        if (this.#outbound !== 'open' && this.#outbound !== 'ending') return
        this.#outbound = 'stopped'
        if (this.#queue.length > 0) this.#onStopped()
    }
  }

  /** Closes the stream locally and notifies its watchers and sink. `error` is undefined for a clean close. */
  close(error: Error | undefined): void {
    if (this.#closed) return
    this.#closed = true
    this.#error = error
    this.#held.clear()
    this.#queue.clear()
    this.#queued = 0
    this.#host.over(this.#stream)
    this.#host.lend(INITIAL_STREAM_WINDOW - this.#window)
    for (const closing of this.#closing) closing(error)
    this.#notifyClosed()
  }

  #writeChunk(batch: FrameBatch, { bytes, done }: Chunk, lap: number): void {
    const size = Math.min(bytes.length - this.#offset, this.#credit, MAX_DATA_BYTES)
    batch.frame(MuxFrameType.Data, this.#stream, bytes.subarray(this.#offset, this.#offset + size))
    this.#burst = this.#burstIn(lap) + size
    this.#credit -= size
    this.#queued -= size
    this.#offset += size
    if (this.#offset < bytes.length) return
    this.#offset = 0
    this.#queue.shift()
    done?.()
  }

  #burstIn(lap: number): number {
    if (lap !== this.#lap) this.#burst = 0
    this.#lap = lap
    return this.#burst
  }

  #askForTurn(): void {
    const hasData = this.#queue.length > 0 && this.#credit > 0
    if (this.#isReady || !(hasData || (this.#queue.length === 0 && this.#outbound === 'ending'))) return
    this.#isReady = true
    this.#host.ready(this)
  }

  #control(type: MuxFrameType): void {
    if (!this.#isKnown) this.#host.control(MuxFrameType.Data, this.#stream, NOTHING)
    this.#isKnown = true
    this.#host.control(type, this.#stream, NOTHING)
  }

  /** Resets the stream, because there is data to send and the peer has stopped reading. */
  #onStopped(): void {
    this.reset(new PipeResetError('the peer has stopped reading this stream'))
  }

  #hold(piece: Uint8Array): void {
    // Copy a small chunk, because it is a view of a large buffer and would keep that whole buffer in memory.
    this.#held.push(piece.length < piece.buffer.byteLength >> 2 ? new Uint8Array(piece) : piece)
  }

  #deliver(sink: DuplexSink, piece: Uint8Array): void {
    this.#grant(piece.length)
    sink.onData(piece)
  }

  /**
   * Grants the peer flow-control credit for bytes that have been read. The credit is sent once it adds up to a quarter
   * of the receive window. If the reader is fast, the window also grows.
   */
  #grant(bytes: number): void {
    this.#taken += bytes
    if (this.#taken < this.#window / 4 || this.#inbound === 'ended' || this.#inbound === 'delivered') return
    const now = this.#host.now()
    const isQuick = now - this.#grantedAt < QUARTER_MS
    this.#grantedAt = now
    const more = isQuick ? this.#host.lend(Math.min(this.#window, MAX_STREAM_WINDOW - this.#window)) : 0
    const credit = this.#taken + more
    this.#window += more
    this.#allowed += credit
    this.#taken = 0
    const payload = new Uint8Array(4)
    new DataView(payload.buffer).setUint32(0, credit)
    this.#host.control(MuxFrameType.Credit, this.#stream, payload)
  }

  /** Delivers pending events to the reader in order: buffered data, the end of the stream, and the close. */
  #flush(): void {
    const sink = this.#sink
    if (sink === undefined) return
    if (this.#closed) return this.#notifyClosed()
    while (this.#held.length > 0 && !this.#paused && this.#sink === sink) this.#deliver(sink, this.#held.shift() as Uint8Array)
    if (this.#sink !== sink || this.#inbound !== 'ended' || this.#held.length > 0) return
    this.#inbound = 'delivered'
    sink.onEnd()
    this.#settle()
  }

  #settle(): void {
    if (this.#outbound !== 'ended') return
    if (this.#inbound === 'ended' || this.#inbound === 'delivered') this.#host.over(this.#stream)
    if (this.#inbound === 'delivered' || this.#inbound === 'stopped') this.close(undefined)
  }

  #notifyClosed(): void {
    const sink = this.#sink
    if (!this.#closed || sink === undefined) return
    this.#sink = undefined
    sink.onClosed(this.#error)
  }
}
