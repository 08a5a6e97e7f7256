/**
 * Plain SQLite mostly inserts each row before it computes the next, so `last_insert_rowid()` changes within an insert. A trigger on the
 * table makes it compute all rows first, and Mosaik's tables have triggers. So an insert whose rows depend on that order is refused.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { sourceOfInsert } from '../logic/insert-source.ts'
import { masked } from '../logic/sql-text.ts'
import { writtenTables } from '../logic/statement-targets.ts'
import type { StatementCompiler } from './compiler.ts'
import { counterKeeper } from './counters.ts'
import { hasRowid } from './last-id.ts'
import { refused } from './refusals.ts'
import { rowChecksum } from './row-checksum.ts'
import { finalize, isAboutContents, rowsOnce } from './runtime.ts'

const OF_TABLE = `SELECT tbl_name, sql FROM (SELECT * FROM main.sqlite_schema UNION ALL SELECT * FROM sqlite_temp_schema)
  WHERE lower(tbl_name) = ? AND type != 'index' AND name NOT GLOB '_mosaik *'`
const ADVICE =
  "plain SQLite would give the later rows the ids of the rows before them. To give all rows one id, pass an earlier result's lastInsertRowid as an argument, or look the id up by a key"

/** Returns the query for the rows of an insert, if it calls `last_insert_rowid()` and plain SQLite could change that value meanwhile. */
export function sourceWithLastId(db: DatabaseSync, compiler: StatementCompiler, insert: string): string | undefined {
  const source = sourceOfInsert(insert)
  if (source === undefined) return undefined
  const { statement, callsLastId, read } = compiler.compile(source)
  finalize(statement)
  const objects = rowsOnce(db, OF_TABLE, writtenTables(insert)[0] ?? '') as [table: string, sql: string][]
  // Plain SQLite also computes all rows first if the query reads the table.
  return callsLastId && !objects.some(([table, sql]) => read.has(table) || actsAsInPlainSqlite(sql)) ? source : undefined
}

/** Whether this part of a table's schema makes Mosaik's triggers irrelevant. A virtual table has none, and a view needs one of its own. */
function actsAsInPlainSqlite(sql: string): boolean {
  if (/^CREATE TRIGGER/i.test(sql)) return /\b(?:INSERT|UPDATE|DELETE)\b/i.exec(masked(sql))?.[0].toUpperCase() === 'INSERT'
  return /^CREATE VIRTUAL/i.test(sql) || !hasRowid(sql)
}

/** Passes the compiled source to `use`. Each run must get the same time and random values. */
type RunSource = (use: (source: StatementSync) => number) => number

/** Returns a function that runs a source twice, and throws if its rows differ when `last_insert_rowid()` changes after the first one. */
export function sourceCheck(db: DatabaseSync): (run: RunSource, values: unknown[]) => void {
  const keepingCounters = counterKeeper(db)
  return (run, values) => {
    const sums = new Set<number>()
    for (const id of ['last_insert_rowid()', '~last_insert_rowid()']) {
      const setId = db.prepare(`REPLACE INTO _mosaik_reset VALUES (${id})`)
      keepingCounters(() => sums.add(run((source) => checksumOfRows(source, values, setId))))
      finalize(setId)
    }
    if (sums.size > 1) throw refused('last_insert_rowid() in this insert of several rows', ADVICE)
  }
}

/** An error of the query only ends its rows, as it does on Deno. The insert then meets the same error. */
function checksumOfRows(source: StatementSync, values: unknown[], afterFirstRow: StatementSync): number {
  source.setReturnArrays(true)
  let sum: number | undefined
  try {
    for (const row of source.iterate(...(values as never[]))) {
      if (sum === undefined) afterFirstRow.get()
      sum = rowChecksum(row as unknown as unknown[], sum ?? 0)
    }
  } catch (error) {
    if (!isAboutContents(error)) throw error
  }
  return sum ?? 0
}
