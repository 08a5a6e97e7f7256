import { canonical, decodeCanonical } from '@mosaik/core'
import type { Index, LineageId } from '../logic/types.ts'
import type { SnapshotItem } from '../types.ts'
import { count, flag, maybe, optional, type Shape, text, toCanonical, struct, uniqueIdShape } from './shape.ts'

/** Maximum number of bytes of state items in one message. The rest continues in the next message. */
const PIECE_BYTES = 256 * 1024
const COUNT_BYTES = 4
export const MAX_PIECE_BYTES: number = COUNT_BYTES + PIECE_BYTES

/** The first message of a state copy. A member sends such a copy when a node outside the group reads its state. */
export interface StateHead {
  /** The member's lineage, or undefined if it has none yet. */
  readonly lineage: LineageId | undefined
  /** Log index of the last applied entry. */
  readonly index: Index
  /** Number of items in the state. */
  readonly count: number
  /** @internal Absent for a collection, and from members before release 0.8. */
  readonly machine?: MachineFacts
}

/** What a state machine must have to take over a state. */
export interface MachineFacts {
  readonly name: string
  readonly isKeyed: boolean
  /** The version of the rules that the group follows. */
  readonly rulesVersion: number
}

export const machineShape: Shape<MachineFacts> = struct<MachineFacts>({
  name: (value, what) => (typeof value === 'string' ? value : text(value, what)), // a machine's name may have any length
  isKeyed: flag,
  rulesVersion: count,
})

const HEAD = struct<StateHead>({ lineage: maybe(uniqueIdShape), index: count, count, machine: optional(machineShape) })

export const encodeStateHead = (head: StateHead): Uint8Array => canonical(toCanonical(head))

/** Decodes a `StateHead`. Throws if the bytes are malformed. */
export const decodeStateHead = (bytes: Uint8Array): StateHead => HEAD(decodeCanonical(bytes), 'head')

/**
 * Yields the messages that carry these items, reusing one buffer for all of them. An item may span several messages.
 * Each message begins with the number of items completed so far.
 */
export function* encodePieces(items: Iterable<SnapshotItem>): Generator<Uint8Array> {
  const piece = Buffer.alloc(MAX_PIECE_BYTES)
  const lengths = Buffer.alloc(8)
  let [end, complete] = [COUNT_BYTES, 0]
  for (const [key, value] of items) {
    lengths.writeUInt32BE(key.length, 0)
    lengths.writeUInt32BE(value.length, 4)
    for (let rest of [lengths, key, value]) {
      while (rest.length > piece.length - end) {
        piece.set(rest.subarray(0, piece.length - end), end)
        rest = rest.subarray(piece.length - end)
        piece.writeUInt32BE(complete)
        yield piece
        end = COUNT_BYTES
      }
      piece.set(rest, end)
      end += rest.length
    }
    complete++
  }
  piece.writeUInt32BE(complete)
  if (complete > 0) yield piece.subarray(0, end)
}

/**
 * Decodes one message of a state transfer, as written by `encodePieces`. `complete` is the number of snapshot items
 * that have been sent in full so far, and `bytes` is the next part of the items' data. Throws if the message is too
 * short.
 */
export function decodePiece(message: Uint8Array): { readonly complete: number; readonly bytes: Buffer } {
  const piece = Buffer.from(message)
  return { complete: piece.readUInt32BE(), bytes: piece.subarray(COUNT_BYTES) }
}

/** Yields the messages that carry the backup of a machine on disk: the bytes of its file, and then an empty message. */
export async function* encodeFile(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const part of file) for (let at = 0; at < part.length; at += PIECE_BYTES) yield part.subarray(at, at + PIECE_BYTES)
  yield new Uint8Array()
}
