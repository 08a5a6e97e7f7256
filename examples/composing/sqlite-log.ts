import { once } from 'node:events'
import { DatabaseSync } from 'node:sqlite'
import type { SQLInputValue } from 'node:sqlite'
import { cbor, MosaikError } from 'mosaik/core'
import type { Cursor, LogEntry, LogStore, LogWrite, NewSnapshot, Opened, OpenOptions, SnapshotMark } from 'mosaik/raft'

// The exclusive lock keeps other processes out, and `FULL` syncs each transaction before it returns.
const SCHEMA = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS head (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL);
  CREATE TABLE IF NOT EXISTS entries (id INTEGER PRIMARY KEY, term INTEGER NOT NULL, bytes BLOB NOT NULL);
  CREATE TABLE IF NOT EXISTS chunks (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL)`

/** All of a store except its entries and chunks. Each transaction saves it as one row. */
interface Head {
  /** Position just before the first entry. */
  pruned: Cursor
  last: Cursor
  bytes: number
  isOpen: boolean
  hardState?: Uint8Array
  snapshot?: SnapshotMark
  owner?: string | undefined
  group?: string | undefined
}

const EMPTY: Head = { pruned: { term: 0, index: 0 }, last: { term: 0, index: 0 }, bytes: 0, isOpen: false }
const MAX_HARD_STATE_BYTES = 2 ** 20
const heads = cbor<Head>()

/** Returns a store for one group, in an SQLite file whose directory exists. */
export function sqliteLog(file: string): LogStore {
  return new SqliteLog(file)
}

class SqliteLog implements LogStore {
  readonly durable = true
  readonly #file: string
  #database: DatabaseSync | undefined
  #head = EMPTY
  #failure: MosaikError | undefined
  #saving: AbortController | undefined

  constructor(file: string) {
    this.#file = file
  }

  get first(): number {
    return this.#head.pruned.index + 1
  }
  get last(): Cursor {
    return this.#head.last
  }
  get bytes(): number {
    return this.#head.bytes
  }
  get hardState(): Uint8Array | undefined {
    return this.#head.hardState
  }
  get snapshot(): SnapshotMark | undefined {
    return this.#head.snapshot
  }

  async open(options: OpenOptions = {}): Promise<Opened> {
    if (this.#database !== undefined) throw this.#storageError('it is already open')
    this.#failure = undefined
    try {
      this.#database = new DatabaseSync(this.#file)
      this.#database.exec(SCHEMA)
      const [row] = this.#sql<{ bytes: Uint8Array }>('SELECT bytes FROM head')
      this.#head = row === undefined ? EMPTY : heads.decode(row.bytes)
      const clean = !this.#head.isOpen
      this.#transaction((head) => {
        head.isOpen = true
        for (const field of ['owner', 'group'] as const) {
          const wanted = options[field] ?? head[field]
          if ((head[field] ??= wanted) !== wanted) throw new Error(`its ${field} is ${head[field]}, and not ${wanted}`)
        }
      })
      return { fresh: this.last.index === 0 && !this.hardState && !this.snapshot, clean, cut: undefined }
    } catch (error) {
      this.#release()
      throw this.#failure ?? this.#storageError(error)
    }
  }

  async write(write: LogWrite): Promise<void> {
    this.#transaction((head) => this.#write(head, write))
  }
  append(entries: readonly LogEntry[]): Promise<void> {
    return this.write({ entries })
  }
  truncate(truncateFrom: number): Promise<void> {
    return this.write({ truncateFrom })
  }
  setHardState(hardState: Uint8Array): Promise<void> {
    return this.write({ hardState })
  }

  async entries(from: number, to: number, maxBytes = Infinity): Promise<LogEntry[]> {
    const select = this.#opened().prepare('SELECT id AS "index", term, bytes FROM entries WHERE id BETWEEN ? AND ? ORDER BY id')
    const found: LogEntry[] = []
    if (to < from) return found
    for (const index of [from, to]) checkIndex(this.#head, index)
    let size = 0
    for (const entry of select.iterate(from, to) as Iterable<unknown> as Iterable<LogEntry>) {
      size += entry.bytes.length
      if (size > maxBytes && found.length > 0) break
      found.push(entry)
    }
    return found
  }

  async termAt(index: number): Promise<number | undefined> {
    return this.#cursorAt(this.#head, index)?.term
  }

  async prune(upTo: number): Promise<void> {
    this.#transaction((head) => {
      if (upTo <= head.pruned.index) return
      checkIndex(head, upTo)
      head.pruned = this.#cursorAt(head, upTo)!
      this.#drop(head, 0, upTo)
    })
  }

  async saveSnapshot({ at, meta = new Uint8Array(), chunks }: NewSnapshot, also: LogWrite = {}): Promise<SnapshotMark> {
    this.#opened()
    if (this.#saving !== undefined) throw new MosaikError('ERR_ALREADY_EXISTS', `${this.#file} is already saving a snapshot`)
    const { signal } = (this.#saving = new AbortController())
    try {
      const all = await Promise.race([copyAll(chunks), once(signal, 'abort').then(() => Promise.reject(signal.reason))])
      const snapshot = { at, meta, chunks: all.length, bytes: all.reduce((sum, { length }) => sum + length, 0) }
      this.#transaction((head) => {
        this.#sql('DELETE FROM chunks')
        for (const [id, chunk] of all.entries()) this.#sql('INSERT INTO chunks VALUES (?, ?)', id, chunk)
        head.snapshot = snapshot
        this.#write(head, also)
      })
      return snapshot
    } finally {
      this.#saving = undefined
    }
  }

  readSnapshot(from = 0): AsyncIterable<Uint8Array> {
    // All chunks are read now, because the next snapshot may replace them before the reader has finished.
    const rows = this.#sql<{ bytes: Uint8Array }>('SELECT bytes FROM chunks WHERE id >= ? ORDER BY id', from)
    return ReadableStream.from(rows.map(({ bytes }) => bytes))
  }

  async close(): Promise<void> {
    this.#saving?.abort(new MosaikError('ERR_CLOSED', `${this.#file} was closed`))
    try {
      if (this.#database !== undefined && this.#failure === undefined) this.#transaction((head) => (head.isOpen = false))
    } finally {
      this.#release()
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #write(head: Head, { reset, truncateFrom = Infinity, entries = [], hardState }: LogWrite): void {
    if (reset !== undefined) {
      this.#drop(head, 0, head.last.index)
      head.pruned = head.last = reset
    }
    if (truncateFrom <= head.last.index) {
      checkIndex(head, truncateFrom)
      this.#drop(head, truncateFrom, head.last.index)
      head.last = this.#cursorAt(head, truncateFrom - 1)!
    }
    for (const { index, term, bytes } of entries) {
      if (index !== head.last.index + 1 || term < 0) {
        throw new MosaikError('ERR_INVALID_OPTION', `entry ${index} of term ${term} cannot follow entry ${head.last.index}`)
      }
      this.#sql('INSERT INTO entries VALUES (?, ?, ?)', index, term, bytes)
      head.last = { term, index }
      head.bytes += bytes.length
    }
    if (hardState === undefined) return
    if (hardState.length > MAX_HARD_STATE_BYTES)
      throw new MosaikError('ERR_TOO_LARGE', `a hard state of ${hardState.length} bytes exceeds 1 MiB`)
    head.hardState = hardState
  }

  #drop(head: Head, from: number, to: number): void {
    const dropped = this.#sql<{ size: number }>('DELETE FROM entries WHERE id BETWEEN ? AND ? RETURNING length(bytes) AS size', from, to)
    for (const { size } of dropped) head.bytes -= size
  }

  #cursorAt({ pruned }: Head, index: number): Cursor | undefined {
    const [row] = this.#sql<{ term: number }>('SELECT term FROM entries WHERE id = ?', index)
    return index === pruned.index ? pruned : row && { term: row.term, index }
  }

  /** Stores all that `change` does to the tables and to a copy of the head, or nothing. */
  #transaction(change: (head: Head) => void): void {
    const database = this.#opened()
    if (this.#failure !== undefined) throw this.#failure
    const head = { ...this.#head }
    try {
      database.exec('BEGIN')
      change(head)
      const bytes = heads.encode(head)
      this.#sql('REPLACE INTO head VALUES (0, ?)', bytes)
      database.exec('COMMIT')
      this.#head = heads.decode(bytes) // shares no buffer with the caller
    } catch (error) {
      if (database.isTransaction) database.exec('ROLLBACK')
      throw MosaikError.is(error) ? error : (this.#failure = this.#storageError(error))
    }
  }

  #sql<Row>(text: string, ...values: SQLInputValue[]): Row[] {
    const statement = this.#opened().prepare(text)
    return statement.all(...values) as Row[]
  }

  #opened(): DatabaseSync {
    if (this.#database === undefined) throw new MosaikError('ERR_CLOSED', `${this.#file} is not open`)
    return this.#database
  }

  #release(): void {
    this.#database?.close()
    this.#database = undefined
  }

  #storageError(cause: unknown): MosaikError {
    return new MosaikError('ERR_STORAGE', `cannot use ${this.#file}: ${String(cause)}`, { cause })
  }
}

async function copyAll(chunks: NewSnapshot['chunks']): Promise<Uint8Array[]> {
  const all = []
  for await (const chunk of chunks) all.push(new Uint8Array(chunk))
  return all
}

function checkIndex({ pruned, last }: Head, index: number): void {
  if (index < 1 || index > last.index) throw new MosaikError('ERR_INVALID_OPTION', `index ${index} is not between 1 and ${last.index}`)
  if (index <= pruned.index) throw new MosaikError('ERR_PRUNED', `entry ${index} is pruned; the first is ${pruned.index + 1}`)
}
