import type { Group, JoinOptions, RemoteGroup } from '@mosaik/raft'

/** The options of `groups.join`, without `machine`. Only `key` and `requireTicket` are part of the group's id. */
export interface SqlOptions extends JoinOptions {
  /** Whether this node is a member, with a copy of the database. Default true, and false on a node with `client: true`. */
  copy?: boolean
  /** The type of an INTEGER in a result. Default `number`, with which one beyond 2⁵³ throws a `RangeError`. */
  intMode?: 'number' | 'bigint' | 'string'
  /**
   * Whether this client's waiting transactions run back to back and are stored together. Default false. A transaction can then read
   * rows that are not stored yet, so act on what it has read only after it has ended. No effect without a copy, or below level 7.
   */
  shareCommits?: boolean
}

/** A value in a result. */
export type SqlValue = null | string | number | bigint | ArrayBuffer
/** Arguments by position or by name. A boolean is bound as 0 or 1, and a `Date` as its milliseconds. */
export type SqlArguments =
  | readonly (SqlValue | boolean | Uint8Array | Date)[]
  | Readonly<Record<string, SqlValue | boolean | Uint8Array | Date>>
/** One statement, with its arguments. */
export type SqlStatement =
  | string
  | { readonly sql: string; readonly args?: SqlArguments | undefined }
  | readonly [sql: string, args?: SqlArguments | undefined]
/** In the mode `read`, a write fails with `SQLITE_READONLY`. The other two modes are equal. */
export type SqlMode = 'write' | 'read' | 'deferred'

/** A row's values by position and by column. Only the columns are enumerable, and the first of two equal names counts. */
export interface SqlRow {
  length: number
  [column: string | number]: SqlValue
}

/** The result of one statement. */
export interface SqlResultSet {
  columns: string[]
  /** Declared type of each column, or an empty text. */
  columnTypes: string[]
  rows: SqlRow[]
  rowsAffected: number
  /** Undefined unless the statement writes rows. */
  lastInsertRowid: bigint | undefined
  /** Returns rows as lists, bigints as text, and blobs in Base64. */
  toJSON(): unknown
}

/** A serializable transaction. All other writers wait for it, and roll it back (`SQLITE_BUSY`) once it has been idle for 6 s. */
export interface SqlTransaction extends Disposable, AsyncDisposable {
  readonly closed: boolean
  /** Runs one statement. An error of SQL undoes only that statement. An error of the group, or `SQLITE_BUSY`, also fails all later calls. */
  execute(statement: SqlStatement, args?: SqlArguments): Promise<SqlResultSet>
  /** Runs statements until one fails. */
  batch(statements: readonly SqlStatement[]): Promise<SqlResultSet[]>
  /** Runs the statements of a script until one fails. */
  executeMultiple(script: string): Promise<void>
  /** Checks the deferred keys, and stores the writes. The transaction is closed even if that fails. */
  commit(): Promise<void>
  /**
   * Like `close`, and the same as `await using`. With `shareCommits`, it waits until the rows that the transaction has read are stored,
   * and rejects with `SQLITE_BUSY` if they may not be.
   */
  rollback(): Promise<void>
  /** Discards the writes, unless `commit` has been called. Idempotent. It logs an error where `rollback` would reject. */
  close(): void
}

/**
 * A replicated SQLite database with the methods of libSQL's `Client`. Calls reject with a {@link SqlError}, or with an error of
 * the group. After `ERR_UNKNOWN` or `ERR_CLOSED`, a write may have been applied. Disposing of the client also closes its group.
 */
export interface SqlClient extends AsyncDisposable {
  /**
   * The group. On a node without a copy, `backup`, `recover` and `upgrade` reject with `ERR_UNSUPPORTED`, and a member's other
   * properties, such as `isLeader`, are absent.
   */
  readonly group: RemoteGroup<never, never, unknown, unknown> &
    Pick<Group<never, never, unknown, unknown>, 'backup' | 'recover' | 'upgrade'> &
    Partial<Omit<Group<never, never, unknown, unknown>, keyof RemoteGroup<never, never, unknown, unknown>>>
  readonly protocol: string
  readonly closed: boolean
  /**
   * Runs one statement. A read is linearizable, and a write is applied exactly once. `PRAGMA foreign_keys = OFF` holds for this
   * client's later calls, until `= ON` or `close()`.
   *
   * @example
   * ```ts
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * await sql.execute('INSERT INTO notes (text) VALUES (?)', ['buy tea'])
   * const { rows } = await sql.execute('SELECT * FROM notes')
   * ```
   */
  execute(statement: SqlStatement, args?: SqlArguments): Promise<SqlResultSet>
  /**
   * Runs several statements as one transaction. A batch that only reads, as in the mode `read`, stays out of the log and delays no
   * writer.
   *
   * @example
   * ```ts
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * await sql.batch([
   *   ['UPDATE accounts SET cents = cents - ? WHERE id = ?', [100, 'ann']],
   *   ['UPDATE accounts SET cents = cents + ? WHERE id = ?', [100, 'bob']],
   * ])
   * ```
   */
  batch(statements: readonly SqlStatement[], mode?: SqlMode): Promise<SqlResultSet[]>
  /**
   * Runs a script atomically. It may have `BEGIN`, `COMMIT` and `PRAGMA foreign_keys = OFF`.
   *
   * @example
   * ```ts
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * await sql.executeMultiple('CREATE TABLE orders (item TEXT); CREATE INDEX by_item ON orders (item)')
   * ```
   */
  executeMultiple(script: string): Promise<void>
  /**
   * Runs statements atomically with foreign keys off, and fails if they leave new violations. If another migration has run since
   * this client's first read after its last one, an identical one is skipped, and a different one fails with `SQLITE_BUSY`.
   * The results are empty if it is skipped. If its rows exceed 1 MiB, it fails with `SQLITE_TOOBIG` and changes nothing.
   * `PRAGMA foreign_keys = ON` among the statements holds for this client's later calls.
   */
  migrate(statements: readonly SqlStatement[]): Promise<SqlResultSet[]>
  /**
   * Begins a transaction after the earlier ones of all clients. Rejects with `SQLITE_BUSY` after 30 s, or from 20 s under overload.
   * With a read key it begins at once and delays no writer, and a statement fails with `SQLITE_BUSY` if earlier results have changed.
   */
  transaction(mode?: SqlMode): Promise<SqlTransaction>
  /** Does nothing, because every read is current. */
  sync(): Promise<undefined>
  /** Rolls back the open transactions, switches foreign keys on, and fails waiting and later calls with `CLIENT_CLOSED`. The node stays in the group. */
  close(): void
  /** Opens a closed client again, and returns it. */
  reconnect(): this
}

/** The message of the tracing channel `mosaik.sql.statement`, which surrounds each `execute`, `batch`, `executeMultiple` and `migrate`. */
export interface SqlStatementTrace {
  /** The text of each statement, without its arguments. */
  readonly statements: readonly string[]
  /** The message of the transaction that runs them, if that is traced. */
  readonly transaction?: SqlTransactionTrace | undefined
  /** The call's error. Its message may quote data. */
  readonly error?: unknown
}

/** The message of the tracing channel `mosaik.sql.transaction`, which lasts from `transaction()` to the end of its commit or its rollback. */
export interface SqlTransactionTrace {
  readonly mode: SqlMode
  /** How the transaction has ended, unless it has failed. */
  readonly result?: 'commit' | 'rollback'
  /** The error with which the transaction has failed to begin or to commit. */
  readonly error?: unknown
}
