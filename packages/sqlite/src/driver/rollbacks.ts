/** Finds the conflicts at which SQLite would have rolled back its transaction. */
import type { DatabaseSync } from 'node:sqlite'
import { isConflict, meetsRollback, type SchemaObject } from '../logic/rollback-clauses.ts'
import { MARKED_ABORT } from '../logic/sql-text.ts'

const CANDIDATES = `SELECT type, name, sql FROM (SELECT * FROM main.sqlite_schema UNION ALL SELECT * FROM sqlite_temp_schema)
  WHERE instr(sql, '${MARKED_ABORT}') OR (type = 'trigger' AND name NOT GLOB '_mosaik*')`

/** `reached` has the names of the tables that the failed statement writes, and of the triggers that it can fire. */
export function rollsBack(db: DatabaseSync, error: unknown, statement: string, reached: ReadonlySet<string>): error is Error {
  if (!isConflict(error)) return false
  const candidates = db.prepare(CANDIDATES).all() as unknown as SchemaObject[]
  const own = candidates.filter(({ name }) => reached.has(name))
  return meetsRollback(error, statement, own)
}
