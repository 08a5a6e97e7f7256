import { canonical, type CanonicalValue, type CloseReason, decodeCanonical, type Link, MAX_MESSAGE_BYTES, type PeerId } from '@mosaik/core'
import type { Index, LineageId, Term } from '../logic/types.ts'
import type { Member } from '../types.ts'
import { malformed } from '../wire/shape.ts'

/**
 * The protocol between a client and its replica. docs/protocol/clients.md describes it.
 *
 * @internal
 */
export const CLIENT_PROTOCOL = '/mosaik/client/1.0'
/** A message travels in pieces of this size, so that a client sees progress on a narrow link. */
const PIECE_BYTES = 64 * 1024
export const CLIENT_LINK = { maxMessageBytes: (PIECE_BYTES + 1) as number } as const
/** Longest time between two frames of a replica, ms. */
export const BEAT_MS = 500
/** The size of a client's commands without a reply beyond which it sends no more. Each counts as its length plus `callBytes`. */
export const WINDOW = { bytes: (2 * 1024 * 1024) as number, callBytes: 512 } as const
/** Maximum size of a client's message. It may hold a window of commands, and one of the largest size. */
export const MAX_REQUEST_BYTES: number = 2 * MAX_MESSAGE_BYTES

/** The replica has replaced its state, or cannot continue the feed for another reason. It still serves. */
export const FeedEnded: CloseReason = Object.freeze({ code: 30_205, name: 'FeedEnded' })

/** The ordinary calls of a client have one session, and its urgent calls another. */
export type Lane = 0 | 1
export const URGENT_LANE: Lane = 1

/** The replica's response to the client's proof. */
export type Welcome = readonly [proof: Uint8Array, leader: PeerId | null]

export type Request =
  | readonly [type: 'hello', level: number, lineage: LineageId | null, index: Index | null, mayLeave: boolean, feed: CanonicalValue]
  | readonly [type: 'open', lane: Lane, session: string]
  | readonly [type: 'calls', lane: Lane, session: string, lowWater: number, calls: readonly SentCall[]]
  | readonly [type: 'ask', id: number, question: CanonicalValue]
  | readonly [type: 'tell', notice: CanonicalValue]
  | readonly [type: 'expire', session: string]

export type SentCall = readonly [number: number, needsRoom: boolean, command: Uint8Array]
export type ReplicaError = readonly [code: string, message: string]

export type Outcome =
  | readonly [type: 'opened' | 'expired', lane: Lane, session: string]
  | readonly [type: 'reply', lane: Lane, number: number, index: Index, reply: Uint8Array]
  | readonly [type: 'refused', lane: Lane, number: number, failure: ReplicaError]
  | readonly [type: 'answer', lane: 0, id: number, answer: CanonicalValue, failure: ReplicaError | null]

/** What a replica says about its group. It is sent when it changes. */
export interface ReplicaStatus {
  /** Null until the replica has made its strong read and has begun the feed. */
  readonly lineage: LineageId | null
  readonly parent: LineageId | null
  readonly fork: Index | null
  /** Null while the replica cannot complete calls. `missing` then says why. */
  readonly leader: PeerId | null
  readonly missing: string | null
  readonly term: Term
  readonly level: number
  readonly isFull: boolean
  readonly members: readonly Member[]
}

export type ReplicaFrame = readonly [
  index: Index,
  term: Term,
  status: ReplicaStatus | null,
  changes: CanonicalValue,
  outcomes: readonly Outcome[],
]

/** Sends a message of any size. The first byte of each piece says whether another follows. Returns the message's size. */
export function sendInPieces(link: Link, message: ReplicaFrame | Welcome | readonly Request[]): number {
  const bytes = canonical(message as CanonicalValue)
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    const piece = Buffer.allocUnsafe(1 + Math.min(PIECE_BYTES, bytes.length - at))
    piece[0] = Number(at + PIECE_BYTES < bytes.length)
    piece.set(bytes.subarray(at, at + PIECE_BYTES), 1)
    link.send(piece)
  }
  return bytes.length
}

/** Returns a function that takes the pieces of `sendInPieces`, and passes each complete message to `handle`. */
export function joinPieces<T>(maxBytes: number, handle: (message: T) => void): (piece: Uint8Array) => void {
  const pieces: Uint8Array[] = []
  return (piece) => {
    if (pieces.push(piece.subarray(1)) * PIECE_BYTES > maxBytes) throw malformed(`message: it has more than ${maxBytes} bytes`)
    if (piece[0] === 0) handle(decodeCanonical(Buffer.concat(pieces.splice(0))) as T)
  }
}
