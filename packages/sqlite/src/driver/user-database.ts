import type { StatementResultingChanges, StatementSync } from 'node:sqlite'
import { checkedParameters, portableParameters } from '../logic/parameters.ts'
import { splitStatements, type StatementKind } from '../logic/sql-text.ts'
import type { SqliteDatabase, SqliteStatement } from '../types.ts'
import { everyRow } from './row-errors.ts'
import { collectRows, tallyFor } from './rows.ts'
import type { StatementRunner } from './statement-runner.ts'

/** Returns a rowid beyond 2⁵³ as a bigint, where Node would throw after the write or round it, depending on its version. */
function runStatement(statement: StatementSync, values: never[], readBigInts: boolean): StatementResultingChanges {
  statement.setReadBigInts(true)
  const { changes, lastInsertRowid } = statement.run(...values)
  const narrowed = (value: number | bigint): number | bigint =>
    readBigInts || !Number.isSafeInteger(Number(value)) ? value : Number(value)
  return { changes: narrowed(changes), lastInsertRowid: narrowed(lastInsertRowid) }
}

/**
 * Returns the `db` of the user's functions. It asks for the file's runner at each use, so a statement that the user keeps
 * still works after a transfer has replaced the file. `runner` throws outside those functions.
 */
export function userDatabase(runner: () => StatementRunner): SqliteDatabase {
  const runToEnd = (statement: StatementSync, kind: StatementKind): unknown => {
    if (!runner().traits.execReadsRows || (kind !== 'read' && kind !== 'pragma')) return runStatement(statement, [], true)
    statement.setReadBigInts(true)
    return everyRow(statement, []).forEach(() => {})
  }
  return {
    exec(sql) {
      for (const text of splitStatements(sql, runner().traits)) runner().execute(text, [], runToEnd)
    },
    prepare(sql, { readBigInts = false, returnArrays = false } = {}) {
      const configured = (statement: StatementSync): StatementSync => {
        statement.setReadBigInts(readBigInts)
        statement.setReturnArrays(returnArrays)
        return statement
      }
      const bound = (given: unknown[]): never[] =>
        (runner().traits.checksParameters ? checkedParameters(sql, given) : portableParameters(given)) as never[]
      const method =
        (use: (statement: StatementSync, values: never[]) => unknown) =>
        (...given: unknown[]) => {
          const values = bound(given)
          return runner().execute(sql, values, (one) => use(one, values))
        }
      return {
        run: method((one, values) => runStatement(one, values, readBigInts)),
        get: method((one, values) => configured(one).get(...values)),
        all: method((one, values) => collectRows(everyRow(configured(one), values), tallyFor(runner().traits))),
        iterate(...given: unknown[]) {
          const values = bound(given)
          const { reportsRowErrors } = runner().traits
          const rows = runner().iterate(sql, values, (one) =>
            reportsRowErrors ? everyRow(configured(one), values) : configured(one).iterate(...values),
          )
          return Iterator.from({
            next() {
              runner()
              return rows.next()
            },
            return: () => rows.return?.() ?? { done: true, value: undefined },
          })
        },
        columns: () => runner().execute(sql, [], (one) => one.columns()),
        setReadBigInts: (isOn) => void (readBigInts = isOn),
        setReturnArrays: (isOn) => void (returnArrays = isOn),
      } as SqliteStatement
    },
  }
}
