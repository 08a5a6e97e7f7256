/** Size of the largest buffer that is kept for reuse. It is enough for a full append message or a snapshot chunk. */
const MAX_SPARE_BYTES = 512 * 1024
const EMPTY: Uint8Array = new Uint8Array(0)

interface PartialFrame {
  memory: Uint8Array
  length: number
}

/**
 * Reassembles large (bulk) frames, which the sender splits into pieces. Memory is allocated only as pieces arrive,
 * never in advance for a length that the peer announces. Both the size of a frame and the number of incomplete frames
 * are limited. Pieces are copied into a buffer, which is reused once the frame is complete.
 */
export class Reassembler {
  readonly #maxBytes: number
  readonly #maxPartial: number
  readonly #partial = new Map<number, PartialFrame>()
  #spare = EMPTY

  constructor(maxBytes: number, maxPartial: number) {
    this.#maxBytes = maxBytes
    this.#maxPartial = maxPartial
  }

  /**
   * Adds a fragment, other than the last, to the frame that is arriving on channel `n`. Returns an error message if a
   * limit is exceeded.
   */
  part(n: number, piece: Uint8Array): string | undefined {
    let partial = this.#partial.get(n)
    if (partial === undefined) {
      if (this.#partial.size >= this.#maxPartial) return `more than ${this.#maxPartial} bulk frames are incomplete at the same time`
      partial = { memory: this.#spare, length: 0 }
      this.#spare = EMPTY
      this.#partial.set(n, partial)
    }
    return this.#append(partial, piece)
  }

  /**
   * Adds the last fragment of the frame on channel `n`, and returns the whole frame. If the frame is too large, returns
   * an error message instead.
   *
   * The returned bytes are valid only until `part` is next called, because that method reuses their buffer.
   */
  finish(n: number, piece: Uint8Array): Uint8Array | string {
    const partial = this.#partial.get(n)
    if (partial === undefined) return piece
    this.#partial.delete(n)
    const problem = this.#append(partial, piece)
    if (partial.memory.length <= MAX_SPARE_BYTES) this.#spare = partial.memory
    return problem ?? partial.memory.subarray(0, partial.length)
  }

  forget(n: number): void {
    this.#partial.delete(n)
  }

  #append(partial: PartialFrame, piece: Uint8Array): string | undefined {
    const length = partial.length + piece.length
    if (length > this.#maxBytes) return `a bulk frame is larger than ${this.#maxBytes} bytes`
    if (length > partial.memory.length) {
      const grown = new Uint8Array(Math.min(this.#maxBytes, 2 * Math.max(partial.memory.length, piece.length)))
      grown.set(partial.memory.subarray(0, partial.length))
      partial.memory = grown
    }
    partial.memory.set(piece, partial.length)
    partial.length = length
    return undefined
  }
}
