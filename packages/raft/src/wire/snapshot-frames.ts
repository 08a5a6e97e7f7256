import { FieldReader, FieldWriter, unpooledCopy } from './bytes.ts'
import type { Index } from '../logic/types.ts'
import { MAX_CHUNK_BYTES } from './chunks.ts'
import { count, malformed } from './shape.ts'

// Frames of a group beside those of its core, whose kinds are 1 to 9. The frames of an annex have the next three kinds, in the same order.
const ASK = 10
const TYPES = ['ask', 'part', 'gone'] as const
const ANNEX_ASK = ASK + TYPES.length

/** Part 0 is the list of the hashes of all chunks, 32 bytes each; its hash is the snapshot's root. Chunks are parts from 1 on. */
export const HASH_BYTES = 32
export const MAX_CHUNKS = 65_536

/** Names one part of a snapshot. */
export interface PartName {
  readonly index: Index
  readonly part: number
  /** Present if the part belongs to the annex: the root of the snapshot that the annex accompanies. */
  readonly annexOf?: string
}

export type SnapshotFrame =
  | (PartName & { readonly type: 'ask' })
  | (PartName & { readonly type: 'part'; readonly bytes: Uint8Array })
  /** Not here, not yet or not any more: ask somebody else. */
  | (PartName & { readonly type: 'gone' })

export function encodeSnapshotFrame(frame: SnapshotFrame): Uint8Array {
  const { annexOf } = frame
  const writer = new FieldWriter((annexOf === undefined ? ASK : ANNEX_ASK) + TYPES.indexOf(frame.type))
  writer.u64(BigInt(frame.index)).u32(frame.part)
  if (annexOf !== undefined) writer.bytes(Buffer.from(annexOf, 'hex'))
  return frame.type === 'part' ? writer.bytes(frame.bytes).done() : writer.done()
}

/** Whether `decodeSnapshotFrame` reads frames of this kind. */
export function isSnapshotFrame([kind = 0]: Uint8Array): boolean {
  return kind >= ASK && kind < ANNEX_ASK + TYPES.length
}

/** Throws `ERR_PROTOCOL`. The result shares no memory with `bytes`. */
export function decodeSnapshotFrame(bytes: Uint8Array): SnapshotFrame {
  const kind = bytes[0] ?? 0
  const reader = new FieldReader(bytes, 'snapshot')
  const index = count(Number(reader.u64()), 'snapshot: index')
  const part = reader.u32()
  if (part > MAX_CHUNKS) throw malformed(`snapshot: part ${part}`)
  if (!isSnapshotFrame(bytes)) throw malformed(`frame: kind ${kind}`)
  const name = { index, part, ...(kind >= ANNEX_ASK && { annexOf: Buffer.from(reader.bytes(HASH_BYTES)).toString('hex') }) }
  const type = TYPES[(kind - ASK) % TYPES.length] as (typeof TYPES)[number]
  return type === 'part'
    ? { type, ...name, bytes: unpooledCopy(reader.rest(part === 0 ? MAX_CHUNKS * HASH_BYTES : MAX_CHUNK_BYTES)) }
    : { type, ...name }
}
