import { createFifo, type Fifo } from '@mosaik/core'
import { MuxFrameType, MUX_HEADER_BYTES, MAX_DATA_BYTES, writeHeader } from './frames.ts'

/** How much bulk may be under way on a connection over TLS before the peer has read it. Small messages wait behind that at most. */
export const MIN_FLIGHT_BYTES: number = 512 * 1024
/** On a long and fast path. */
export const MAX_FLIGHT_BYTES: number = 16 * 1024 * 1024

/** How long bulk may hold up what comes behind it, beside half a round trip, ms. */
const TOLERATED_MS = 1
/** The quickest round trip is forgotten by this factor with each one, since a route may change. */
const FORGET = 1.01

export interface Flight {
  readonly limit: number
  /** Shortest time in which the peer has returned a mark, ms. */
  readonly quickest: number
}

export const NO_FLIGHT: Flight = Object.freeze({ limit: MIN_FLIGHT_BYTES, quickest: Number.POSITIVE_INFINITY })

/** After a mark has come back. `full`: the limit has held up something since the one before. */
export function afterEcho({ limit, quickest }: Flight, ms: number, full: boolean): Flight {
  const best = Math.min(quickest * FORGET, ms)
  if (ms > 2 * best + 2 * TOLERATED_MS) return { limit: Math.max(MIN_FLIGHT_BYTES, limit * 0.8), quickest: best }
  const grows = full && ms < 1.5 * best + TOLERATED_MS
  return { limit: grows ? Math.min(MAX_FLIGHT_BYTES, limit * 1.25) : limit, quickest: best }
}

/** What is under the frames: it takes one piece of bytes at a time. */
export interface MuxWriter {
  /** `done` is called, never from within, when the next piece may come and this one may be written again. */
  write(bytes: Uint8Array, done: () => void): void
}

/** A stream that has something to send. */
export interface SendSource {
  /** Has sent much lately, so that others go first. `lap` counts marks. */
  isBulk(lap: number): boolean
  /** Writes one data frame, and the end behind the last one. True when there is more. */
  write(batch: FrameBatch, lap: number): boolean
}

/** Credits, echoes and resets that wait for a peer that does not read. */
const MAX_CONTROLS = 16_384
/** What a stream writes at a time: data, and the end behind it. */
const TURN_BYTES: number = MUX_HEADER_BYTES + MAX_DATA_BYTES + MUX_HEADER_BYTES
/** Four of the longest turns, and a mark. */
const BATCH_BYTES: number = 4 * TURN_BYTES + MUX_HEADER_BYTES
/** A batch up to this size is copied once more, so that its memory can be written again at once. */
const SMALL_BYTES = 4096
/** Memory of batches that is kept to be written again, by all connections of the process. */
const MAX_SPARE = 8
const spare: Uint8Array[] = []

/** Frames, one behind the other, that are written at once. */
export class FrameBatch {
  readonly #memory: Uint8Array = spare.pop() ?? new Uint8Array(BATCH_BYTES)
  length = 0

  /** Room for another turn of a stream, or any other frame. */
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
 * Decides what a connection sends next. Streams that send little go first, the others take turns; and of these no more is under way than the
 * peer reads within a millisecond or two, so that nothing waits long behind bulk.
 */
export class MuxSender {
  readonly #writer: MuxWriter
  readonly #now: () => number
  readonly #onStuck: (error: Error) => void
  readonly #interactive: Fifo<SendSource> = createFifo()
  readonly #bulk: Fifo<SendSource> = createFifo()
  readonly #controls: [MuxFrameType, number, Uint8Array][] = []
  /** What of bulk was sent before each mark, and when. */
  readonly #marks: Fifo<{ readonly bulk: number; readonly at: number }> = createFifo()
  #flight: Flight = NO_FLIGHT
  #isFull = false
  #isAsking = false
  /** Bytes since the last mark. */
  #unmarked = 0
  /** Bytes of bulk, and those of them that the peer has read. */
  #bulkSent = 0
  #bulkRead = 0
  #lap = 0
  #scheduled = false
  #writing = false
  #stopped = false

  /** `onStuck` is called when the peer makes us answer and does not read the answers. */
  constructor(writer: MuxWriter, now: () => number, onStuck: (error: Error) => void) {
    this.#writer = writer
    this.#now = now
    this.#onStuck = onStuck
  }

  /** A frame that goes before all data. */
  control(type: MuxFrameType, stream: number, payload: Uint8Array): void {
    if (this.#stopped) return
    this.#controls.push([type, stream, payload])
    if (this.#controls.length > MAX_CONTROLS) this.#onStuck(new Error(`the peer does not read: ${MAX_CONTROLS} frames wait for it`))
    else this.#schedule()
  }

  /** This stream has something to send, and did not before. */
  ready(source: SendSource): void {
    if (source.isBulk(this.#lap)) this.#bulk.push(source)
    else this.#interactive.push(source)
    this.#schedule()
  }

  /** Has the peer return a mark soon, though little is under way. */
  mark(): void {
    this.#isAsking = true
    this.#schedule()
  }

  /** The peer has read everything up to the oldest mark. */
  echoed(): void {
    const mark = this.#marks.shift()
    if (mark === undefined) throw new Error('an echo without a mark')
    this.#bulkRead = mark.bulk
    this.#flight = afterEcho(this.#flight, this.#now() - mark.at, this.#isFull)
    this.#isFull = false
    this.#schedule()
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
    queueMicrotask(this.#flush)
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
