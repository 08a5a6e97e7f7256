import type { CloseReason } from './close-reason.ts'
import { encodeClose, FRAME_HEADER_BYTES, FrameKind } from './frame.ts'

/** Approximate size of a batch of frames, in bytes. */
export const BATCH_BYTES: number = 64 * 1024
const SMALLEST_SLAB_BYTES = 1024
/**
 * Maximum size of a slab (a buffer that frames are written into): enough for a payload of `BATCH_BYTES` and its
 * headers. Only slabs of this size are reused.
 */
const FULL_SLAB_BYTES = BATCH_BYTES + 256
/**
 * Size in bytes below which an unfinished batch of frames is moved to a new buffer when the current write buffer runs
 * out of room. The batch then keeps growing there. A batch of at least this size is finished as it is instead.
 */
const SMALL_BATCH_BYTES = BATCH_BYTES / 4
/** If a write buffer (slab) fills up after fewer than this many batches of frames, the next buffer is made larger. */
const FEW_BATCHES = 8
/**
 * If a write buffer (slab) holds more than this many batches of frames before it fills up, the next buffer is made
 * smaller.
 */
const MANY_BATCHES = 64

/** Maximum number of full-sized buffers (slabs) kept for reuse. Further ones are left to the garbage collector. */
const MAX_SPARE_SLABS = 8

/**
 * A buffer into which outgoing frames are written. It counts the batches of frames that still use its memory, to know
 * when it can be reused.
 */
class Slab {
  readonly memory: Uint8Array
  readonly #onFree: (slab: Slab) => void
  #lent = 0
  #full = false

  constructor(memory: Uint8Array, onFree: (slab: Slab) => void) {
    this.memory = memory
    this.#onFree = onFree
  }

  lend(from: number, to: number): LinkBatch {
    this.#lent++
    return { bytes: this.memory.subarray(from, to), done: this.#done }
  }

  /**
   * Marks this buffer as full, so that it is freed once nothing uses it any more.
   *
   * `lend` hands out batches of frames from this buffer without copying them, and some of them may still be being sent.
   * A batch stops using the buffer when its `done` function is called.
   */
  retire(): void {
    this.#full = true
    if (this.#lent === 0) this.#onFree(this)
  }

  reuse(): this {
    this.#full = false
    return this
  }

  readonly #done = (): void => {
    this.#lent--
    if (this.#lent === 0 && this.#full) this.#onFree(this)
  }
}

/**
 * A sequence of complete frames, ready to send. Call `done` when `bytes` is no longer needed, so that the frame writer
 * can reuse the memory. If `done` is never called, the garbage collector frees the memory instead.
 */
export interface LinkBatch {
  readonly bytes: Uint8Array
  readonly done: () => void
}

/**
 * Collects outgoing frames, and returns them in batches of complete frames.
 *
 * Frames are written one after another into a buffer called a slab. Each batch is a section of a slab, and the next
 * batch continues behind it. A batch's memory is reused only after the caller has called the batch's `done`.
 *
 * The size of new slabs adapts to the size of the batches. An idle link thus holds little memory, and a busy link
 * reuses a few large slabs.
 */
export class LinkFrameWriter {
  readonly #spare: Slab[] = []
  #slab: Slab = new Slab(new Uint8Array(0), () => {})
  /** The batch being written occupies the range [`#start`, `#end`) of the current buffer, `#slab`. */
  #start = 0
  #end = 0
  /**
   * Size of the next buffer to allocate, in bytes. It grows if a buffer fills up after only a few batches of frames,
   * and shrinks if a buffer lasts for many. `#served` counts the batches that the current buffer has held.
   */
  #slabBytes = SMALLEST_SLAB_BYTES
  #served = 0
  /** Finished batches, oldest first. */
  #full: LinkBatch[] = []
  /** Number of written bytes that `take` or `takeFull` has not returned yet. Callers must not modify it. */
  bytes = 0

  message(payload: Uint8Array): void {
    this.#frame(FrameKind.Message, payload)
  }

  part(payload: Uint8Array): void {
    this.#frame(FrameKind.Part, payload)
  }

  credit(bytes: number): void {
    const rest = new Uint8Array(4)
    new DataView(rest.buffer).setUint32(0, bytes)
    this.#frame(FrameKind.Credit, rest)
  }

  close(reason: CloseReason): void {
    this.#frame(FrameKind.Close, encodeClose(reason))
  }

  /** Removes and returns the oldest finished batch or, if there is none, the batch being written. */
  take(): LinkBatch | undefined {
    if (this.#full.length === 0) this.#cut()
    return this.takeFull()
  }

  /** Removes and returns the oldest finished batch. */
  takeFull(): LinkBatch | undefined {
    const batch = this.#full.shift()
    if (batch !== undefined) this.bytes -= batch.bytes.length
    return batch
  }

  /** Discards all frames that are still buffered in this writer. */
  clear(): void {
    this.#full = []
    this.bytes = 0
    this.#spare.length = 0
    this.#slab = new Slab(new Uint8Array(0), () => {})
    this.#start = 0
    this.#end = 0
  }

  #frame(kind: number, rest: Uint8Array): void {
    const size = rest.length
    let at = this.#end
    if (at + FRAME_HEADER_BYTES + size > this.#slab.memory.length) {
      this.#nextSlab(FRAME_HEADER_BYTES + size)
      at = this.#end
    }
    const slab = this.#slab.memory
    const length = size + 1
    slab[at] = length >>> 24
    slab[at + 1] = length >>> 16
    slab[at + 2] = length >>> 8
    slab[at + 3] = length
    slab[at + 4] = kind
    slab.set(rest, at + FRAME_HEADER_BYTES)
    this.#end = at + FRAME_HEADER_BYTES + size
    this.bytes += FRAME_HEADER_BYTES + size
    if (this.#end === slab.length) this.#cut()
  }

  #nextSlab(needed: number): void {
    const begunBytes = this.#end - this.#start
    if (begunBytes >= SMALL_BATCH_BYTES || begunBytes + needed > FULL_SLAB_BYTES) this.#cut()
    const old = this.#slab
    const begun = old.memory.subarray(this.#start, this.#end)
    if (old.memory.length > 0 && this.#served < FEW_BATCHES) this.#slabBytes = Math.min(this.#slabBytes * 4, FULL_SLAB_BYTES)
    else if (this.#served > MANY_BATCHES) this.#slabBytes = Math.max(this.#slabBytes >> 1, SMALLEST_SLAB_BYTES)
    this.#slab = this.#slabOf(Math.max(this.#slabBytes, begun.length + needed))
    this.#slab.memory.set(begun)
    old.retire()
    this.#served = 0
    this.#start = 0
    this.#end = begun.length
  }

  #slabOf(bytes: number): Slab {
    const spare = bytes === FULL_SLAB_BYTES ? this.#spare.pop() : undefined
    if (spare !== undefined) return spare.reuse()
    // The memory is not zeroed, because zeroing would make writing 25 % more expensive. This is safe, since only
    // written bytes are ever exposed.
    return new Slab(new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer), this.#onFree)
  }

  readonly #onFree = (slab: Slab): void => {
    if (slab.memory.length === FULL_SLAB_BYTES && this.#spare.length < MAX_SPARE_SLABS) this.#spare.push(slab)
  }

  #cut(): void {
    if (this.#end === this.#start) return
    this.#full.push(this.#slab.lend(this.#start, this.#end))
    this.#start = this.#end
    this.#served++
  }
}
