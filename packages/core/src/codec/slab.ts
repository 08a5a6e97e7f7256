/** Longer byte strings get a buffer of their own, so at most an eighth of a full-sized slab stays unused. */
const MAX_SHARED_BYTES = 2048
const MIN_SLAB_BYTES = 256
const MAX_SLAB_BYTES = 16 * 1024

/**
 * Allocates memory for the byte strings of one queue or log. A small view of a network chunk or of Node's buffer pool
 * keeps that whole buffer alive. Copies made by this allocator share a slab only with their neighbours in the queue,
 * which are released at about the same time.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface SlabAllocator {
  /** Returns `length` bytes for the caller to fill. */
  allocate(length: number): Buffer
  /** Returns a copy, which later changes to `bytes` do not affect. */
  copy(bytes: Uint8Array): Uint8Array
  /**
   * Like `copy`, for bytes that are never modified. Skips the copy if keeping them wastes little memory: for a large
   * byte string that fills its buffer, and for small ones that arrive in runs filling at least half of a buffer no
   * larger than a slab.
   */
  adopt(bytes: Uint8Array): Uint8Array
}

/**
 * Creates a {@link SlabAllocator}. It allocates nothing until first use; its slabs then grow from 256 bytes to 16 KiB.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function createSlabAllocator(): SlabAllocator {
  return new Slabs()
}

const NO_BUFFER = new ArrayBuffer(0)
const NO_BYTES = new Uint8Array(NO_BUFFER)

class Slabs implements SlabAllocator {
  #buffer = NO_BUFFER
  #slab = NO_BYTES
  #used = 0
  /**
   * State of the current run of small byte strings passed to `adopt`: their buffer, their total size, and whether they
   * are kept without copying.
   */
  #source: ArrayBufferLike = NO_BUFFER
  #runBytes = 0
  #isDense = false

  allocate(length: number): Buffer {
    if (length > MAX_SHARED_BYTES) return Buffer.allocUnsafeSlow(length)
    const at = this.#reserve(length)
    return Buffer.from(this.#buffer, at, length)
  }

  copy(bytes: Uint8Array): Uint8Array {
    const { length } = bytes
    if (length > MAX_SHARED_BYTES) return new Uint8Array(bytes)
    const at = this.#reserve(length)
    this.#slab.set(bytes, at)
    return new Uint8Array(this.#buffer, at, length)
  }

  adopt(bytes: Uint8Array): Uint8Array {
    const { buffer, length } = bytes
    if (length > MAX_SHARED_BYTES) return length === buffer.byteLength ? bytes : this.copy(bytes)
    if (buffer !== this.#source) {
      const { byteLength } = buffer
      if (byteLength > MAX_SLAB_BYTES) return this.copy(bytes)
      // Keep this buffer only if the previous run had at least half its size, so retained buffers total at most twice
      // the adopted bytes.
      this.#isDense = 2 * this.#runBytes >= byteLength
      this.#source = buffer
      this.#runBytes = 0
    }
    this.#runBytes += length
    return this.#isDense ? bytes : this.copy(bytes)
  }

  /** Returns the offset of `length` free bytes in the current slab, which may be a new one. */
  #reserve(length: number): number {
    if (this.#used + length > this.#slab.length) {
      this.#buffer = new ArrayBuffer(Math.min(MAX_SLAB_BYTES, Math.max(MIN_SLAB_BYTES, 2 * this.#slab.length, length)))
      this.#slab = new Uint8Array(this.#buffer)
      this.#used = 0
    }
    this.#used += length
    return this.#used - length
  }
}
