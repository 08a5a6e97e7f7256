import type { CloseReason } from './close-reason.ts'
import {
  decodeClose,
  FRAME_HEADER_BYTES,
  FrameKind,
  INITIAL_CREDIT_BYTES,
  MAX_CLOSE_DETAIL_BYTES,
  MAX_CLOSE_NAME_BYTES,
  MESSAGE_COST_BYTES,
  MIN_CREDIT_BYTES,
} from './frame.ts'
import { CHUNK_BYTES } from './link.ts'

const EMPTY: Uint8Array<ArrayBuffer> = new Uint8Array(0)
const LENGTH_BYTES = 4
const CREDIT_REST_BYTES = 4
const MAX_CLOSE_REST_BYTES = 5 + MAX_CLOSE_NAME_BYTES + MAX_CLOSE_DETAIL_BYTES
/** Initial buffer size for a frame that spans several chunks. The buffer grows further only as data arrives. */
const FIRST_ALLOCATION_BYTES = 4096
/**
 * Threshold for keeping a received payload without copying it: the chunk that holds the payload must fill at least
 * `1 / DENSE_SHARE` of its underlying buffer.
 *
 * A payload is a view into a received chunk, which may itself be a view into a larger buffer. Keeping the payload keeps
 * that whole buffer in memory, which is wasteful if the chunk is only a small part of it.
 *
 * For example, Node reads TLS records of up to 16 KiB into shared buffers of 64 KiB. A full record fills a quarter of
 * its buffer, so its payloads need no copy.
 */
const DENSE_SHARE = 8

/** Receives the frames that a `LinkFrameReader` has parsed. */
export interface LinkFrameHandler {
  /**
   * Called with each message. `mayKeep` is true if the handler may keep `payload` without copying it. That requires two
   * things:
   * - The payload's memory is never reused.
   * - Keeping the payload does not waste much memory. A kept payload keeps its whole underlying buffer alive, so the
   *   received chunk must fill enough of that buffer (see `DENSE_SHARE`).
   */
  onMessage(payload: Uint8Array, mayKeep: boolean): void
  onCredit(bytes: number): void
  onClose(reason: CloseReason): void
}

/**
 * Parses a byte stream into frames, regardless of chunk boundaries. Payloads are views into the chunk where possible.
 * Only a frame that spans chunks is copied, into a buffer that grows to at most twice the bytes received.
 */
export class LinkFrameReader {
  /**
   * True if the message handler keeps no reference to a message after it returns. The reader can then reuse one buffer
   * for all frames that span several chunks.
   */
  lends = false
  readonly #handler: LinkFrameHandler
  readonly #maxMessageBytes: number
  /** Maximum value of the length field in a message frame. */
  readonly #longestFrame: number
  /** Remaining flow-control credit of the peer: the number of bytes that it may still send. */
  #credit = INITIAL_CREDIT_BYTES
  #stopped = false
  readonly #header = new Uint8Array(FRAME_HEADER_BYTES)
  #headerBytes = 0
  /** Kind of the frame whose body is being collected. */
  #kind = 0
  /** Number of bytes of the current frame's body that have not arrived yet. */
  #missing = 0
  #split: Uint8Array = EMPTY
  #splitBytes = 0
  #parts: Uint8Array[] = []
  #partsBytes = 0

  constructor(handler: LinkFrameHandler, maxMessageBytes: number) {
    this.#handler = handler
    this.#maxMessageBytes = maxMessageBytes
    this.#longestFrame = Math.min(maxMessageBytes, CHUNK_BYTES) + 1
  }

  /** Allows the peer to send `bytes` more bytes, by increasing its flow-control credit. */
  grant(bytes: number): void {
    this.#credit += bytes
  }

  /** Stops calling the handler, even for the rest of the current chunk, and discards partial frames. */
  stop(): void {
    this.#stopped = true
    this.#split = EMPTY
    this.#parts = []
  }

  /**
   * Parses the next chunk. If the peer violated the protocol, returns a description of the violation; the reader must
   * not be used afterwards.
   */
  push(chunk: Uint8Array): string | undefined {
    const end = chunk.length
    let at = 0
    while (at < end && !this.#stopped) {
      let violation: string | undefined
      if (this.#missing === 0 && this.#headerBytes === 0 && this.#partsBytes === 0) {
        at = this.#messages(chunk, at)
        if (at === end || this.#stopped) break
      }
      if (this.#missing > 0) {
        const take = Math.min(this.#missing, end - at)
        violation = this.#collect(chunk, at, at + take)
        at += take
      } else if (this.#headerBytes > 0 || end - at < FRAME_HEADER_BYTES) {
        const take = Math.min(FRAME_HEADER_BYTES - this.#headerBytes, end - at)
        this.#header.set(chunk.subarray(at, at + take), this.#headerBytes)
        this.#headerBytes += take
        at += take
        if (this.#headerBytes === FRAME_HEADER_BYTES) {
          this.#headerBytes = 0
          violation = this.#begin(this.#header, 0)
          if (violation === undefined && this.#missing === 0) violation = this.#frame(EMPTY)
        }
      } else {
        violation = this.#begin(chunk, at)
        at += FRAME_HEADER_BYTES
        const rest = this.#missing
        if (violation === undefined && end - at >= rest) {
          this.#missing = 0
          violation = this.#frame(new Uint8Array(chunk.buffer, chunk.byteOffset + at, rest))
          at += rest
        }
      }
      if (violation !== undefined) return violation
    }
    return undefined
  }

  /**
   * Fast path of `push`: delivers the complete message frames in `chunk`, starting at offset `from`. It stops at
   * anything else, such as an incomplete frame, and returns that offset. `push` continues from there.
   */
  #messages(chunk: Uint8Array, from: number): number {
    const { buffer, byteOffset, length: end } = chunk
    const longest = this.#longestFrame
    const isDense = end * DENSE_SHARE >= buffer.byteLength
    let at = from
    while (end - at >= FRAME_HEADER_BYTES && chunk[at + 4] === FrameKind.Message && this.#credit > 0 && !this.#stopped) {
      const length = lengthAt(chunk, at)
      const next = at + LENGTH_BYTES + length
      if (length === 0 || length > longest || next > end) break
      this.#credit -= length - 1 + MESSAGE_COST_BYTES
      this.#handler.onMessage(new Uint8Array(buffer, byteOffset + at + FRAME_HEADER_BYTES, length - 1), isDense)
      at = next
    }
    return at
  }

  /** Parses a frame header. The kind and length are validated before any byte of the body is buffered. */
  #begin(bytes: Uint8Array, at: number): string | undefined {
    const length = lengthAt(bytes, at)
    if (length === 0) return 'received an empty frame'
    const kind = bytes[at + 4] as number
    const rest = length - 1
    this.#kind = kind
    this.#missing = rest
    if (kind === FrameKind.Message || kind === FrameKind.Part) return this.#charge(kind, rest)
    if (kind === FrameKind.Credit)
      return rest === CREDIT_REST_BYTES
        ? undefined
        : `received a flow-control credit frame of ${length} bytes; it must have exactly ${CREDIT_REST_BYTES + 1}`
    if (kind === FrameKind.Close)
      return rest <= MAX_CLOSE_REST_BYTES
        ? undefined
        : `a close frame of ${length} bytes is too long; the limit is ${MAX_CLOSE_REST_BYTES + 1}`
    return `received a link frame with the unknown frame kind ${kind}`
  }

  #charge(kind: number, payload: number): string | undefined {
    if (payload > CHUNK_BYTES) return `a frame of ${payload} bytes is too long; messages above ${CHUNK_BYTES} bytes must be sent in parts`
    if (this.#partsBytes + payload > this.#maxMessageBytes)
      return `received a message above the size limit of ${this.#maxMessageBytes} bytes`
    if (this.#partsBytes === 0) {
      if (this.#credit <= 0) return 'received a message although the sender had no flow-control credit left'
      this.#credit -= MESSAGE_COST_BYTES
    } else if (payload === 0) return 'received a multi-frame message with an empty last part'
    if (kind === FrameKind.Part && payload !== CHUNK_BYTES)
      return `received a part frame of ${payload} bytes; each part of a split message, except the last, must have exactly ${CHUNK_BYTES}`
    this.#credit -= payload
    return undefined
  }

  #collect(chunk: Uint8Array, from: number, to: number): string | undefined {
    const bytes = to - from
    const needed = this.#splitBytes + bytes
    if (needed > this.#split.length) {
      const grown = new Uint8Array(Math.min(this.#splitBytes + this.#missing, Math.max(needed * 2, FIRST_ALLOCATION_BYTES)))
      grown.set(this.#split.subarray(0, this.#splitBytes))
      this.#split = grown
    }
    this.#split.set(chunk.subarray(from, to), this.#splitBytes)
    this.#splitBytes = needed
    this.#missing -= bytes
    if (this.#missing > 0) return undefined
    const rest = this.#split.subarray(0, needed)
    if (this.#kind === FrameKind.Part || !this.lends) this.#split = EMPTY
    this.#splitBytes = 0
    return this.#frame(rest)
  }

  /** Handles a complete frame, whose body is `rest`. */
  #frame(rest: Uint8Array): string | undefined {
    if (this.#kind === FrameKind.Message) {
      this.#handler.onMessage(this.#partsBytes === 0 ? rest : this.#assemble(rest), false)
      return undefined
    }
    if (this.#kind === FrameKind.Part) {
      this.#parts.push(rest)
      this.#partsBytes += rest.length
      return undefined
    }
    if (this.#kind === FrameKind.Credit) {
      const bytes = new DataView(rest.buffer, rest.byteOffset).getUint32(0)
      if (bytes < MIN_CREDIT_BYTES) return `a flow-control credit of ${bytes} bytes is below the minimum of ${MIN_CREDIT_BYTES}`
      this.#handler.onCredit(bytes)
      return undefined
    }
    const reason = decodeClose(rest)
    if (typeof reason === 'string') return reason
    this.#handler.onClose(reason)
    return undefined
  }

  #assemble(last: Uint8Array): Uint8Array {
    const message = new Uint8Array(this.#partsBytes + last.length)
    let at = 0
    for (const part of this.#parts) {
      message.set(part, at)
      at += part.length
    }
    message.set(last, at)
    this.#parts = []
    this.#partsBytes = 0
    return message
  }
}

function lengthAt(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0
  )
}
