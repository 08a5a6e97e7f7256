/**
 * At a conflict whose clause says FAIL, SQLite ends the statement, but keeps the rows that it has written so far. A failed write of
 * `openSql` changes nothing, so it must not look like such a conflict.
 */
import type { DatabaseSync } from 'node:sqlite'
import { masked } from '../logic/sql-text.ts'
import { refused } from './refusals.ts'
import { rowsOnce } from './runtime.ts'

const CANDIDATES = `SELECT name, sql FROM main.sqlite_schema WHERE sql LIKE '%fail%'
  UNION ALL SELECT name, sql FROM sqlite_temp_schema WHERE name NOT GLOB '_mosaik*' AND sql LIKE '%fail%'`

/** A name may match too, which costs only time. */
export const hasFailClause = (sql: string): boolean => /FAIL/i.test(sql) && /\bFAIL\b/i.test(masked(sql))

/** `reached` has the names of the tables that a statement writes, and of the triggers that it can fire. */
export function reachesFailClause(db: DatabaseSync, reached: ReadonlySet<string>): boolean {
  const candidates = rowsOnce(db, CANDIDATES) as [name: string, sql: string][]
  return candidates.some(([name, sql]) => reached.has(name) && hasFailClause(sql))
}

/** Whether the last statement has kept a row of its own table. SQLite reports 0 for one that it has undone. */
export const hasChangedOwnTable = (db: DatabaseSync): boolean => Number(rowsOnce(db, 'SELECT changes()')[0]?.[0]) > 0

export function keptRowsRefusal(conflict: Error): Error {
  return refused(
    'keeping the earlier rows of a statement that ends with FAIL',
    `a failed write changes nothing; write ABORT or IGNORE in place of FAIL, or send one row at a time. The conflict was: ${conflict.message}`,
  )
}
