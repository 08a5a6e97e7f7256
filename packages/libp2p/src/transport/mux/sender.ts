import { createFifo, type Fifo } from '@mosaik/core'
import { MuxFrameType, MUX_HEADER_BYTES, MAX_DATA_BYTES, writeHeader } from './frames.ts'

/**
 * Initial and minimum limit on the bulk bytes in flight on a TLS connection. A small message waits behind at most the
 * current limit.
 */
export const MIN_FLIGHT_BYTES: number = 512 * 1024
/** Maximum limit on the bulk bytes in flight, which is reached on a long and fast path. */
export const MAX_FLIGHT_BYTES: number = 16 * 1024 * 1024

/** Queueing delay that bulk data may cause in addition to half a round trip, ms. */
const TOLERATED_MS = 1
/** Factor by which the minimum round-trip time grows with each sample, so that it adapts when the route changes. */
const FORGET = 1.01

export interface Flight {
  readonly limit: number
  /** Minimum round-trip time of a mark, ms. */
  readonly quickest: number
}

export const NO_FLIGHT: Flight = Object.freeze({ limit: MIN_FLIGHT_BYTES, quickest: Number.POSITIVE_INFINITY })

/**
 * Adjusts the in-flight limit after a mark was echoed in `ms`. `full` is true if the limit was reached since the
 * previous echo.
 */
export function afterEcho({ limit, quickest }: Flight, ms: number, full: boolean): Flight {
  const best = Math.min(quickest * FORGET, ms)
  if (ms > 2 * best + 2 * TOLERATED_MS) return { limit: Math.max(MIN_FLIGHT_BYTES, limit * 0.8), quickest: best }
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
   * Returns true if the stream has sent so much recently that others go first. `lap` is the number of marks sent so
   * far.
   */
  isBulk(lap: number): boolean
  /** Writes one data frame, and the end frame after the last one. Returns true if the stream can send more. */
  write(batch: FrameBatch, lap: number): boolean
}

/** Maximum number of queued control frames (credits, echoes, resets). More mean that the peer is not reading. */
const MAX_CONTROLS = 16_384
/** Maximum number of bytes that a stream writes at a time: one data frame and an end frame. */
const TURN_BYTES: number = MUX_HEADER_BYTES + MAX_DATA_BYTES + MUX_HEADER_BYTES
/** Capacity of a batch: four maximal stream writes and a mark. */
const BATCH_BYTES: number = 4 * TURN_BYTES + MUX_HEADER_BYTES
/** Size up to which a batch is copied before it is written, so that its buffer can be reused at once. */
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
 * Schedules the frames that a connection sends. Streams that send little go first, and bulk streams share the rest
 * round-robin. Bulk data in flight is limited to what the peer reads within a millisecond or two, so that small
 * messages never wait long behind it.
 */
export class MuxSender {
  readonly #writer: MuxWriter
  readonly #now: () => number
  readonly #onStuck: (error: Error) => void
  readonly #interactive: Fifo<SendSource> = createFifo()
  readonly #bulk: Fifo<SendSource> = createFifo()
  readonly #controls: [MuxFrameType, number, Uint8Array][] = []
  /** For each mark that awaits its echo: the bulk bytes sent before it, and the time at which it was sent. */
  readonly #marks: Fifo<{ readonly bulk: number; readonly at: number }> = createFifo()
  #flight: Flight = NO_FLIGHT
  #isFull = false
  #isAsking = false
  /** Bytes since the last mark. */
  #unmarked = 0
  /** Total bulk bytes that have been sent, and that the peer has read. */
  #bulkSent = 0
  #bulkRead = 0
  #lap = 0
  #scheduled = false
  #writing = false
  #stopped = false

  /** `onStuck` is called if the peer keeps causing replies without reading them. */
  constructor(writer: MuxWriter, now: () => number, onStuck: (error: Error) => void) {
    this.#writer = writer
    this.#now = now
    this.#onStuck = onStuck
  }

  /** Queues a control frame, which is sent before all data. */
  control(type: MuxFrameType, stream: number, payload: Uint8Array): void {
    if (this.#stopped) return
    this.#controls.push([type, stream, payload])
    if (this.#controls.length > MAX_CONTROLS) this.#onStuck(new Error(`the peer does not read: ${MAX_CONTROLS} frames wait for it`))
    else this.#schedule()
  }

  /** Queues a stream that now has something to send. */
  ready(source: SendSource): void {
    if (source.isBulk(this.#lap)) this.#bulk.push(source)
    else this.#interactive.push(source)
    this.#schedule()
  }

  /** Sends a mark with the next batch, even if little data is in flight. */
  mark(): void {
    this.#isAsking = true
    this.#schedule()
  }

  /** Handles an echo, which shows that the peer has read everything up to the oldest mark. */
  echoed(): void {
    const mark = this.#marks.shift()
    if (mark === undefined) throw new Error('received an echo without a mark')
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
    queueMicrotask(() => {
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
