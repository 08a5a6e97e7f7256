/** A value that is left as canonical CBOR: the bytes from `start` to `end - 1`. The canonical encoder copies them as they are. */
export class Encoded {
  declare bytes: Buffer
  declare start: number
  declare end: number

  constructor(bytes: Buffer, start: number, end: number) {
    this.bytes = bytes
    this.start = start
    this.end = end
  }

  get length(): number {
    return this.end - this.start
  }

  /** Returns the bytes without copying them. */
  view(): Uint8Array {
    return new Uint8Array(this.bytes.buffer, this.bytes.byteOffset + this.start, this.length)
  }
}

/**
 * Which parts of a value `decodePartly` leaves encoded. A function gives the layout of each item of a list, from its
 * index and the items before it. Undefined stands for a part that is decoded whole.
 */
export type Layout = 'encoded' | ((index: number, before: readonly unknown[]) => Layout) | undefined

/** Whether the value with this first byte is a number, a boolean or null. Such a value is never left encoded. */
export function isScalarHead(initial: number): boolean {
  return initial < 0x40 || initial >= 0xe0
}
