/**
 * A replicated SQLite database: a state machine whose state is a file in the node's data directory. `openSql` provides it to
 * an ORM, and `sqliteMachine` runs your own commands on it.
 *
 * ```ts
 * import { sqliteMachine } from '@mosaik/sqlite'
 *
 * const machine = sqliteMachine({
 *   name: 'notes',
 *   setup: (db) => db.exec('CREATE TABLE notes (text TEXT NOT NULL)'),
 *   apply: (db, text: string) => db.prepare('INSERT INTO notes VALUES (?)').run(text).lastInsertRowid,
 *   query: (db, id: number) => db.prepare('SELECT text FROM notes WHERE rowid = ?').get(id),
 * })
 * console.log(machine.name)
 * ```
 *
 * @module
 */
export { sqliteMachine } from './machine.ts'
export type { SqliteDatabase, SqliteMachineOptions, SqliteStatement } from './types.ts'
export { SqlError } from './sql/logic/errors.ts'
export { openSql } from './sql/open.ts'
export type {
  SqlArguments,
  SqlClient,
  SqlMode,
  SqlOptions,
  SqlResultSet,
  SqlRow,
  SqlStatement,
  SqlStatementTrace,
  SqlTransaction,
  SqlTransactionTrace,
  SqlValue,
} from './sql/types.ts'
