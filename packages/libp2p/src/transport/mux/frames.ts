// The frames of a connection over TLS. Byte layout and rules: docs/protocol/tls.md.

export const MuxFrameType = {
  /** Carries bytes of a stream. The first data frame opens the stream. */
  Data: 1,
  /** The sender will send no more on this stream. */
  End: 2,
  /** Aborts both directions of the stream. The payload is the reason, as text. */
  Reset: 3,
  /** The sender of this frame has stopped reading the stream. */
  Stop: 4,
  /**
   * Grants flow-control credit. The payload is the number of additional bytes that may be sent on the stream, as a u32.
   */
  Credit: 5,
  /** A ping that belongs to no stream. The peer replies with an `Echo` that has the same payload. */
  Mark: 6,
  Echo: 7,
} as const
export type MuxFrameType = (typeof MuxFrameType)[keyof typeof MuxFrameType]

/** Size of a frame header: type (u8), payload length (u24) and stream id (u32). */
export const MUX_HEADER_BYTES = 8
/** Maximum payload of a data frame, bytes. It bounds how long one stream can block the others. */
export const MAX_DATA_BYTES: number = 64 * 1024
/** Maximum payload of a frame that is not a data frame, bytes. */
const MAX_PAYLOAD_BYTES = 1024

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
  /** Called with each chunk of a data frame's payload as it arrives. An empty frame yields one empty chunk. */
  onData(stream: number, piece: Uint8Array): void
  /** Called with each complete frame that is not a data frame. */
  onFrame(type: number, stream: number, payload: Uint8Array): void
}

/** Parses frames from the bytes of a connection. It buffers at most a header and the payload of one non-data frame. */
export class MuxFrameReader {
  readonly #handler: MuxFrameHandler
  readonly #header = new Uint8Array(MUX_HEADER_BYTES)
  #headerBytes = 0
  #type = 0
  #stream = 0
  /** Payload bytes of the current frame that have not arrived yet. */
  #missing = 0
  #payload: Uint8Array = EMPTY

  constructor(handler: MuxFrameHandler) {
    this.#handler = handler
  }

  /** Parses a chunk. Throws if a frame is too long or the handler throws; the reader must not be used after that. */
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
      throw new Error(`a multiplexer frame of type ${this.#type} has ${this.#missing} bytes; at most ${longest} are allowed`)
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
