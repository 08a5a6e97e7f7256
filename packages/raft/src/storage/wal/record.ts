import { crc32 } from 'node:zlib'
import { canonical, decodeCanonical } from '@mosaik/core'
import type { Cursor, Index } from '../../logic/types.ts'
import type { LogEntry } from '../types.ts'

/**
 * A record of the write-ahead log that is not a log entry, such as a change of the hard state. Several records can be
 * written together, as one frame. They then take effect in the order in which they appear in that frame.
 */
export type ControlRecord =
  | { readonly type: 'start'; readonly start: SegmentStart }
  | { readonly type: 'owner'; readonly owner: string }
  | { readonly type: 'group'; readonly group: string }
  /**
   * Records that this member has finished resubmitting the commands of an earlier lineage to the current one.
   * `directory` is where the earlier lineage's log is archived.
   */
  | { readonly type: 'handedOver'; readonly directory: string }
  | { readonly type: 'reset'; readonly at: Cursor }
  | { readonly type: 'truncate'; readonly from: Index }
  | { readonly type: 'prune'; readonly at: Cursor }
  | { readonly type: 'hardState'; readonly bytes: Uint8Array }
  | { readonly type: 'snapshot'; readonly number: number }
  | { readonly type: 'sealed' }

/**
 * The tag that identifies each kind of record on disk. Bodies are canonical CBOR, except for entries, chunks and the
 * hard state.
 */
export const TAG = {
  start: 1,
  entry: 2,
  owner: 3,
  reset: 4,
  truncate: 5,
  prune: 6,
  hardState: 7,
  snapshot: 8,
  sealed: 9,
  group: 10,
  handedOver: 11,
  snapshotHead: 16,
  chunk: 17,
  snapshotEnd: 18,
} as const

/**
 * Size of a record's header: length (u32), CRC-32 of tag and body (u32), and tag (u8). The body follows the header.
 * Numbers are big-endian.
 */
export const RECORD_HEAD = 9
/** Size of the fields before an entry's bytes: index: u64 · term: u64. */
export const ENTRY_HEAD = 16

export interface RawRecord {
  readonly tag: number
  /** Offset of the body in the buffer that was parsed. */
  readonly at: number
  readonly body: Buffer
}

/** Encodes a record: its header, followed by `body`. */
export function encodeStoredRecord(tag: number, body: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(RECORD_HEAD + body.length)
  record.set(body, RECORD_HEAD)
  closeRecord(record, 0, tag, body.length)
  return record
}

/** Writes an entry's record at `at`, and returns the offset at which it ends. */
export function putEntry(into: Buffer, at: number, { index, term, bytes }: LogEntry): number {
  const body = at + RECORD_HEAD
  putNumber(into, body, index)
  putNumber(into, body + 8, term)
  into.set(bytes, body + ENTRY_HEAD)
  closeRecord(into, at, TAG.entry, ENTRY_HEAD + bytes.length)
  return body + ENTRY_HEAD + bytes.length
}

export function entrySize(entry: LogEntry): number {
  return RECORD_HEAD + ENTRY_HEAD + entry.bytes.length
}

/** Parses the record at `at`. Returns undefined if it extends beyond `end` or its checksum is wrong. */
export function parseStoredRecord(from: Buffer, at: number, end: number = from.length): RawRecord | undefined {
  if (at + RECORD_HEAD > end) return undefined
  const length = from.readUInt32BE(at)
  const body = at + RECORD_HEAD
  if (length > end - body) return undefined
  if (crc32(from.subarray(body - 1, body + length)) !== from.readUInt32BE(at + 4)) return undefined
  return { tag: from[body - 1] as number, at: body, body: from.subarray(body, body + length) }
}

/** Decodes the body of an entry record. The entry's bytes share memory with `body`. */
export function decodeEntryRecord(body: Buffer): LogEntry {
  return { index: getNumber(body, 0), term: getNumber(body, 8), bytes: body.subarray(ENTRY_HEAD) }
}

export function encodeControlRecord(control: ControlRecord): Buffer {
  switch (control.type) {
    case 'start':
      return encodeStoredRecord(TAG.start, startBody(control.start))
    case 'owner':
      return encodeStoredRecord(TAG.owner, canonical(control.owner))
    case 'group':
      return encodeStoredRecord(TAG.group, canonical(control.group))
    case 'handedOver':
      return encodeStoredRecord(TAG.handedOver, canonical(control.directory))
    case 'reset':
    case 'prune':
      return encodeStoredRecord(TAG[control.type], canonical([control.at.index, control.at.term]))
    case 'truncate':
      return encodeStoredRecord(TAG.truncate, canonical(control.from))
    case 'hardState':
      return encodeStoredRecord(TAG.hardState, control.bytes)
    case 'snapshot':
      return encodeStoredRecord(TAG.snapshot, canonical(control.number))
    case 'sealed':
      return encodeStoredRecord(TAG.sealed, new Uint8Array())
  }
}

/**
 * A record that cannot be decoded because a later version of this library wrote it. `unknown` describes the record for
 * the error message.
 */
export interface UnknownRecord {
  readonly unknown: string
}

/**
 * Decodes a control record. Its checksum has been verified, so a record that cannot be decoded must come from a later
 * version.
 */
export function decodeControlRecord({ tag, body }: RawRecord): ControlRecord | UnknownRecord {
  const control = tag === TAG.hardState ? ({ type: 'hardState', bytes: new Uint8Array(body) } as const) : controlOf(tag, valueOf(body))
  return (
    control ?? {
      unknown: Object.values<number>(TAG).includes(tag)
        ? `a record of kind ${tag} with unexpected fields`
        : `a record of unknown kind ${tag}`,
    }
  )
}

/** Decodes a record's body. Returns null for an empty body, and undefined if it is not canonical CBOR. */
function valueOf(body: Buffer): unknown {
  if (body.length === 0) return null
  try {
    return decodeCanonical(body)
  } catch {
    return undefined
  }
}

function controlOf(tag: number, value: unknown): ControlRecord | undefined {
  if (tag === TAG.start) return startOf(value)
  if (tag === TAG.sealed && value === null) return { type: 'sealed' }
  if (typeof value === 'string') {
    if (tag === TAG.owner) return { type: 'owner', owner: value }
    if (tag === TAG.group) return { type: 'group', group: value }
    if (tag === TAG.handedOver) return { type: 'handedOver', directory: value }
  }
  if (isCount(value)) {
    if (tag === TAG.truncate) return { type: 'truncate', from: value }
    if (tag === TAG.snapshot) return { type: 'snapshot', number: value }
  }
  const at = cursorOf(value)
  if (at === undefined) return undefined
  if (tag === TAG.reset) return { type: 'reset', at }
  return tag === TAG.prune ? { type: 'prune', at } : undefined
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function cursorOf(value: unknown): Cursor | undefined {
  if (!Array.isArray(value) || value.length !== 2 || !value.every(isCount)) return undefined
  const [index, term] = value as [number, number]
  return { index, term }
}

function closeRecord(record: Buffer, at: number, tag: number, length: number): void {
  const body = at + RECORD_HEAD
  record[body - 1] = tag
  record.writeUInt32BE(length, at)
  record.writeUInt32BE(crc32(record.subarray(body - 1, body + length)), at + 4)
}

function putNumber(into: Buffer, at: number, value: number): void {
  into.writeUInt32BE(Math.floor(value / 2 ** 32), at)
  into.writeUInt32BE(value >>> 0, at + 4)
}

function getNumber(from: Buffer, at: number): number {
  return from.readUInt32BE(at) * 2 ** 32 + from.readUInt32BE(at + 4)
}

/**
 * The first record of every segment file. It repeats the store's whole state except the log entries. An earlier segment
 * can therefore be deleted as soon as its entries are no longer needed.
 */
export interface SegmentStart {
  readonly segment: number
  readonly owner: string | undefined
  readonly hardState: Uint8Array | undefined
  /** Number of the current snapshot, or 0 if there is none. */
  readonly snapshot: number
  /** Position just before the first entry. */
  readonly boundary: Cursor
  readonly last: Index
  readonly group: string | undefined
  /** Number of the segment in which the current lineage began. */
  readonly since: number
  /** Lineages that the store held earlier, oldest first. */
  readonly ended: readonly ArchivedLineage[]
}

/** A lineage that has ended, and the location of its files. */
export interface ArchivedLineage {
  readonly name: string
  /** Directory of the archive, relative to the store's directory. */
  readonly directory: string
  /** Number of the lineage's snapshot, or 0 if it has none. */
  readonly snapshot: number
  readonly first: Index
  readonly last: Cursor
  /** True once this ended lineage has no commands left that must be resubmitted to the current lineage. */
  readonly isHandedOver: boolean
}

/**
 * Field names of a segment's start record on disk. File format 1 has only the first seven. Absent values are stored as
 * null, and log positions as `[index, term]`.
 */
const FIELDS = ['segment', 'owner', 'hardState', 'snapshot', 'boundary', 'last', 'format', 'group', 'since', 'ended']
const ENDED_FIELDS = ['name', 'directory', 'snapshot', 'first', 'last', 'isHandedOver']

interface Written {
  readonly segment: number
  readonly owner: string | null
  readonly hardState: Uint8Array | null
  readonly snapshot: number
  readonly boundary: readonly [number, number]
  readonly last: number
  readonly format?: number
  readonly group?: string | null
  readonly since?: number
  readonly ended?: readonly WrittenEnded[]
}

type WrittenEnded = Omit<ArchivedLineage, 'last'> & { readonly last: readonly [number, number] }

function startBody({ owner, group, hardState, boundary, ended, ...rest }: SegmentStart): Uint8Array {
  return canonical({
    ...rest,
    owner: owner ?? null,
    group: group ?? null,
    hardState: hardState ?? null,
    boundary: [boundary.index, boundary.term],
    ended: ended.map((each) => ({ ...each, last: [each.last.index, each.last.term] })),
  })
}

/** Decodes a segment's start record. Returns undefined if a later version of this library has written the record. */
function startOf(value: unknown): { readonly type: 'start'; readonly start: SegmentStart } | undefined {
  if (!hasFields(value, FIELDS, 6)) return undefined
  const { format = 1, owner, group, hardState, boundary, since = 1, ended = [], ...rest } = value as unknown as Written
  if (format !== 1 || !ended.every((each) => hasFields(each, ENDED_FIELDS, ENDED_FIELDS.length))) return undefined
  const start = {
    ...rest,
    owner: owner ?? undefined,
    group: group ?? undefined,
    hardState: hardState ?? undefined,
    boundary: { index: boundary[0], term: boundary[1] },
    since,
    ended: ended.map((each) => ({ ...each, last: { index: each.last[0], term: each.last[1] } })),
  }
  return { type: 'start', start }
}

/**
 * Checks the field names of a decoded record. `fields` lists all allowed names, and the first `needed` of them are
 * required.
 */
function hasFields(value: unknown, fields: readonly string[], needed: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return fields.slice(0, needed).every((name) => Object.hasOwn(value, name)) && Object.keys(value).every((name) => fields.includes(name))
}
