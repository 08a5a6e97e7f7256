/** Decides how much of what a member has derived from the schema survives a statement, from level 7 on. */
import type { DatabaseSync } from 'node:sqlite'
import { masked } from '../logic/sql-text.ts'
import { WORD } from '../logic/statement-targets.ts'
import { programOf, rowsOnce } from './runtime.ts'

const ADDS = /^CREATE\s+(?:(?:TEMP\w*\s+)?(?:TABLE|VIEW)|(?:UNIQUE\s+)?INDEX|TRIGGER)\b/i
/** It may be a temporary one. SQLite fires those in the order of a hash table, which also contains Mosaik's triggers. */
const QUALIFIED_TRIGGER = new RegExp(String.raw`^CREATE\s+TRIGGER\b(?:\s*IF\s+NOT\s+EXISTS\b)?\s*${WORD}\s*\.`, 'i')
const TEMPORARY_SCHEMA = /sqlite_temp_|temp\W+sqlite_/i
/** SQLite creates `sqlite_sequence` by itself. The other names can hide a table-valued function from a view that is compiled already. */
const BUILT_IN_NAME = /^(?:sqlite_(?!autoindex_)|pragma_|json|dbstat|fts)/i
const HAS_STATISTICS = 'PRAGMA main.table_info(sqlite_stat1)'
const STATISTICS = 'SELECT 1 FROM main.sqlite_stat1 WHERE tbl = :name COLLATE NOCASE OR idx = :name COLLATE NOCASE'

export interface SchemaChange {
  /**
   * - `adds`: the statement creates an object, and leaves all others as they are.
   * - `drops`: it drops an object of the main schema.
   * - `drops temporary`: it drops a temporary object, or nothing.
   * - `any`: it may concern every table. `ALTER TABLE` does, because SQLite parses the whole schema for it.
   */
  readonly effect: 'adds' | 'drops' | 'drops temporary' | 'any'
  readonly droppedTable?: string | undefined
}

export const ANY_CHANGE: SchemaChange = { effect: 'any' }

/** Whether a statement may list the triggers of `TableTriggers`, which need not be the same on all members. */
export const readsTemporarySchema = (statement: string): boolean => TEMPORARY_SCHEMA.test(statement)

export function schemaChangeOf(db: DatabaseSync, statement: string): SchemaChange {
  if (/_mosaik(?! key )/i.test(statement) || readsTemporarySchema(statement)) return ANY_CHANGE
  const text = masked(statement)
  if (ADDS.test(text) && !QUALIFIED_TRIGGER.test(text)) return { effect: 'adds' }
  return /^DROP\b/i.test(text) ? dropOf(db, statement) : ANY_CHANGE
}

function dropOf(db: DatabaseSync, statement: string): SchemaChange {
  let program: string[][]
  try {
    program = programOf(db, statement)
  } catch {
    return { effect: 'drops' } // the statement meets the same error
  }
  const changesMain = program.some(([, opcode, schema]) => opcode === 'SetCookie' && Number(schema) === 0)
  if (!changesMain) return { effect: 'drops temporary' }
  return { effect: 'drops', droppedTable: program.find(([, opcode]) => opcode === 'DropTable')?.[5] }
}

/** Whether SQLite has the same schema in memory after it has created these objects as it would have after a restart. */
export function addsLikeRestart(db: DatabaseSync, names: readonly string[]): boolean {
  if (names.some((name) => BUILT_IN_NAME.test(name))) return false
  if (rowsOnce(db, HAS_STATISTICS).length === 0) return true
  const statistics = db.prepare(STATISTICS)
  return names.every((name) => statistics.get({ name }) === undefined)
}
