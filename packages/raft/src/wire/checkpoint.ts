/** The note of a checkpoint, and the parts in which a checkpoint is transferred. See docs/protocol/checkpoints.md. */
import { createHash } from 'node:crypto'
import { canonical, decodeCanonical } from '@mosaik/core'
import { LEVELS } from '../logic/level.ts'
import type { SnapshotMeta } from '../logic/snapshot/snapshot-meta.ts'
import type { LineageId, Term } from '../logic/types.ts'
import type { SnapshotItem, SnapshotSource } from '../types.ts'
import { sectionOfLevel } from './annex.ts'
import { hashOf, readItemRecords, recordSize, writeRecord } from './chunks.ts'
import { snapshotShape } from './message-codec.ts'
import { bytes, count, incarnationShape, listOf, malformed, struct, toCanonical, uniqueIdShape, UnsupportedError } from './shape.ts'
import { HASH_BYTES } from './snapshot-frames.ts'

const FORMAT = 1
const MAX_SECTIONS = 128
/** The section of a transfer whose only item is the note. The machine's items follow in the next one. */
export const NOTE_SECTION = 0
/** The part that a member requests in order to end its transfer. */
export const FAREWELL_PART = 0xffff_ffff
/** The part that a member requests in order to say that the state it has received is damaged. */
export const DAMAGED_PART = 0xffff_fffe
/** The parts with which members ask and answer whether the entry at the frame's index may be rejected. */
export const POLL_PARTS = { question: 0xffff_fffd, willing: 0xffff_fffc, passed: 0xffff_fffb, rejected: 0xffff_fffa } as const
/** The response to the request for a part while the view is still opening. */
export const NOT_YET: Uint8Array = new Uint8Array()

/** What a checkpoint holds beside the machine's state: a snapshot without the machine's items. */
export interface Note {
  readonly meta: SnapshotMeta
  readonly rulesVersion: number
  /** The member's stored hard state at the checkpoint, with its incarnation. */
  readonly hardState: Uint8Array
  /** The incarnation that the store had. It differs from that of `hardState` after a move to another lineage. */
  readonly replaces: string
  /** The items of each section of the snapshot and of its annex, from `packSection`. */
  readonly sections: readonly Uint8Array[]
  readonly annex: readonly Uint8Array[]
}

const noteShape = struct<Note>({
  meta: snapshotShape,
  rulesVersion: count,
  hardState: bytes,
  replaces: incarnationShape,
  sections: listOf(bytes, MAX_SECTIONS),
  annex: listOf(bytes, MAX_SECTIONS),
})

export function encodeNote(note: Note): Buffer {
  const body = canonical(toCanonical(note))
  return Buffer.concat([Uint8Array.of(FORMAT), hashOf(body), body])
}

/** Throws if the note is damaged, or has a later format. */
export function decodeNote(note: Uint8Array): Note {
  if ((note[0] ?? 0) > FORMAT) throw new UnsupportedError(`format ${note[0]} of a note`)
  const body = note.subarray(1 + HASH_BYTES)
  if (Buffer.compare(hashOf(body), note.subarray(1, 1 + HASH_BYTES)) !== 0) throw malformed('note: it does not match its hash')
  return noteShape(decodeCanonical(body), 'note')
}

/** Returns the id of the lineage in which a checkpoint was written, or undefined if its note cannot be read. */
export function lineageOfNote(note: Uint8Array): string | undefined {
  try {
    return decodeNote(note).meta.lineage.id
  } catch {
    return undefined
  }
}

/**
 * Returns a note of the same size whose sections are zeros, or undefined if `note` is malformed. A restore reads no section, and the
 * sessions have the replies to the latest commands.
 */
export function blankedNote(note: Uint8Array): Buffer | undefined {
  let decoded: Note
  try {
    decoded = decodeNote(note)
  } catch {
    return undefined
  }
  const blank = (section: Uint8Array): Uint8Array => new Uint8Array(section.length)
  // The stored fields are encoded again as they are, since an earlier release may have written others.
  const stored = decodeCanonical(note.subarray(1 + HASH_BYTES)) as object as Note
  return encodeNote({ ...stored, sections: decoded.sections.map(blank), annex: decoded.annex.map(blank) })
}

export function levelOfNote({ sections }: Note): number {
  return LEVELS.find((level) => (sections[sectionOfLevel(level)]?.length ?? 0) > 0) ?? 0
}

export function packSection(section: SnapshotSource): Uint8Array {
  const items = [...section.items()]
  const packed = Buffer.alloc(items.reduce((sum, item) => sum + recordSize(item), 0))
  items.reduce((at, item) => writeRecord(packed, at, item), 0)
  return packed
}

export function unpackSections(
  sections: readonly Uint8Array[],
  into: { add(section: number, items: readonly SnapshotItem[]): void },
): void {
  for (const [section, packed] of sections.entries()) if (packed.length > 0) into.add(section, readItemRecords(packed))
}

/** Part 0 of a transfer, in which the sender names the checkpoint that it has chosen. */
export interface TransferHead {
  /** A random id. Two views of one checkpoint may have different items, so their parts must not be mixed. */
  readonly id: string
  readonly meta: SnapshotMeta
  /** The sender's current lineage and term. */
  readonly lineage: LineageId
  readonly term: Term
  /** The sender's `DiskStateMachine.bytes`, or 0. */
  readonly bytes: number
}

const headShape = struct<TransferHead>({ id: incarnationShape, meta: snapshotShape, lineage: uniqueIdShape, term: count, bytes: count })

export const encodeHead = (head: TransferHead): Uint8Array => canonical(toCanonical(head))

/** Throws `ERR_PROTOCOL` if the head is malformed. */
export const decodeHead = (head: Uint8Array): TransferHead => headShape(decodeCanonical(head), 'head')

/** Puts a hash before the content of a part. `id` is that of the transfer, and is empty for its head. */
export function sealPart(id: string, part: number, content: Uint8Array): Uint8Array {
  return Buffer.concat([hashOfPart(id, part, content), content])
}

/** Returns the content of a part, or undefined if it does not match its hash. */
export function openPart(id: string, part: number, sealed: Uint8Array): Uint8Array | undefined {
  const content = sealed.subarray(HASH_BYTES)
  return hashOfPart(id, part, content).equals(sealed.subarray(0, HASH_BYTES)) ? content : undefined
}

function hashOfPart(id: string, part: number, content: Uint8Array): Buffer {
  return createHash('sha256').update(`${id} ${part} `).update(content).digest()
}
