/**
 * Maximum length of a byte string that is stored in a slab (a shared buffer). Longer ones get their own buffer, so that
 * at most an eighth of a full-sized slab is wasted.
 */
const MAX_SHARED_BYTES = 2048
const MIN_SLAB_BYTES = 256
const MAX_SLAB_BYTES = 16 * 1024

/**
 * Allocates the byte strings of one queue or log from shared buffers, called slabs. This avoids keeping small views of
 * a network chunk or of Node's buffer pool, each of which would keep that whole buffer in memory. A slab holds only
 * neighbouring entries of the queue, which are released at about the same time.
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
   * Like `copy`, for bytes that are never modified. Returns `bytes` itself instead of a copy if that wastes little
   * memory, which is so in two cases:
   *
   * A large byte string fills its whole underlying buffer.
   *
   * A small byte string lies in a buffer that is no larger than a slab and is probably well used: the byte strings
   * adopted from the previous buffer would fill at least half of it.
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
   * The underlying buffer of the small byte strings most recently passed to `adopt`. `#runBytes` is the total size of
   * those byte strings, and `#isDense` is true if they are kept without copying.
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
      // Keeping a view keeps its whole buffer in memory. So skip copying only if the bytes adopted from the previous
      // buffer would fill at least half of this buffer. The buffers kept in memory then total at most twice the adopted
      // bytes.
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
