import { canonical, type CanonicalValue, decodeCanonical, type Link, MosaikError } from '@mosaik/core'
import { createFifo } from '@mosaik/core/internal'
import { malformed } from '../wire/shape.ts'
import type { CalleeMessage, CallerMessage } from './procedure-wire.ts'
import type { Outcome, ReplicaFrame, Request, Welcome } from './wire.ts'

// A message travels in pieces, so that a client sees progress on a narrow link, and so that a *control message* can overtake it.

const PIECE_BYTES = 64 * 1024
/** The flags in the first byte of a piece. */
const [HAS_MORE, IS_CONTROL] = [1, 2]
export const CLIENT_LINK = { maxMessageBytes: (PIECE_BYTES + 1) as number } as const

export type PiecedMessage = ReplicaFrame | Welcome | readonly Request[] | readonly Outcome[] | CallerMessage | CalleeMessage

/** Sends messages of up to `maxBytes`. It keeps the link's own queue short, because nothing overtakes that one. */
export class PieceSender {
  readonly #link: Link
  readonly #maxBytes: number
  readonly #waiting = createFifo<Uint8Array>()
  #waitingBytes = 0
  #isLinkFull = false

  constructor(link: Link, onRoom?: () => void, maxBytes: number = Infinity) {
    this.#maxBytes = maxBytes
    this.#link = link
    link.onReady = () => {
      this.#isLinkFull = false
      this.flush(false)
      onRoom?.()
    }
  }

  get queuedBytes(): number {
    return this.#waitingBytes + this.#link.queuedBytes
  }

  /** Returns the message's size. Throws `ERR_TOO_LARGE`. */
  send(message: PiecedMessage, isControl: boolean = false): number {
    const bytes = canonical(message as CanonicalValue)
    if (bytes.length > this.#maxBytes)
      throw new MosaikError('ERR_TOO_LARGE', `the message has ${bytes.length} bytes, and the limit is ${this.#maxBytes}; split the call`)
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      const piece = Buffer.allocUnsafe(1 + Math.min(PIECE_BYTES, bytes.length - at))
      piece[0] = (at + PIECE_BYTES < bytes.length ? HAS_MORE : 0) | (isControl ? IS_CONTROL : 0)
      piece.set(bytes.subarray(at, at + PIECE_BYTES), 1)
      if (isControl || !this.#isLinkFull) this.#write(piece)
      else {
        this.#waiting.push(piece)
        this.#waitingBytes += piece.length
      }
    }
    return bytes.length
  }

  /** Passes the waiting pieces to the link: all of them, or as many as it has room for. */
  flush(isAll: boolean): void {
    while (this.#waiting.length > 0 && (isAll || !this.#isLinkFull)) {
      const piece = this.#waiting.shift() as Uint8Array
      this.#waitingBytes -= piece.length
      this.#write(piece)
    }
  }

  #write(piece: Uint8Array): void {
    if (!this.#link.send(piece)) this.#isLinkFull = true
  }
}

/** Returns a function that takes the pieces of a `PieceSender`, and passes each complete message to `handle`. */
export function joinPieces<T>(maxBytes: number, handle: (message: T, isControl: boolean) => void): (piece: Uint8Array) => void {
  const [ordinary, control]: [Uint8Array[], Uint8Array[]] = [[], []]
  return (piece) => {
    const flags = piece[0] ?? 0
    const pieces = (flags & IS_CONTROL) === 0 ? ordinary : control
    if (pieces.push(piece.subarray(1)) * PIECE_BYTES > maxBytes) throw malformed(`message: it has more than ${maxBytes} bytes`)
    if ((flags & HAS_MORE) === 0) handle(decodeCanonical(Buffer.concat(pieces.splice(0))) as T, pieces === control)
  }
}
