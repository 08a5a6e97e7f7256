// The frames of a connection over TLS. Byte layout and rules: docs/protocol/tls.md.

export const MuxFrameType = {
  /** Bytes of a stream; the first one opens it. */
  Data: 1,
  /** The sender will send no more on this stream. */
  End: 2,
  /** Both halves of the stream end at once. Rest: why, in words. */
  Reset: 3,
  /** The sender reads no more of this stream. */
  Stop: 4,
  /** So many more bytes of the stream may come, u32. */
  Credit: 5,
  /** Belongs to no stream and is returned as an echo with the same rest. */
  Mark: 6,
  Echo: 7,
} as const
export type MuxFrameType = (typeof MuxFrameType)[keyof typeof MuxFrameType]

/** Type u8, length of the rest u24, stream u32. */
export const MUX_HEADER_BYTES = 8
/** Longest rest of a data frame: for as long, no other stream gets its turn. */
export const MAX_DATA_BYTES: number = 64 * 1024
/** Longest rest of any other frame. */
export const MAX_PAYLOAD_BYTES = 1024

const EMPTY = new Uint8Array(0)

export function writeHeader(into: Uint8Array, at: number, type: MuxFrameType, stream: number, length: number): void {
  into[at] = type
  into[at + 1] = length >>> 16
  into[at + 2] = length >>> 8
  into[at + 3] = length
  into[at + 4] = stream >>> 24
  into[at + 5] = stream >>> 16
  into[at + 6] = stream >>> 8
  into[at + 7] = stream
}

export interface MuxFrameHandler {
  /** A piece of a data frame, as it came; an empty frame is one empty piece. */
  onData(stream: number, piece: Uint8Array): void
  /** Any other frame, whole. */
  onFrame(type: number, stream: number, payload: Uint8Array): void
}

/** Takes frames out of the bytes of a connection. Keeps nothing but a header and the rest of one short frame. */
export class MuxFrameReader {
  readonly #handler: MuxFrameHandler
  readonly #header = new Uint8Array(MUX_HEADER_BYTES)
  #headerBytes = 0
  #type = 0
  #stream = 0
  /** What is still to come of the rest. */
  #missing = 0
  #payload: Uint8Array = EMPTY

  constructor(handler: MuxFrameHandler) {
    this.#handler = handler
  }

  /** Throws an `Error` for a frame that is too long, and whatever the handler throws. Nothing may be pushed afterwards. */
  push(chunk: Uint8Array): void {
    const end = chunk.length
    let at = 0
    while (at < end) {
      if (this.#missing > 0) {
        const piece = chunk.subarray(at, Math.min(end, at + this.#missing))
        at += piece.length
        this.#take(piece)
      } else if (this.#headerBytes === 0 && end - at >= MUX_HEADER_BYTES) {
        this.#begin(chunk, at)
        at += MUX_HEADER_BYTES
      } else {
        this.#header[this.#headerBytes++] = chunk[at++] as number
        if (this.#headerBytes < MUX_HEADER_BYTES) continue
        this.#headerBytes = 0
        this.#begin(this.#header, 0)
      }
    }
  }

  #begin(bytes: Uint8Array, at: number): void {
    this.#type = bytes[at] as number
    this.#missing = ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)
    this.#stream = uint32(bytes, at + 4)
    const longest = this.#type === MuxFrameType.Data ? MAX_DATA_BYTES : MAX_PAYLOAD_BYTES
    if (this.#missing > longest)
      throw new Error(`a frame of type ${this.#type} with ${this.#missing} bytes; at most ${longest} are allowed`)
    if (this.#missing === 0) this.#take(EMPTY)
  }

  #take(piece: Uint8Array): void {
    this.#missing -= piece.length
    if (this.#type === MuxFrameType.Data) return this.#handler.onData(this.#stream, piece)
    this.#payload = this.#payload.length === 0 ? piece : Buffer.concat([this.#payload, piece])
    if (this.#missing > 0) return
    const payload = this.#payload
    this.#payload = EMPTY
    this.#handler.onFrame(this.#type, this.#stream, payload)
  }
}

export function uint32(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0
  )
}
