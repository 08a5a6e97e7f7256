import { canonical, decodeCanonical } from '@mosaik/core'
import type { Index, LineageId } from '../logic/types.ts'
import type { SnapshotItem } from '../types.ts'
import { count, maybe, toCanonical, record, uniqueIdShape } from './shape.ts'

/** Bytes of items in one message. */
const PIECE_BYTES = 256 * 1024
const COUNT_BYTES = 4
export const MAX_PIECE_BYTES: number = COUNT_BYTES + PIECE_BYTES

/** The first message of a member that sends its state. */
export interface StateHead {
  /** Undefined while the member has not founded or joined a lineage. */
  readonly lineage: LineageId | undefined
  /** Log index of the last applied entry. */
  readonly index: Index
  /** Number of items. */
  readonly count: number
}

const HEAD = record<StateHead>({ lineage: maybe(uniqueIdShape), index: count, count })

export const encodeStateHead = (head: StateHead): Uint8Array => canonical(toCanonical(head))

/** Throws for bytes that are not a head. */
export const decodeStateHead = (bytes: Uint8Array): StateHead => HEAD(decodeCanonical(bytes), 'head')

/**
 * Yields the messages that carry these items, all in the same buffer. Each begins with the number of items that are complete at its end; an
 * item may span several.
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

/** Throws for a message that is too short. */
export function decodePiece(message: Uint8Array): { readonly complete: number; readonly bytes: Buffer } {
  const piece = Buffer.from(message)
  return { complete: piece.readUInt32BE(), bytes: piece.subarray(COUNT_BYTES) }
}
