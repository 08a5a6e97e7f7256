import type { DatabaseSync } from 'node:sqlite'
import { quotedName } from '../logic/sql-text.ts'
import { rowsOnce } from './runtime.ts'

export interface TableColumns {
  /** The names of all columns. */
  readonly all: readonly string[]
  /** The same without the generated ones. */
  readonly ordinary: readonly string[]
  /** The column that is the rowid. */
  readonly rowid: string | undefined
}

type ColumnRow = [cid: unknown, name: string, type: string, notnull: unknown, fallback: unknown, pk: bigint, hidden: bigint]
type IndexRow = [seq: unknown, name: string, unique: unknown, origin: string]

/** Most texts of tables whose columns a connection remembers. */
const MAX_KNOWN = 16_384
const knownColumns = new WeakMap<DatabaseSync, Map<string, TableColumns>>()

/** The columns follow from `sql`, the table's stored text. So SQLite is asked only about tables that are new or changed. */
export function columnsOfTable(db: DatabaseSync, schema: 'main' | 'temp', table: string, sql: string): TableColumns {
  const known = knownColumns.getOrInsertComputed(db, () => new Map())
  if (known.size > MAX_KNOWN) known.clear()
  return known.getOrInsertComputed(sql, () => readColumns(db, schema, table))
}

/** Uses plain pragmas, because their table-valued functions take several times as long to compile. */
function readColumns(db: DatabaseSync, schema: 'main' | 'temp', table: string): TableColumns {
  const pragma = (name: string): unknown[] => rowsOnce(db, `PRAGMA ${schema}.${name}(${quotedName(table)})`)
  const rows = pragma('table_xinfo') as ColumnRow[]
  const columns = rows.map(([, name, , , , pk, hidden]) => ({ name, isKey: pk > 0, isGenerated: hidden > 0 }))
  const key = columns.find(({ isKey }) => isKey)
  // A primary key without an index is the rowid.
  const isRowid = key !== undefined && !(pragma('index_list') as IndexRow[]).some(([, , , origin]) => origin === 'pk')
  return {
    all: columns.map(({ name }) => name),
    ordinary: columns.filter(({ isGenerated }) => !isGenerated).map(({ name }) => name),
    rowid: isRowid ? key.name : undefined,
  }
}
