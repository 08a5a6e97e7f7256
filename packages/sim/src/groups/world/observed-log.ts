import type {
  Cursor,
  EndedLog,
  Index,
  LogEntry,
  LogStore,
  LogWrite,
  NewSnapshot,
  NextHistory,
  Opened,
  OpenOptions,
  SnapshotMark,
  Term,
} from '@mosaik/raft'

/** Observes every operation on a log store, both when it is requested and when it completes. */
export interface LogObserver {
  /** The store has been opened, and contains exactly `entries`. */
  opened(store: LogStore, entries: readonly LogEntry[]): void
  /**
   * Called when a write is requested. This method and the next two return a function to call once the operation is
   * durable.
   */
  writing(write: LogWrite): () => void
  saving(snapshot: NewSnapshot, also: LogWrite | undefined): () => void
  pruning(upTo: Index): () => void
}

/** Wraps a log store so that `observer` sees all of its operations. */
export function observed(inner: LogStore, observer: LogObserver): LogStore {
  return inner.succeed === undefined ? new ObservedLog(inner, observer) : new ArchivingLog(inner as ArchivingStore, observer)
}

class ObservedLog implements LogStore {
  readonly location?: NonNullable<LogStore['location']>
  readonly #inner: LogStore
  readonly #observer: LogObserver

  constructor(inner: LogStore, observer: LogObserver) {
    if (inner.location !== undefined) this.location = inner.location
    this.#inner = inner
    this.#observer = observer
  }

  get durable(): boolean {
    return this.#inner.durable
  }
  get first(): Index {
    return this.#inner.first
  }
  get last(): Cursor {
    return this.#inner.last
  }
  get bytes(): number {
    return this.#inner.bytes
  }
  get hardState(): Uint8Array | undefined {
    return this.#inner.hardState
  }
  get snapshot(): SnapshotMark | undefined {
    return this.#inner.snapshot
  }

  async open(options?: OpenOptions): Promise<Opened> {
    const opened = await this.#inner.open(options)
    this.#observer.opened(this.#inner, await this.#inner.entries(this.#inner.first, this.#inner.last.index))
    return opened
  }

  write(write: LogWrite): Promise<void> {
    const done = this.#observer.writing(write)
    return this.#inner.write(write).then(done)
  }
  append(entries: readonly LogEntry[]): Promise<void> {
    return this.write({ entries })
  }
  truncate(from: Index): Promise<void> {
    return this.write({ truncateFrom: from })
  }
  setHardState(bytes: Uint8Array): Promise<void> {
    return this.write({ hardState: bytes })
  }

  entries(from: Index, to: Index, maxBytes?: number): Promise<readonly LogEntry[]> {
    return this.#inner.entries(from, to, maxBytes)
  }
  termAt(index: Index): Promise<Term | undefined> {
    return this.#inner.termAt(index)
  }

  prune(upTo: Index): Promise<void> {
    const done = this.#observer.pruning(upTo)
    return this.#inner.prune(upTo).then(done)
  }

  async saveSnapshot(snapshot: NewSnapshot, also?: LogWrite): Promise<SnapshotMark> {
    const done = snapshot.at.index === 0 && also !== undefined ? this.#observer.writing(also) : this.#observer.saving(snapshot, also)
    const mark = await this.#inner.saveSnapshot(snapshot, also)
    done()
    return mark
  }

  readSnapshot(from?: number): AsyncIterable<Uint8Array> {
    return this.#inner.readSnapshot(from)
  }
  close(): Promise<void> {
    return this.#inner.close()
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

type ArchivingStore = LogStore & Required<Pick<LogStore, 'succeed' | 'ended'>>

/** The wrapper for a store that archives the logs of ended lineages. */
class ArchivingLog extends ObservedLog {
  readonly #inner: ArchivingStore
  readonly #observer: LogObserver

  constructor(inner: ArchivingStore, observer: LogObserver) {
    super(inner, observer)
    this.#inner = inner
    this.#observer = observer
  }

  async succeed(snapshot: NewSnapshot, next: NextHistory): Promise<{ readonly directory: string }> {
    const write = { reset: snapshot.at, hardState: next.hardState }
    // A snapshot at index 0 is empty: the member restarts without any state. Report that case to the observer as a
    // plain log write, and not as a saved snapshot.
    const done = snapshot.at.index === 0 ? this.#observer.writing(write) : this.#observer.saving(snapshot, write)
    const kept = await this.#inner.succeed(snapshot, next)
    done()
    return kept
  }

  ended(): Promise<readonly EndedLog[]> {
    return this.#inner.ended()
  }
}
