/** The two reads of a continuous backup. docs/protocol/history.md describes them. */
import { canonical, decodeCanonical } from '@mosaik/core'
import type { Entry, Span } from '../logic/entry.ts'
import type { Index, LineageId } from '../logic/types.ts'
import type { SnapshotItem, SnapshotSource } from '../types.ts'
import { FieldWriter } from './bytes.ts'
import { viewEntryData } from './entry-codec.ts'
import { sizeOfEntries, writeEntries } from './replication-codec.ts'
import { countAt, ENTRY_HEADER_BYTES } from './run-codec.ts'
import { count, flag, malformed, maybe, oneOf, optional, struct, text, toCanonical, uniqueIdShape } from './shape.ts'
import { type MachineFacts, machineShape } from './state-copy.ts'

export const HISTORY_PROTOCOL = '/mosaik/history/1.0'
/** Maximum size of a message with entries, or with a part of a base. */
export const HISTORY_PIECE_BYTES: number = 256 * 1024

export interface LogPosition {
  readonly index: Index
  /** The log's running hash at `index`. */
  readonly hash: number
}

/** The question of `read-log`. Without `after`, the member chooses a position that no later base precedes. */
export interface LogQuestion {
  readonly after?: LogPosition
  /** The index at which the reader has begun. A rejected entry after it makes the reader's entries useless. */
  readonly start?: Index
}

/** Why a member cannot continue the reader's entries. Only a `conflict` can pass. */
export type LogObstacle = 'pruned' | 'differs' | 'rejected' | 'conflict'

/** What a member knows after a strong read. */
export interface Confirmation {
  readonly lineage: LineageId | undefined
  readonly rulesVersion: number
  /** See `DiskStateMachine.engine`. */
  readonly engine: string | undefined
}

/** A member's message in `read-log`. The next messages have the `bytes` of the entries that lead to its position. */
export interface LogStatus extends LogPosition {
  readonly bytes: number
  readonly confirmation?: Confirmation
  /** Ends the read. */
  readonly obstacle?: LogObstacle
}

/** The first message of `read-base`. */
export interface BaseHead extends LogPosition, Confirmation {
  /** Undefined for a collection or database. */
  readonly machine: MachineFacts | undefined
  readonly isOnDisk: boolean
  /** The group's `sync.fetchBatchSize`, on which the roots of a state in memory depend. */
  readonly batchSize: number
}

const POSITION = { index: count, hash: count }
const CONFIRMATION = { lineage: maybe(uniqueIdShape), rulesVersion: count, engine: maybe(text) }
const QUESTION = struct<LogQuestion>({ after: optional(struct<LogPosition>(POSITION)), start: optional(count) })
const STATUS = struct<LogStatus>({
  ...POSITION,
  bytes: count,
  confirmation: optional(struct<Confirmation>(CONFIRMATION)),
  obstacle: optional(oneOf('pruned', 'differs', 'rejected', 'conflict')),
})
const HEAD = struct<BaseHead>({ ...POSITION, ...CONFIRMATION, machine: maybe(machineShape), isOnDisk: flag, batchSize: count })

export const encodeHistoryMessage = (message: LogQuestion | LogStatus | BaseHead): Uint8Array => canonical(toCanonical(message))
export const decodeLogQuestion = (bytes: Uint8Array): LogQuestion => QUESTION(decodeCanonical(bytes), 'question')
export const decodeLogStatus = (bytes: Uint8Array): LogStatus => STATUS(decodeCanonical(bytes), 'status')
export const decodeBaseHead = (bytes: Uint8Array): BaseHead => HEAD(decodeCanonical(bytes), 'head')

/** Encodes entries as an append has them: each with its term (u64) and its length (u32). */
export function encodeEntries(spans: readonly Span[]): Uint8Array {
  const writer = new FieldWriter(0, 1 + sizeOfEntries(spans))
  writeEntries(writer, spans)
  return writer.done().subarray(1)
}

/** Yields the entries of `encodeEntries`, the first of which follows the index `after`. They are views of `bytes`. */
export function* decodeEntries(bytes: Uint8Array, after: Index): Generator<Entry, void, undefined> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let at = 0, index = after + 1; at < bytes.length; index++) {
    const start = at + ENTRY_HEADER_BYTES
    const end = start > bytes.length ? Infinity : start + view.getUint32(start - 4)
    if (end > bytes.length) throw malformed(`log entry ${index}: it is cut short`)
    yield { index, term: countAt(view, at), data: viewEntryData(bytes.subarray(start, end)) }
    at = end
  }
}

/** The first byte of each key in the base of a state in memory. The second one is the section. */
export const BASE_PARTS = { annex: 0, state: 1 } as const

export function* baseItems(part: number, sections: readonly Pick<SnapshotSource, 'items'>[]): Generator<SnapshotItem, void, undefined> {
  for (const [section, source] of sections.entries()) {
    const prefix = Uint8Array.of(part, section)
    for (const [key, value] of source.items()) yield [Buffer.concat([prefix, key]), value]
  }
}

/** Passes the sections of one part of `baseItems` to a receiver. */
export function addBaseItems(
  items: readonly SnapshotItem[],
  part: number,
  receiver: { add(section: number, items: readonly SnapshotItem[]): void },
): void {
  const ofPart = items.filter(([key]) => key[0] === part)
  for (const [section, own] of Map.groupBy(ofPart, ([key]) => key[1] as number)) {
    const plain = own.map(([key, value]): SnapshotItem => [key.subarray(2), value])
    receiver.add(section, plain)
  }
}
