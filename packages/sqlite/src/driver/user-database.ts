import type { StatementResultingChanges, StatementSync } from 'node:sqlite'
import { checkedParameters, portableParameters } from '../logic/parameters.ts'
import { splitStatements, type StatementKind } from '../logic/sql-text.ts'
import type { SqliteDatabase, SqliteStatement } from '../types.ts'
import type { GuardedConnection } from './connection.ts'
import { everyRow } from './row-errors.ts'
import { collectRows } from './rows.ts'

/** Returns a rowid beyond 2⁵³ as a bigint, where Node would throw after the write or round it, depending on its version. */
function runStatement(statement: StatementSync, values: never[], readBigInts: boolean): StatementResultingChanges {
  statement.setReadBigInts(true)
  const { changes, lastInsertRowid } = statement.run(...values)
  const narrowed = (value: number | bigint): number | bigint =>
    readBigInts || !Number.isSafeInteger(Number(value)) ? value : Number(value)
  return { changes: narrowed(changes), lastInsertRowid: narrowed(lastInsertRowid) }
}

/**
 * Returns the `db` of the user's functions. It asks for the connection at each use, so a statement that the user keeps
 * still works after a transfer has replaced the file. `connection` throws outside those functions.
 */
export function userDatabase(connection: () => GuardedConnection): SqliteDatabase {
  const runToEnd = (statement: StatementSync, kind: StatementKind): unknown => {
    if (connection().mode === 'below level' || (kind !== 'read' && kind !== 'pragma')) return runStatement(statement, [], true)
    statement.setReadBigInts(true)
    return everyRow(statement, []).forEach(() => {})
  }
  return {
    exec(sql) {
      for (const text of splitStatements(sql)) connection().execute(text, [], runToEnd)
    },
    prepare(sql, { readBigInts = false, returnArrays = false } = {}) {
      const configured = (statement: StatementSync): StatementSync => {
        statement.setReadBigInts(readBigInts)
        statement.setReturnArrays(returnArrays)
        return statement
      }
      const bound = (given: unknown[]): never[] =>
        (connection().mode === 'below level' ? portableParameters(given) : checkedParameters(sql, given)) as never[]
      const method =
        (use: (statement: StatementSync, values: never[]) => unknown) =>
        (...given: unknown[]) => {
          const values = bound(given)
          return connection().execute(sql, values, (one) => use(one, values))
        }
      return {
        run: method((one, values) => runStatement(one, values, readBigInts)),
        get: method((one, values) => configured(one).get(...values)),
        all: method((one, values) => collectRows(everyRow(configured(one), values), connection().mode)),
        iterate(...given: unknown[]) {
          const values = bound(given)
          const rows = connection().iterate(sql, values, (one) => configured(one).iterate(...values))
          return Iterator.from({
            next() {
              connection()
              return rows.next()
            },
            return: () => rows.return?.() ?? { done: true, value: undefined },
          })
        },
        columns: () => connection().execute(sql, [], (one) => one.columns()),
        setReadBigInts: (isOn) => void (readBigInts = isOn),
        setReturnArrays: (isOn) => void (returnArrays = isOn),
      } as SqliteStatement
    },
  }
}
