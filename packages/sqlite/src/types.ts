import type { StatementSync } from 'node:sqlite'
import type { ApplyContext, Machine } from '@mosaik/raft'

/** The part of `node:sqlite`'s database that a state machine may use. It works only until the function that received it returns. */
export interface SqliteDatabase {
  /**
   * Runs any number of statements without parameters.
   *
   * @example
   * ```ts
   * import type { SqliteDatabase } from 'mosaik/sqlite'
   *
   * const setup = (db: SqliteDatabase) => db.exec('CREATE TABLE notes (text TEXT); CREATE INDEX by_text ON notes (text)')
   * ```
   */
  exec(sql: string): void
  /**
   * Returns one statement, which is compiled when it runs. Compiled statements are cached, so the caller need not keep it.
   *
   * @example
   * ```ts
   * import type { SqliteDatabase } from 'mosaik/sqlite'
   *
   * const query = (db: SqliteDatabase, id: number) => db.prepare('SELECT text FROM notes WHERE id = ?').get(id)
   * ```
   */
  prepare(sql: string, options?: { readonly readBigInts?: boolean; readonly returnArrays?: boolean }): SqliteStatement
}

/** A statement, with the methods of `node:sqlite`. */
export type SqliteStatement = Pick<StatementSync, 'run' | 'get' | 'all' | 'iterate' | 'columns' | 'setReadBigInts' | 'setReturnArrays'>

/** The rules of a replicated SQLite database. Its functions are synchronous. */
export interface SqliteMachineOptions<Command, Query, Result, Reply = void> extends Pick<
  Machine<Command, Query, Result, Reply>,
  'name' | 'version' | 'codecs'
> {
  /**
   * Creates the first schema of a new database. Never change this function; add `migrations` instead. It does not run on a
   * restored or transferred file.
   *
   * @example
   * ```ts
   * import type { SqliteMachineOptions } from 'mosaik/sqlite'
   *
   * type Notes = SqliteMachineOptions<string, number, unknown>
   * const setup: Notes['setup'] = (db) => db.exec('CREATE TABLE notes (id INTEGER PRIMARY KEY, text TEXT)')
   * ```
   */
  readonly setup?: (db: SqliteDatabase) => void
  /**
   * The later changes of the schema. Their number is the state machine's `rulesVersion`, and `Group.upgrade` runs the new ones. If
   * one throws, all the new ones are undone, and that call rejects with its error.
   *
   * @example
   * ```ts
   * import type { SqliteMachineOptions } from 'mosaik/sqlite'
   *
   * type Notes = SqliteMachineOptions<string, number, unknown>
   * const migrations: Notes['migrations'] = [(db) => db.exec('ALTER TABLE notes ADD COLUMN isDone INTEGER NOT NULL DEFAULT 0')]
   * ```
   */
  readonly migrations?: readonly ((db: SqliteDatabase) => void)[]
  /**
   * Runs a command on every member. If it throws, its changes are undone, and its call rejects with `ERR_HANDLER_FAILED`.
   *
   * @example
   * ```ts
   * import type { SqliteMachineOptions } from 'mosaik/sqlite'
   *
   * type Notes = SqliteMachineOptions<string, number, unknown>
   * const apply: Notes['apply'] = (db, text) => {
   *   db.prepare('INSERT INTO notes (text) VALUES (?)').run(text)
   * }
   * ```
   */
  readonly apply: (db: SqliteDatabase, command: Command, context: ApplyContext & { readonly rulesVersion: number }) => Reply
  /**
   * Reads the database on one member. `rulesVersion` is the number of migrations that have run.
   *
   * @example
   * ```ts
   * import type { SqliteMachineOptions } from 'mosaik/sqlite'
   *
   * type Notes = SqliteMachineOptions<string, number, unknown>
   * const query: Notes['query'] = (db, id) => db.prepare('SELECT text FROM notes WHERE id = ?').get(id)
   * ```
   */
  readonly query: (db: SqliteDatabase, query: Query, context: { readonly rulesVersion: number }) => Result
}
