/** Carries out libSQL's `ALTER COLUMN … TO`. Unlike libSQL, it refuses a change that the stored rows or indexes would contradict. */
import type { DatabaseSync } from 'node:sqlite'
import { type ColumnChange, isOneColumn, withColumn } from '../logic/column-change.ts'
import { hasAutoincrement, quotedName } from '../logic/sql-text.ts'
import { sqliteError } from './command-scope.ts'
import { refused } from './refusals.ts'
import { pragmaNumber, sqlite } from './runtime.ts'
import { reloadSchema, type SchemaText, withWritableSchema, writeSchemaTexts } from './schema-text.ts'

const SQLITE_CORRUPT = 11
const LISTED = "SELECT schema, name, type FROM pragma_table_list(?) WHERE schema = coalesce(?, schema) ORDER BY schema = 'main'"
const STORED = "SELECT rowid, sql FROM main.sqlite_schema WHERE type = 'table' AND name = ?"
const COLUMN = "SELECT cid, upper(type) AS type, dflt_value, hidden FROM pragma_table_xinfo(?, 'main') WHERE name = ? COLLATE NOCASE"
const INDEXES = "SELECT sql FROM main.sqlite_schema WHERE type = 'index' AND tbl_name = ? COLLATE NOCASE AND sql IS NOT NULL"
const LAYOUT = `SELECT json_array(cid, pk, hidden) AS part FROM pragma_table_xinfo(:table, 'main') UNION ALL
  SELECT json_array(list.name, "unique", origin, seqno, cid, "desc", upper(coll), "key")
  FROM pragma_index_list(:table, 'main') AS list, pragma_index_xinfo(list.name, 'main') ORDER BY 1`
/** The findings of `integrity_check` that are about pages or indexes, and not about a value. */
const DAMAGE = /^\*\*\*|\bindex\b/
/** The types with REAL affinity, and a few more: https://sqlite.org/datatype3.html#determination_of_column_affinity */
const REAL = /REAL|FLOA|DOUB/
/** The value of `hidden` for a generated column that is not stored. */
const VIRTUAL = 2
const REBUILD = 'create a new table, copy the rows, drop the old one and rename the new one'

/** A change that fits the layout of its table. `sql` is the table's new text. */
export interface ColumnPlan extends SchemaText {
  readonly table: string
  readonly column: string
  /** Whether rows that are older than an ADD COLUMN would get another value. They lack the column, and read as its default. */
  readonly changesOldRows: boolean
  /** Whether the column is stored, and its old type is a kind of REAL. */
  readonly wasReal: boolean
}

const refusal = (table: string, column: string, why: string): Error => refused(`ALTER COLUMN ${column} of ${table}`, why)

/** Checks a change on an empty copy of its table. */
export function planColumnChange(db: DatabaseSync, change: ColumnChange): ColumnPlan {
  const { column, definition } = change
  const listed = db.prepare(LISTED).get(change.table, change.schema ?? null)
  if (listed === undefined) throw sqliteError(`no such table: ${change.table}`, 1)
  const table = String(listed['name'])
  if (listed['schema'] !== 'main' || listed['type'] !== 'table' || /^(?:sqlite_|_mosaik)/i.test(table))
    throw refusal(table, column, 'that is a view, or a temporary, virtual or internal table; name an ordinary table')
  const old = db.prepare(COLUMN).get(table, column)
  if (old === undefined) throw sqliteError(`no such column: "${column}"`, 1)
  if (change.newName !== column) throw refusal(table, column, `it cannot also rename the column to ${change.newName}; use RENAME COLUMN`)
  if (!isOneColumn(definition)) throw refusal(table, column, 'the definition has a stray comma, parenthesis or quote; define one column')
  const stored = db.prepare(STORED).get(table) as unknown as SchemaText
  const sql = withColumn(stored.sql, Number(old['cid']), definition)

  using copy = new sqlite.DatabaseSync(':memory:')
  copy.prepare(sql).run()
  for (const index of db.prepare(INDEXES).all(table)) copy.prepare(String(index['sql'])).run()
  const layoutIn = (one: DatabaseSync): string => JSON.stringify(one.prepare(LAYOUT).all({ table }))
  const lacksCounters = hasAutoincrement(sql) && db.prepare(STORED).get('sqlite_sequence') === undefined
  if (lacksCounters || layoutIn(copy) !== layoutIn(db)) throw refusal(table, column, `it needs another index or layout; ${REBUILD}`)
  const fresh = copy.prepare(COLUMN).get(table, column)
  const changesOldRows = old['dflt_value'] !== fresh?.['dflt_value'] || (old['dflt_value'] !== null && old['type'] !== fresh?.['type'])
  const wasReal = REAL.test(String(old['type'])) && Number(old['hidden']) !== VIRTUAL
  return { rowid: stored.rowid, sql, table, column, changesOldRows, wasReal }
}

/**
 * Counts the reals in a column that has been changed. Versions of SQLite store a whole REAL as a real or as an integer, and another
 * type shows that. So members whose rows were equal until then may get different counts.
 */
export function keptReals(db: DatabaseSync, { table, column, wasReal }: ColumnPlan): number {
  if (!wasReal) return 0
  const count = `SELECT count(*) AS reals FROM main.${quotedName(table)} NOT INDEXED WHERE typeof(${quotedName(column)}) = 'real'`
  return Number(db.prepare(count).get()?.['reals'])
}

/** Changes the table, or nothing if it throws. `beforeCheck` gets the statement that is about to check the rows. */
export function changeColumn(db: DatabaseSync, plan: ColumnPlan, beforeCheck: (sql: string) => void): void {
  const check = `PRAGMA main.integrity_check(${quotedName(plan.table)})`
  const findings = (): string[] => {
    beforeCheck(check)
    return Array.from(db.prepare(check).all(), (row) => String(row['integrity_check'])).filter((line) => line !== 'ok')
  }
  const undo = (): void => {
    db.exec('ROLLBACK TO _mosaik_column; RELEASE _mosaik_column')
    reloadSchema(db)
  }
  let finding: string | undefined
  db.exec('SAVEPOINT _mosaik_column')
  try {
    rewrite(db, plan)
    finding = findings()[0]
  } catch (error) {
    if (db.isTransaction) undo()
    throw error
  }
  if (finding === undefined) return db.exec('RELEASE _mosaik_column')
  undo()
  // Other members need not have the same damage, so it must not decide the command's outcome.
  const damage = findings().find((line) => DAMAGE.test(line))
  if (damage !== undefined) throw sqliteError(`database disk image is malformed: ${damage}`, SQLITE_CORRUPT)
  throw refusal(plan.table, plan.column, `PRAGMA integrity_check would then report "${finding}"; correct the rows first, or ${REBUILD}`)
}

function rewrite(db: DatabaseSync, plan: ColumnPlan): void {
  const alter = `ALTER TABLE main.${quotedName(plan.table)}`
  withWritableSchema(db, () => {
    // Dropping a column writes every row in full. Unlike an UPDATE, it runs no trigger and checks no constraint.
    if (plan.changesOldRows) db.exec(`${alter} ADD _mosaik ANY; ${alter} DROP _mosaik`)
    db.exec(`PRAGMA schema_version = ${pragmaNumber(db, 'schema_version') + 1}`) // for other programs that read the file
  })
  writeSchemaTexts(db, [plan])
}
