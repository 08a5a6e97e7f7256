/** The largest buffer that is kept for the next frame. It holds a full append or a chunk of a snapshot. */
const MAX_SPARE_BYTES = 512 * 1024
const EMPTY: Uint8Array = new Uint8Array(0)

interface PartialFrame {
  memory: Uint8Array
  length: number
}

/**
 * Puts bulk frames together. Memory is taken as pieces arrive, never on the word of a length; how long one may become and
 * how many may be begun at a time is limited. Pieces are copied, and the buffer of a finished frame is reused.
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

  /** A piece that is continued. A text says what is wrong with it. */
  part(n: number, piece: Uint8Array): string | undefined {
    let partial = this.#partial.get(n)
    if (partial === undefined) {
      if (this.#partial.size >= this.#maxPartial) return `more than ${this.#maxPartial} bulk frames begun at a time`
      partial = { memory: this.#spare, length: 0 }
      this.#spare = EMPTY
      this.#partial.set(n, partial)
    }
    return this.#append(partial, piece)
  }

  /** The last piece. Returns the whole frame, which is valid until the next call of `part`; a text says what is wrong with it. */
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
    if (length > this.#maxBytes) return `a bulk frame above ${this.#maxBytes} bytes`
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
