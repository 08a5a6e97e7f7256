import type { StatementSync } from 'node:sqlite'
import type { ApplyContext, Machine } from '@mosaik/raft'

/** The part of `node:sqlite`'s database that a machine may use. It works only until the function that received it returns. */
export interface SqliteDatabase {
  /** Runs any number of statements without parameters. */
  exec(sql: string): void
  /** Returns one statement, which is compiled when it runs. Compiled statements are cached, so the caller need not keep it. */
  prepare(sql: string, options?: { readonly readBigInts?: boolean; readonly returnArrays?: boolean }): SqliteStatement
}

/** A statement, with the methods of `node:sqlite`. */
export type SqliteStatement = Pick<StatementSync, 'run' | 'get' | 'all' | 'iterate' | 'columns' | 'setReadBigInts' | 'setReturnArrays'>

/** The rules of a replicated SQLite database. Its functions are synchronous. */
export interface SqliteMachineOptions<Command, Query, Result, Reply = void> extends Pick<
  Machine<Command, Query, Result, Reply>,
  'name' | 'version' | 'codecs'
> {
  /** Creates the schema of rules 0, and must never change. It does not run on a restored or transferred file. */
  readonly setup?: (db: SqliteDatabase) => void
  /**
   * The later changes of the schema. Their number is the machine's `rulesVersion`, and `Group.upgrade` runs the new ones.
   * If one throws, all the new ones are undone, and that call rejects with its error.
   */
  readonly migrations?: readonly ((db: SqliteDatabase) => void)[]
  /** Runs a command on every member. If it throws, its changes are undone, and its call rejects with `ERR_HANDLER_FAILED`. */
  readonly apply: (db: SqliteDatabase, command: Command, context: ApplyContext & { readonly rulesVersion: number }) => Reply
  /** Reads the database on one member. `rulesVersion` is the number of migrations that have run. */
  readonly query: (db: SqliteDatabase, query: Query, context: { readonly rulesVersion: number }) => Result
}
