import type { Clock, Disk, DiskSpace, Logger } from '@mosaik/core'
import type { Cursor, Index, Term } from '../logic/types.ts'

/** One entry of a group's log, as a store sees it. */
export interface LogEntry {
  /** Position in the log. Indexes start at 1 and have no gaps. */
  readonly index: Index
  readonly term: Term
  /** The encoded entry. A store never changes these bytes. */
  readonly bytes: Uint8Array
}

/**
 * An atomic write: after a crash, either all of its parts are stored or none. The parts take effect in the order listed
 * here.
 */
export interface LogWrite {
  /**
   * Drops the whole log, so that the next entry directly follows this position. Used when a snapshot replaces the log.
   */
  readonly reset?: Cursor
  /** Drops the entry at this index and all later entries. */
  readonly truncateFrom?: Index
  /** Entries to append. They must directly follow the last entry, without gaps. */
  readonly entries?: readonly LogEntry[]
  /** Replaces the hard state: term, vote, incarnation, lineage and commit position, in the caller's encoding. */
  readonly hardState?: Uint8Array
  /**
   * True if the caller will never change `entries` or their bytes, so the store may keep them without copying. Default:
   * false.
   */
  readonly isImmutable?: boolean
}

/** A snapshot to save. */
export interface NewSnapshot {
  /** Position of the last entry that the snapshot includes. */
  readonly at: Cursor
  /** Metadata such as the lineage and the configuration, in the caller's encoding. Up to 1 MiB. Default: none. */
  readonly meta?: Uint8Array
  /** The state, in chunks of up to 16 MiB each. `readSnapshot` returns the same chunks. */
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>
}

/** Description of the snapshot that a store holds. */
export interface SnapshotMark {
  readonly at: Cursor
  readonly meta: Uint8Array
  /** Number of chunks. */
  readonly chunks: number
  /** Total size of the chunks, in bytes. */
  readonly bytes: number
}

export interface OpenOptions {
  /**
   * Name of the store's owner, up to 1 KiB of text. A store that has no owner yet records this one. Opening a store
   * that has a different owner fails. Default: not checked.
   */
  readonly owner?: string
  /**
   * Id of the group that uses the store, up to 1 KiB of text. A store that has no group yet records this one. Opening a
   * store of a different group fails with `ERR_STORAGE`. Default: not checked.
   */
  readonly group?: string
  /** Receives the store's warnings. Default: standard error. */
  readonly logger?: Logger
  /** @internal Times the further attempts on a busy file. Default: none are made. */
  readonly clock?: Clock
}

/** Arguments of `LogStore.succeed`, which ends the store's lineage and starts the next one. */
export interface NextHistory {
  /** Hard state of the next lineage. */
  readonly hardState: Uint8Array
  /** Name under which the ended lineage is archived, for example its id: 1 to 100 letters, digits, `-` and `_`. */
  readonly name: string
}

/** The log of an earlier lineage of this store. It shows the entries as they were when that lineage ended. */
export interface EndedLog {
  /** The name under which the lineage was archived, as passed to `LogStore.succeed`. */
  readonly name: string
  /** Directory of the ended lineage. It is a complete store, which `fileLog` can open. */
  readonly directory: string
  /** Index of the oldest entry, or `last.index + 1` if there is none. */
  readonly first: Index
  /** Position of the newest entry. If the log is empty, this is the position up to which it was pruned. */
  readonly last: Cursor
  /** Reads entries of the ended lineage, like `LogStore.entries`. */
  entries(from: Index, to: Index, maxBytes?: number): Promise<readonly LogEntry[]>
  /**
   * Durably records that this lineage has no commands left to resubmit to the current lineage. Afterwards
   * `LogStore.ended` no longer returns this lineage, but its files stay on disk. Idempotent.
   */
  handedOver(): Promise<void>
}

/** The condition in which `open` found a store. */
export interface Opened {
  /** True if nothing has ever been written to the store. */
  readonly fresh: boolean
  /** True if the store was closed cleanly, or is fresh. */
  readonly clean: boolean
  /**
   * The incomplete write that `open` removed from the end of the log, if any.
   *
   * `open` removes the last write if it looks as if a crash interrupted it. The sign is that bytes are missing at the
   * end of a disk sector, at the end of the write, or at the end of the file. An interrupted write was never
   * acknowledged, so removing it is safe.
   *
   * A faulty disk can leave the same damage in a write that was acknowledged. `open` cannot tell the difference, and
   * removes that write too.
   */
  readonly cut: CutTail | undefined
}

export interface CutTail {
  readonly file: string
  /** File offset at which the unreadable bytes began, before the store cut them off the end of the file. */
  readonly offset: number
  readonly bytes: number
}

/**
 * Stores a group's log, hard state and snapshot. `memoryLog` and `fileLog` are the built-in implementations; test your
 * own with `logStoreSuite` from `@mosaik/raft/testing`.
 *
 * Rules for writes:
 * - Writes take effect in the order of the calls. Several may be in flight, and queued writes share the next disk sync.
 * - When a write resolves, it is as durable as the store can make it. Properties and reads reflect a write only once it
 *   is that durable.
 * - A call with invalid arguments is rejected and changes nothing.
 * - `memoryLog` and `fileLog` copy the bytes that they receive. `LogWrite.isImmutable` allows a store to skip the
 *   copy.
 *
 * Error codes:
 * - `ERR_INVALID_OPTION`: a gap between entries, or a position outside the log.
 * - `ERR_PRUNED`: an index below `first`.
 * - `ERR_TOO_LARGE`: a size limit is exceeded.
 * - `ERR_CLOSED`: the store is not open.
 * - `ERR_STORAGE`: the store is locked, has another owner or is corrupt, or the disk is full or failing.
 *
 * After a write has failed with `ERR_STORAGE`, the store rejects further writes, but acknowledged data stays readable.
 */
export interface LogStore extends AsyncDisposable {
  /**
   * True if the store outlives the process: an acknowledged write is still there after a crash and another `open`.
   *
   * If false, a group saves only a snapshot's metadata in this store, and not its chunks of data. Nothing would ever
   * read those chunks back.
   */
  readonly durable: boolean
  /** @internal Where a `fileLog` keeps its files. */
  readonly location?: { readonly disk: Disk; readonly directory: string }
  /**
   * Opens the store. Must be called first, and again after `close`. Rejects with `ERR_STORAGE` if the store is already
   * open, in this process or another.
   */
  open(options?: OpenOptions): Promise<Opened>
  /** Index of the oldest entry, or `last.index + 1` if there is none. 1 for a fresh store. */
  readonly first: Index
  /**
   * Position of the newest entry. If the log is empty, this is the position up to which it was pruned. A fresh store
   * has `{ term: 0, index: 0 }`.
   */
  readonly last: Cursor
  /** Total size of the entries, in bytes. */
  readonly bytes: number
  readonly hardState: Uint8Array | undefined
  readonly snapshot: SnapshotMark | undefined
  write(write: LogWrite): Promise<void>
  /** Shorthand for `write({ entries })`. */
  append(entries: readonly LogEntry[]): Promise<void>
  /**
   * Shorthand for `write({ truncateFrom })`. Does nothing if `from` is beyond the last entry, and rejects with
   * `ERR_PRUNED` if it is below `first`.
   */
  truncate(from: Index): Promise<void>
  /** Shorthand for `write({ hardState })`. */
  setHardState(bytes: Uint8Array): Promise<void>
  /**
   * Returns the entries `from` to `to`, inclusive, or none if `to` is below `from`. `maxBytes` limits the total size of
   * the returned entries. The first entry is returned even if it exceeds that limit. The caller must not change the
   * bytes.
   */
  entries(from: Index, to: Index, maxBytes?: number): Promise<readonly LogEntry[]>
  /**
   * Returns the term of the entry at `index`. The index just before `first` also has a known term, and index 0 has term
   * 0. Returns undefined for any other index outside the log.
   */
  termAt(index: Index): Promise<Term | undefined>
  /**
   * Drops the entries up to and including `upTo`, which must not be beyond the last entry. Does nothing if they are
   * already pruned.
   */
  prune(upTo: Index): Promise<void>
  /** @internal Frees the room that pruned entries still take, or prepares for that at the next call. The log stays the same. */
  compact?(): Promise<void>
  /**
   * Replaces the current snapshot. `also` is an optional log write that is stored atomically with it: after a crash,
   * either both are stored or neither. Saving a snapshot does not shorten the log. For that, call `prune`, or pass
   * `reset` in `also`.
   *
   * Rejects with `ERR_ALREADY_EXISTS` while another snapshot is being saved. If iterating `chunks` throws, it rejects
   * with that error and changes nothing.
   */
  saveSnapshot(snapshot: NewSnapshot, also?: LogWrite): Promise<SnapshotMark>
  /**
   * Returns the verified chunks of the current snapshot, starting at chunk number `from` (default 0). "Current" refers
   * to the time of this call.
   */
  readSnapshot(from?: number): AsyncIterable<Uint8Array>
  /**
   * Ends the store's current lineage and starts the next one from `snapshot`, in one atomic step. The old lineage is
   * archived in the returned directory, and the new log continues directly after `snapshot.at`. Optional: a store
   * without this method, such as one in memory, does not keep ended lineages.
   *
   * While the method runs, the old lineage accepts writes until the store has read all of `snapshot.chunks`. From then
   * until the promise resolves, writes are rejected with `ERR_SUPERSEDED`.
   *
   * The method rejects with `ERR_ALREADY_EXISTS` while a snapshot is being saved. If iterating `snapshot.chunks`
   * throws, the method rejects with that error and changes nothing.
   *
   * After a crash, the next `open` finds one of two states:
   * - The old lineage is still current, and unchanged.
   * - The new lineage is current, with `snapshot` and `next.hardState`. The old one is intact in the archive.
   *
   * The store keeps the last three archived lineages. It also keeps an older one whose commands may still have to be
   * resubmitted to the current lineage, until `EndedLog.handedOver` is called for it. It keeps at most sixteen in
   * total.
   */
  succeed?(snapshot: NewSnapshot, next: NextHistory): Promise<{ readonly directory: string }>
  /**
   * Returns the logs of ended lineages that this store has archived, oldest first. It lists only those whose commands
   * may still have to be resubmitted to the current lineage (see `EndedLog.handedOver`). The list survives reopening
   * the store. A store must implement either both this method and `succeed`, or neither.
   */
  ended?(): Promise<readonly EndedLog[]>
  /** Returns the store's directory and the free space on its disk. Optional: a store in memory has neither. */
  space?(): Promise<StoreSpace>
  /** Waits for pending writes, and closes the store. Idempotent. */
  close(): Promise<void>
}

export interface StoreSpace extends DiskSpace {
  readonly directory: string
}
