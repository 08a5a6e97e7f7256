import type { Refuse } from '../logic/refusal.ts'

/**
 * Reads little-endian fields in sequence. A field that extends beyond the input is refused as `malformed`, with the
 * field's name in the message.
 */
export class Reader {
  position = 0
  readonly #bytes: Uint8Array
  /** The same bytes as a `Buffer`, for the methods that `Uint8Array` lacks. */
  readonly #buffer: Buffer
  readonly #refuse: Refuse

  constructor(bytes: Uint8Array, refuse: Refuse) {
    this.#bytes = bytes
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#refuse = refuse
  }

  get left(): number {
    return this.#bytes.length - this.position
  }

  /** Reads the next bytes as a view, without copying them. */
  bytes(length: number, field: string): Uint8Array {
    const start = this.skip(length, field)
    return this.#bytes.subarray(start, this.position)
  }

  /** Reads the next bytes as lower-case hex. */
  hex(length: number, field: string): string {
    const start = this.skip(length, field)
    return this.#buffer.toString('hex', start, this.position)
  }

  /** Reads an unsigned integer of 2 or 4 bytes. */
  uint(length: 2 | 4, field: string): number {
    return this.#buffer.readUIntLE(this.skip(length, field), length)
  }

  /** Skips bytes, and returns the offset at which they start. */
  skip(length: number, field: string): number {
    if (length > this.left) this.#refuse('malformed', `the input ends inside ${field}: ${length} bytes expected, ${this.left} left`)
    this.position += length
    return this.position - length
  }

  /** Refuses the input if any bytes remain after the last field. */
  end(what: string): void {
    if (this.left > 0) this.#refuse('malformed', `${this.left} unexpected bytes at the end of ${what}`)
  }
}
