import type { Disk, DiskFile } from '@mosaik/core'
import type { Cursor, Index, Term } from '../../logic/types.ts'
import { checkRange } from '../checks.ts'
import { corrupt } from '../errors.ts'
import { LogWindow } from '../log-window.ts'
import type { LogEntry } from '../types.ts'
import {
  decodeEntryRecord,
  type ArchivedLineage,
  ENTRY_HEAD,
  type ControlRecord,
  parseStoredRecord,
  RECORD_HEAD,
  type SegmentStart,
  TAG,
} from './record.ts'
import { stripMarks, fileOffset } from './sectors.ts'
import type { Segment } from './segment.ts'

/** Memory overhead of a cached entry's `Uint8Array` view, in bytes. */
const VIEW_BYTES = 128

/** The location of one entry on disk. */
export interface EntrySlot {
  readonly term: Term
  /** Size of the entry, in bytes. */
  readonly length: number
  readonly segment: Segment
  /**
   * Offset of the entry's record in the segment file. Every disk sector of that file ends in a marker byte, and the
   * offset does not count those bytes.
   */
  readonly offset: number
  /** The entry's bytes, while they are cached in memory. */
  bytes: Uint8Array | undefined
}

/** The in-memory state of a file log. It reflects all frames that have been replayed or made durable. */
export class LogState {
  readonly window: LogWindow<EntrySlot> = new LogWindow()
  /** Total size of the entries in bytes, whether or not they are cached. */
  bytes = 0
  hardState: Uint8Array | undefined
  owner: string | undefined
  group: string | undefined
  /** Number of the segment in which the current lineage began. */
  since = 1
  ended: readonly ArchivedLineage[] = []
  /** Number of the current snapshot, or 0 if there is none. */
  snapshot = 0
  sealed = false
  /** Position just before the first entry. Valid once all segments have been replayed. */
  boundary: Cursor = { term: 0, index: 0 }
  #cached = 0
  /** Index of the oldest entry that may be cached. */
  #cachedFrom: Index = 1
  readonly #cacheBytes: number

  /** `cacheBytes` is the size of the cache for the newest entries. */
  constructor(cacheBytes: number) {
    this.#cacheBytes = cacheBytes
  }

  get last(): Cursor {
    const { last } = this.window
    return { term: this.window.get(last)?.term ?? this.boundary.term, index: last }
  }

  /**
   * Returns the record with which a new segment file begins. The record holds the store's current state, such as the
   * hard state and the snapshot's position, but no log entries.
   */
  start(segment: number): SegmentStart {
    const { owner, group, since, ended, hardState, snapshot, boundary, window } = this
    return { segment, owner, group, since, ended, hardState, snapshot, boundary, last: window.last }
  }

  apply(control: ControlRecord): void {
    this.sealed = false
    switch (control.type) {
      case 'start':
        return this.#begin(control.start)
      case 'owner':
        this.owner = control.owner
        return
      case 'group':
        this.group = control.group
        return
      case 'handedOver':
        this.ended = this.ended.map((each) => (each.directory === control.directory ? { ...each, isHandedOver: true } : each))
        return
      case 'reset':
        this.boundary = control.at
        return this.window.restart(control.at.index, this.#forget)
      case 'truncate':
        return this.#cut(control.from)
      case 'prune':
        this.boundary = control.at
        return this.window.dropThrough(control.at.index, this.#forget)
      case 'hardState':
        this.hardState = control.bytes
        return
      case 'snapshot':
        this.snapshot = control.number
        return
      case 'sealed':
        this.sealed = true
    }
  }

  push(slot: EntrySlot): void {
    this.sealed = false
    this.window.push(slot)
    this.bytes += slot.length
    slot.segment.live += 1
    if (slot.bytes === undefined) return
    this.#cached += slot.length + VIEW_BYTES
    this.#cachedFrom = Math.min(Math.max(this.#cachedFrom, this.window.before + 1), this.window.last)
    for (; this.#cached > this.#cacheBytes && this.#cachedFrom <= this.window.last; this.#cachedFrom++) {
      const oldest = this.window.get(this.#cachedFrom)
      if (oldest !== undefined) this.#uncache(oldest)
    }
  }

  /**
   * Applies a segment's start record while the log is being replayed. The record holds the store's state at the time
   * when the segment was created, including the log's last index (`last`).
   *
   * This method also makes the replayed log end at `last`. So far it may end elsewhere, because earlier segments may
   * have been deleted. The appends and truncations that they recorded were then not replayed.
   * - If the log is too long, the entries after `last` are dropped.
   * - If the log is too short, all entries up to `last` count as pruned.
   */
  #begin({ owner, group, since, ended, hardState, snapshot, boundary, last }: SegmentStart): void {
    this.owner = owner
    this.group = group
    this.since = since
    this.ended = ended
    this.hardState = hardState
    this.snapshot = snapshot
    this.boundary = boundary
    this.#cut(last + 1)
    if (last > this.window.last) this.window.restart(last, this.#forget)
    this.window.dropThrough(boundary.index, this.#forget)
  }

  #cut(from: Index): void {
    if (from <= this.window.before) this.window.restart(from - 1, this.#forget)
    else this.window.cutFrom(from, this.#forget)
  }

  readonly #forget = (slot: EntrySlot): void => {
    this.bytes -= slot.length
    slot.segment.live -= 1
    this.#uncache(slot)
  }

  #uncache(slot: EntrySlot): void {
    if (slot.bytes === undefined) return
    slot.bytes = undefined
    this.#cached -= slot.length + VIEW_BYTES
  }
}

/** Maximum number of bytes that one disk read covers when it fetches several neighbouring entries. */
const READ_BYTES = 2 ** 20

/** Neighbouring entries of one segment that are fetched with one read. */
interface Run {
  readonly segment: Segment
  readonly from: number
  to: number
  readonly slots: { readonly index: Index; readonly slot: EntrySlot }[]
}

export interface EntryRange {
  readonly from: Index
  readonly to: Index
  /** Limit on the total size of the returned entries. The first entry is always returned. */
  readonly maxBytes?: number | undefined
}

/** Reads a range of entries. Throws the same errors as `LogStore.entries`. */
export async function readRange(
  disk: Disk,
  { window }: LogState,
  range: EntryRange,
  fileOf: FileOf = () => undefined,
): Promise<LogEntry[]> {
  const { from, to, maxBytes = Number.POSITIVE_INFINITY } = range
  if (!checkRange(from, to, { before: window.before, last: window.last })) return []
  const slots = []
  let size = 0
  for (const slot of window.range(from, to)) {
    size += slot.length
    if (size > maxBytes && slots.length > 0) break
    slots.push(slot)
  }
  return readEntries(disk, from, slots, fileOf)
}

/** Returns a segment's file if it is already open. */
export type FileOf = (segment: Segment) => DiskFile | undefined

/**
 * Returns consecutive log entries, starting at index `first`. `slots` gives the location of each entry on disk. Entries
 * that are not cached are read from disk and verified.
 */
async function readEntries(disk: Disk, first: Index, slots: readonly EntrySlot[], fileOf: FileOf): Promise<LogEntry[]> {
  const entries: LogEntry[] = []
  const runs: Run[] = []
  for (const [i, slot] of slots.entries()) {
    const index = first + i
    entries.push({ index, term: slot.term, bytes: slot.bytes ?? EMPTY })
    if (slot.bytes === undefined) addTo(runs, index, slot)
  }
  for (const run of runs) {
    const bytes = await readRun(disk, run, fileOf(run.segment))
    for (const { index, slot } of run.slots) entries[index - first] = entryOf(bytes, run, index, slot)
  }
  return entries
}

const EMPTY = new Uint8Array()

function addTo(runs: Run[], index: Index, slot: EntrySlot): void {
  const to = slot.offset + RECORD_HEAD + ENTRY_HEAD + slot.length
  const run = runs.at(-1)
  if (run?.segment === slot.segment && slot.offset >= run.to && to - run.from <= READ_BYTES) {
    run.to = to
    run.slots.push({ index, slot })
  } else {
    runs.push({ segment: slot.segment, from: slot.offset, to, slots: [{ index, slot }] })
  }
}

async function readRun(disk: Disk, { segment, from, to }: Run, open: DiskFile | undefined): Promise<Buffer> {
  const file = open ?? (await disk.open(segment.path, 'read'))
  try {
    const [begin, end] = segment.format === 1 ? [from, to] : [fileOffset(from), fileOffset(to)]
    const read = await file.read(begin, end - begin)
    const bytes = Buffer.from(read.buffer, read.byteOffset, read.length)
    return segment.format === 1 ? bytes : stripMarks(bytes, begin).bytes
  } finally {
    if (file !== open) await file.close()
  }
}

function entryOf(bytes: Buffer, { segment, from }: Run, index: Index, slot: EntrySlot): LogEntry {
  const record = parseStoredRecord(bytes, slot.offset - from)
  const entry = record?.tag === TAG.entry && record.body.length >= ENTRY_HEAD ? decodeEntryRecord(record.body) : undefined
  if (entry?.index === index && entry.term === slot.term && entry.bytes.length === slot.length) return entry
  throw corrupt(segment.path, segment.format === 1 ? slot.offset : fileOffset(slot.offset), `log entry ${index} is unreadable`)
}
