/** The largest buffer that is kept for the next frame. It holds a full append or a chunk of a snapshot. */
const MAX_SPARE_BYTES = 512 * 1024
const EMPTY: Uint8Array = new Uint8Array(0)

interface Begun {
  memory: Uint8Array
  length: number
}

/**
 * Puts bulk frames together. Memory is taken as pieces arrive, never on the word of a length; how long one may become and
 * how many may be begun at a time is limited. Pieces are copied, and the buffer of a finished frame is reused.
 */
export class Assembly {
  readonly #maxBytes: number
  readonly #maxPartial: number
  readonly #begun = new Map<number, Begun>()
  #spare = EMPTY

  constructor(maxBytes: number, maxPartial: number) {
    this.#maxBytes = maxBytes
    this.#maxPartial = maxPartial
  }

  /** A piece that is continued. A text says what is wrong with it. */
  part(n: number, piece: Uint8Array): string | undefined {
    let begun = this.#begun.get(n)
    if (begun === undefined) {
      if (this.#begun.size >= this.#maxPartial) return `more than ${this.#maxPartial} bulk frames begun at a time`
      begun = { memory: this.#spare, length: 0 }
      this.#spare = EMPTY
      this.#begun.set(n, begun)
    }
    return this.#append(begun, piece)
  }

  /** The last piece. Returns the whole frame, which is valid until the next call of `part`; a text says what is wrong with it. */
  finish(n: number, piece: Uint8Array): Uint8Array | string {
    const begun = this.#begun.get(n)
    if (begun === undefined) return piece
    this.#begun.delete(n)
    const violation = this.#append(begun, piece)
    if (begun.memory.length <= MAX_SPARE_BYTES) this.#spare = begun.memory
    return violation ?? begun.memory.subarray(0, begun.length)
  }

  forget(n: number): void {
    this.#begun.delete(n)
  }

  #append(begun: Begun, piece: Uint8Array): string | undefined {
    const length = begun.length + piece.length
    if (length > this.#maxBytes) return `a bulk frame above ${this.#maxBytes} bytes`
    if (length > begun.memory.length) {
      const grown = new Uint8Array(Math.min(this.#maxBytes, 2 * Math.max(begun.memory.length, piece.length)))
      grown.set(begun.memory.subarray(0, begun.length))
      begun.memory = grown
    }
    begun.memory.set(piece, begun.length)
    begun.length = length
    return undefined
  }
}
