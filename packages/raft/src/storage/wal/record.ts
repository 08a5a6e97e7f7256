import { crc32 } from 'node:zlib'
import { canonical, decodeCanonical } from '@mosaik/core'
import type { Cursor, Index } from '../../logic/types.ts'
import type { LogEntry } from '../types.ts'

/** What a frame says besides entries, in the order in which it takes effect. */
export type ControlRecord =
  | { readonly type: 'start'; readonly start: SegmentStart }
  | { readonly type: 'owner'; readonly owner: string }
  | { readonly type: 'group'; readonly group: string }
  /** Of the ended history in this directory. */
  | { readonly type: 'handedOver'; readonly directory: string }
  | { readonly type: 'reset'; readonly at: Cursor }
  | { readonly type: 'truncate'; readonly from: Index }
  | { readonly type: 'prune'; readonly at: Cursor }
  | { readonly type: 'hardState'; readonly bytes: Uint8Array }
  | { readonly type: 'snapshot'; readonly number: number }
  | { readonly type: 'sealed' }

/** Tags on disk. `canonical` bytes follow, but for entries and chunks. */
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

/** length: u32 · crc32: u32, of tag and body · tag: u8 · body. Numbers are big-endian. */
export const RECORD_HEAD = 9
/** index: u64 · term: u64, before the bytes of an entry. */
export const ENTRY_HEAD = 16

export interface RawRecord {
  readonly tag: number
  /** Where the body begins, in the bytes that were read. */
  readonly at: number
  readonly body: Buffer
}

/** A record as bytes. */
export function encodeRecord(tag: number, body: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(RECORD_HEAD + body.length)
  record.set(body, RECORD_HEAD)
  closeRecord(record, 0, tag, body.length)
  return record
}

/** Writes an entry's record at `at` and answers where it ends. */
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

/** The record at `at` that must end by `end`; undefined when it does not, or its checksum is wrong. */
export function parseRecord(from: Buffer, at: number, end: number = from.length): RawRecord | undefined {
  if (at + RECORD_HEAD > end) return undefined
  const length = from.readUInt32BE(at)
  const body = at + RECORD_HEAD
  if (length > end - body) return undefined
  if (crc32(from.subarray(body - 1, body + length)) !== from.readUInt32BE(at + 4)) return undefined
  return { tag: from[body - 1] as number, at: body, body: from.subarray(body, body + length) }
}

/** The entry in the body of a record; its bytes are a view. */
export function decodeEntry(body: Buffer): LogEntry {
  return { index: getNumber(body, 0), term: getNumber(body, 8), bytes: body.subarray(ENTRY_HEAD) }
}

export function encodeControl(control: ControlRecord): Buffer {
  switch (control.type) {
    case 'start':
      return encodeRecord(TAG.start, startBody(control.start))
    case 'owner':
      return encodeRecord(TAG.owner, canonical(control.owner))
    case 'group':
      return encodeRecord(TAG.group, canonical(control.group))
    case 'handedOver':
      return encodeRecord(TAG.handedOver, canonical(control.directory))
    case 'reset':
    case 'prune':
      return encodeRecord(TAG[control.type], canonical([control.at.index, control.at.term]))
    case 'truncate':
      return encodeRecord(TAG.truncate, canonical(control.from))
    case 'hardState':
      return encodeRecord(TAG.hardState, control.bytes)
    case 'snapshot':
      return encodeRecord(TAG.snapshot, canonical(control.number))
    case 'sealed':
      return encodeRecord(TAG.sealed, new Uint8Array())
  }
}

/** What a later version has written, in words. */
export interface UnknownRecord {
  readonly unknown: string
}

/** Its checksum is right, so a record that this version does not know was written by a later one. */
export function decodeControl({ tag, body }: RawRecord): ControlRecord | UnknownRecord {
  const control = tag === TAG.hardState ? ({ type: 'hardState', bytes: new Uint8Array(body) } as const) : controlOf(tag, valueOf(body))
  return (
    control ?? {
      unknown: Object.values<number>(TAG).includes(tag) ? `a record of kind ${tag} with other fields` : `a record of kind ${tag}`,
    }
  )
}

/** Undefined for what is not canonical; a record without a body has the value null. */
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

/** What a segment starts with: all that its predecessors said besides entries, so that they can be removed. */
export interface SegmentStart {
  readonly segment: number
  readonly owner: string | undefined
  readonly hardState: Uint8Array | undefined
  /** Number of the snapshot file that counts; 0 for none. */
  readonly snapshot: number
  /** The position right before the first entry. */
  readonly boundary: Cursor
  readonly last: Index
  readonly group: string | undefined
  /** Number of the segment in which this history began. */
  readonly since: number
  /** Histories that the store held before, oldest first. */
  readonly ended: readonly ArchivedLineage[]
}

/** A history that has ended, and where it is kept. */
export interface ArchivedLineage {
  readonly name: string
  /** Its directory, below that of the store. */
  readonly directory: string
  /** Number of its snapshot file; 0 for none. */
  readonly snapshot: number
  readonly first: Index
  readonly last: Cursor
  /** All its commands have been handed over. */
  readonly isHandedOver: boolean
}

/** As written: absent values are null, positions [index, term]. Format 1 has the first seven fields. */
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

/** Undefined when a later version has written it. */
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

/** The first `needed` of these fields, and no others than these. */
function hasFields(value: unknown, fields: readonly string[], needed: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return fields.slice(0, needed).every((name) => Object.hasOwn(value, name)) && Object.keys(value).every((name) => fields.includes(name))
}
