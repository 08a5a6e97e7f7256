import { createFifo, type Fifo } from '@mosaik/core/internal'
import { MuxFrameType, MUX_HEADER_BYTES, MAX_DATA_BYTES, writeHeader } from './frames.ts'

/**
 * Initial and lowest limit on the bulk data in flight on a TLS connection, in bytes. Data is in flight from when it is
 * sent until the peer has read it. The limit keeps small messages from waiting long behind bulk data. It grows on
 * network paths that can carry more.
 */
export const MIN_FLIGHT_BYTES: number = 512 * 1024
/**
 * Highest limit on the bulk data in flight, in bytes. Data is in flight from when it is sent until the peer has read
 * it. A connection adapts its limit to the network path, and reaches this value only on paths with high latency and
 * high bandwidth.
 */
export const MAX_FLIGHT_BYTES: number = 16 * 1024 * 1024

/**
 * Queueing delay that is always tolerated, ms. The queueing delay is a ping's round-trip time minus the shortest recent
 * round-trip time.
 *
 * The limit on bulk data in flight grows only while the queueing delay is small: below `TOLERATED_MS` plus half of the
 * shortest round-trip time. For example, if the shortest round trip takes 10 ms, the delay must be below 6 ms.
 */
const TOLERATED_MS = 1
/**
 * Factor by which the remembered minimum round-trip time grows with each new sample. This lets a connection gradually
 * forget a minimum that is out of date because the route has changed.
 */
const FORGET = 1.01
/**
 * Round-trip time that counts as slow on any path, ms. On a link that is always full, even the shortest round trip
 * includes the queue, so the comparison with it alone would let that queue grow without end.
 */
const SLOW_MS = 1000

export interface Flight {
  readonly limit: number
  /** Shortest recent round-trip time of a ping (`Mark` frame), ms. */
  readonly quickest: number
}

export const NO_FLIGHT: Flight = Object.freeze({ limit: MIN_FLIGHT_BYTES, quickest: Number.POSITIVE_INFINITY })

/**
 * Returns the new limit on bulk data in flight, after the peer has answered a ping. `ms` is the ping's round-trip time.
 * - A slow answer lowers the limit.
 * - A fast answer raises it, but only if the data in flight has reached the limit since the previous answer (`full`).
 */
export function afterEcho({ limit, quickest }: Flight, ms: number, full: boolean): Flight {
  const best = Math.min(quickest * FORGET, ms)
  if (ms > Math.min(SLOW_MS, 2 * best + 2 * TOLERATED_MS)) return { limit: Math.max(MIN_FLIGHT_BYTES, limit * 0.8), quickest: best }
  const grows = full && ms < 1.5 * best + TOLERATED_MS
  return { limit: grows ? Math.min(MAX_FLIGHT_BYTES, limit * 1.25) : limit, quickest: best }
}

/** The connection that frames are written to. It takes one write at a time. */
export interface MuxWriter {
  /**
   * Writes bytes. `done` is called asynchronously, when the next write may start and the memory of `bytes` may be
   * reused.
   */
  write(bytes: Uint8Array, done: () => void): void
}

/** A stream that has something to send. */
export interface SendSource {
  /**
   * Returns true if this stream has so much traffic that other streams should go first. Only the traffic since the
   * connection's last ping (`Mark` frame) counts.
   *
   * `lap` is the number of pings that the connection has sent. When it changes, the stream knows that there has been
   * another ping, and restarts its byte count.
   */
  isBulk(lap: number): boolean
  /**
   * Adds this stream's next data frame to `batch`, and returns true if the stream can send more. After the stream's
   * last data, it also adds the frame that ends the stream.
   *
   * `lap` is the number of pings that the connection has sent so far; see `isBulk` for its use.
   */
  write(batch: FrameBatch, lap: number): boolean
}

/**
 * Maximum number of queued control frames (credits, echoes, resets). Beyond it, the peer is evidently not reading, and
 * the connection fails.
 */
const MAX_CONTROLS = 16_384
/**
 * Maximum number of bytes that one stream adds to a batch of frames before the next stream gets its turn. It covers one
 * data frame and one end frame.
 */
const TURN_BYTES: number = MUX_HEADER_BYTES + MAX_DATA_BYTES + MUX_HEADER_BYTES
/** Capacity of a batch of frames, bytes: four stream writes of the maximum size, plus one ping (`Mark` frame). */
const BATCH_BYTES: number = 4 * TURN_BYTES + MUX_HEADER_BYTES
/**
 * Size in bytes up to which a batch of frames is copied before it is written. The batch's buffer can then be reused at
 * once. A larger batch is written without a copy, and occupies its buffer until the write has finished.
 */
const SMALL_BYTES = 4096
/** Maximum number of batch buffers that are pooled for reuse by all connections of the process. */
const MAX_SPARE = 8
const spare: Uint8Array[] = []

/** Consecutive frames that are written in one call. */
export class FrameBatch {
  readonly #memory: Uint8Array = spare.pop() ?? new Uint8Array(BATCH_BYTES)
  length = 0

  /** True if the batch has room for another stream write or any other frame. */
  get hasRoom(): boolean {
    return this.length + TURN_BYTES + MUX_HEADER_BYTES <= BATCH_BYTES
  }

  frame(type: MuxFrameType, stream: number, payload: Uint8Array): void {
    writeHeader(this.#memory, this.length, type, stream, payload.length)
    this.#memory.set(payload, this.length + MUX_HEADER_BYTES)
    this.length += MUX_HEADER_BYTES + payload.length
  }

  get bytes(): Uint8Array {
    return this.#memory.subarray(0, this.length)
  }

  free(): void {
    if (spare.length < MAX_SPARE) spare.push(this.#memory)
  }
}

/**
 * Decides the order in which a connection sends its frames, so that small messages never wait long behind bulk data.
 *
 * Streams that send little go first. Streams that send a lot (bulk streams) take turns in using the remaining capacity.
 * In addition, the amount of bulk data in flight is limited to what the peer reads within a millisecond or two.
 */
export class MuxSender {
  readonly #writer: MuxWriter
  readonly #now: () => number
  readonly #onStuck: (error: Error) => void
  readonly #interactive: Fifo<SendSource> = createFifo()
  readonly #bulk: Fifo<SendSource> = createFifo()
  readonly #controls: [MuxFrameType, number, Uint8Array][] = []
  /**
   * The pings (`Mark` frames) that the peer has not answered yet, oldest first. `bulk` is the total number of bulk
   * bytes that were sent before the ping, and `at` is the time at which the ping was sent.
   */
  readonly #marks: Fifo<{ readonly bulk: number; readonly at: number }> = createFifo()
  #flight: Flight = NO_FLIGHT
  #isFull = false
  #isAsking = false
  /** Bytes sent since the last ping (`Mark` frame). */
  #unmarked = 0
  /** Running totals of bulk data: the bytes sent, and the bytes that the peer is known to have read. */
  #bulkSent = 0
  #bulkRead = 0
  #lap = 0
  #scheduled = false
  #writing = false
  #stopped = false

  /** `onStuck` is called if too many control frames queue up because the peer is not reading. */
  constructor(writer: MuxWriter, now: () => number, onStuck: (error: Error) => void) {
    this.#writer = writer
    this.#now = now
    this.#onStuck = onStuck
  }

  /** Queues a control frame, which is sent before all data. */
  control(type: MuxFrameType, stream: number, payload: Uint8Array): void {
    if (this.#stopped) return
    this.#controls.push([type, stream, payload])
    if (this.#controls.length > MAX_CONTROLS)
      this.#onStuck(new Error(`the peer is not reading: more than ${MAX_CONTROLS} control frames are queued for it`))
    else this.#schedule()
  }

  /** Queues a stream that now has something to send. */
  ready(source: SendSource): void {
    if (source.isBulk(this.#lap)) this.#bulk.push(source)
    else this.#interactive.push(source)
    this.#schedule()
  }

  /**
   * Sends a ping (`Mark` frame) with the next batch of frames. Without a call to this method, a ping is sent only after
   * a certain amount of data.
   */
  mark(): void {
    this.#isAsking = true
    this.#schedule()
  }

  /**
   * Handles an `Echo` frame, the reply to the oldest unanswered ping. It shows that the peer has read everything sent
   * before that ping.
   */
  echoed(): void {
    const mark = this.#marks.shift()
    if (mark === undefined) throw new Error('the peer sent a ping reply (Echo frame), but no ping is awaiting a reply')
    this.#bulkRead = mark.bulk
    this.#flight = afterEcho(this.#flight, this.#now() - mark.at, this.#isFull)
    this.#isFull = false
    this.#schedule()
  }

  /** Writes the next batch now, unless a write is in progress. */
  flush(): void {
    this.#flush()
  }

  stop(): void {
    this.#stopped = true
    this.#interactive.clear()
    this.#bulk.clear()
    this.#controls.length = 0
  }

  #schedule(): void {
    if (this.#scheduled || this.#writing || this.#stopped) return
    this.#scheduled = true
    void Promise.resolve().then(() => {
      if (this.#scheduled) this.#flush()
    })
  }

  readonly #flush = (): void => {
    this.#scheduled = false
    if (this.#stopped || this.#writing) return
    const batch = new FrameBatch()
    this.#fill(batch)
    if (batch.length === 0) return batch.free()
    const isSmall = batch.length <= SMALL_BYTES
    const bytes = isSmall ? Buffer.from(batch.bytes) : batch.bytes
    if (isSmall) batch.free()
    this.#writing = true
    this.#writer.write(bytes, () => {
      this.#writing = false
      if (!isSmall) batch.free()
      this.#flush()
    })
  }

  #fill(batch: FrameBatch): void {
    const controls = this.#controls
    let count = 0
    while (count < controls.length && batch.hasRoom) batch.frame(...(controls[count++] as [MuxFrameType, number, Uint8Array]))
    controls.splice(0, count)
    while (this.#interactive.length > 0 && batch.length < BATCH_BYTES / 2) this.#giveTurn(this.#interactive, batch)
    while (this.#bulk.length > 0 && batch.hasRoom && !this.#isFull) {
      const before = batch.length
      this.#giveTurn(this.#bulk, batch)
      this.#bulkSent += batch.length - before
      this.#isFull = this.#bulkSent - this.#bulkRead >= this.#flight.limit
    }
    this.#unmarked += batch.length
    if (this.#unmarked < this.#flight.limit / 4 && !this.#isAsking) return
    this.#isAsking = false
    this.#unmarked = 0
    this.#lap++
    batch.frame(MuxFrameType.Mark, 0, new Uint8Array(0))
    this.#marks.push({ bulk: this.#bulkSent, at: this.#now() })
  }

  #giveTurn(sources: Fifo<SendSource>, batch: FrameBatch): void {
    const source = sources.shift() as SendSource
    if (source.write(batch, this.#lap)) this.#bulk.push(source)
  }
}
