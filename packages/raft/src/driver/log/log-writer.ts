import { MosaikError } from '@mosaik/core'
import type { PersistEffect } from '../../logic/effects.ts'
import { entryCountOf, type Span } from '../../logic/entry.ts'
import { appendAtOnce, type StoredRun } from '../../storage/memory-log.ts'
import type { LogEntry, LogStore, LogWrite } from '../../storage/types.ts'
import { encodeEntryData } from '../../wire/entry-codec.ts'
import { encodeStoredState } from './store.ts'

/** Assumed overhead of one entry in the store, in bytes. */
const ENTRY_BYTES = 128

export interface LogWriterInit {
  readonly store: LogStore
  readonly incarnation: string
  /** Index of the snapshot that the incarnation starts from, or 0. */
  readonly snapshotIndex: number
  /**
   * Called when the write with this sequence number and all earlier writes are complete. With a durable store, they are
   * then on disk.
   */
  readonly onStored: (write: number) => void
  /**
   * Maximum total size of the old log entries that the store keeps after the Raft core has pruned them, in bytes. They
   * are kept because a merge of lineages may have to resubmit their commands to the other lineage.
   *
   * Each entry counts as its size plus a fixed overhead (`ENTRY_BYTES`).
   */
  readonly keptBytes: number
  /** Called once, when the store has failed. Nothing is written afterwards. */
  readonly onFailed: (error: Error) => void
}

/**
 * Passes the Raft core's writes (log entries and hard state) to the store, in order. It starts each write without
 * waiting for the previous one to finish, so that the store can batch them.
 */
export class LogWriter {
  readonly #init: LogWriterInit
  #failed = false
  /** Number of writes that the store has not completed. */
  #writing = 0
  /** Index of the snapshot in the store. The log is never pruned beyond it. */
  #saved: number
  /** Index up to which the log may be pruned once a snapshot covers it. */
  #released = 0
  #pruned = 0
  #compacted = 0
  /**
   * Requests to prune the log that have not been carried out yet, oldest first. Each number is the last log index to
   * remove.
   */
  readonly #prunable: number[] = []

  constructor(init: LogWriterInit) {
    this.#init = init
    this.#saved = init.snapshotIndex
  }

  get keepsOldEntries(): boolean {
    return this.#init.keptBytes > 0
  }

  persist({ write, truncateFrom, entries, hardState }: PersistEffect): void {
    const { store, incarnation, onStored } = this.#init
    const isPlain = truncateFrom === undefined && hardState === undefined && this.#writing === 0
    if (isPlain && appendAtOnce(store, entries.map(packed))) return onStored(write)
    const asked: LogWrite = {
      isImmutable: true,
      ...(truncateFrom !== undefined && { truncateFrom }),
      ...(entries.length > 0 && { entries: logEntriesOf(entries) }),
      ...(hardState !== undefined && { hardState: encodeStoredState({ ...hardState, incarnation }) }),
    }
    this.#writing++
    void this.#watch(
      store.write(asked).then(() => {
        this.#writing--
        onStored(write)
      }),
    )
  }

  onSnapshotSaved(index: number): void {
    this.#saved = index
    this.#prune(0)
  }

  prune(upTo: number): void {
    const { store, keptBytes } = this.#init
    this.#prunable.push(upTo)
    const size = store.bytes + ENTRY_BYTES * (store.last.index + 1 - store.first)
    // Leave the prune requests queued until the log is larger than `keptBytes`. The store keeps that much of the old
    // entries, in case their commands must be resubmitted after a merge.
    //
    // While the log is larger, carry out the two oldest requests for each new one. Pruning thus outpaces the log's
    // growth, and the log shrinks back to its limit. If `keptBytes` is 0, carry out all requests at once.
    if (size > keptBytes) for (const step of this.#prunable.splice(0, keptBytes === 0 ? this.#prunable.length : 2)) this.#prune(step)
  }

  /** Prunes all entries that the stored snapshot covers. Followers get their entries from the core's log, not from the store. */
  pruneAll(): void {
    this.#prune(Math.min(this.#saved, this.#init.store.last.index))
  }

  /** Like `pruneAll`, and frees the room of those entries. Returns undefined if that has been done. Never rejects. */
  compact(): Promise<void> | undefined {
    if (this.#compacted === this.#saved) return undefined
    this.#compacted = this.#saved
    this.pruneAll()
    return this.#watch(this.#init.store.compact?.() ?? Promise.resolve())
  }

  /** Reports a failure of the store that no write has noticed yet. */
  checkStore(): void {
    void this.#watch(this.#init.store.write({}))
  }

  #prune(released: number): void {
    const { store } = this.#init
    this.#released = Math.max(this.#released, released)
    const upTo = Math.min(this.#released, this.#saved)
    if (upTo < store.first || upTo <= this.#pruned) return
    this.#pruned = upTo
    void this.#watch(store.prune(upTo))
  }

  /** Watches a pending operation of the store. If the promise `work` rejects, reports that the store has failed. */
  #watch(work: Promise<void>): Promise<void> {
    return work.catch((error: unknown) => {
      if (this.#failed) return
      this.#failed = true
      this.#init.onFailed(
        error instanceof MosaikError ? error : new MosaikError('ERR_STORAGE', `the store failed: ${String(error)}`, { cause: error }),
      )
    })
  }
}

function packed({ index, term, data }: Span): LogEntry | StoredRun {
  return data.kind === 'run' ? { index, term, packed: data.packed } : { index, term, bytes: encodeEntryData(data) }
}

function logEntriesOf(spans: readonly Span[]): LogEntry[] {
  const entries: LogEntry[] = []
  for (const { index, term, data } of spans) {
    if (data.kind !== 'run') entries.push({ index, term, bytes: encodeEntryData(data) })
    else for (let i = 0; i < entryCountOf(data); i++) entries.push({ index: index + i, term, bytes: data.packed.at(i) })
  }
  return entries
}
