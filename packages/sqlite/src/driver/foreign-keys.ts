/** Foreign keys within a transaction that spans many commands. SQLite can neither switch them off there, nor check deferred ones. */
import type { DatabaseSync } from 'node:sqlite'
import { HIDDEN_MARK, withDeferredKeys, withHiddenKeys, withShownKeys } from '../logic/key-clauses.ts'
import { quotedName } from '../logic/sql-text.ts'
import { unquotedName } from '../logic/statement-targets.ts'
import type { Traits } from '../logic/traits.ts'
import { refused, untilUpgrade } from './refusals.ts'
import { finalize, scratchDatabase, sqlite } from './runtime.ts'
import { type SchemaText, writeSchemaTexts } from './schema-text.ts'

const TABLES = "SELECT rowid, name, sql FROM main.sqlite_schema WHERE type = 'table' AND rootpage > 0 AND sql LIKE ?"
const HAS_KEY = "SELECT 1 FROM pragma_foreign_key_list(?, 'main')"
const KEYS = `SELECT lower(child.name) AS child, lower(reference."table") AS parent
  FROM main.sqlite_schema AS child, pragma_foreign_key_list(child.name, 'main') AS reference WHERE child.type = 'table' ORDER BY 1, 2`

interface StoredTable extends SchemaText {
  readonly name: string
}

/** Like the next two functions, it returns whether it has changed a table, and so reloaded the schema. */
export function hideKeys(db: DatabaseSync, { migratesOldSchemas }: Traits): boolean {
  const tables = tablesWith(db, 'references').filter(({ sql }) => !migratesOldSchemas || withHiddenKeys(sql) !== sql)
  for (const { sql } of tables) {
    // An imported table may need double quotes, a function or a collation that a new one would be refused for.
    const error = compileError(withHiddenKeys(sql))
    if (error === undefined) continue
    if (error.message !== compileError(sql)?.message) throw error
    if (!migratesOldSchemas) throw untilUpgrade('0.11', error)
  }
  return rewriteKeys(db, tables, withHiddenKeys, false)
}

export const showKeys = (db: DatabaseSync): boolean => rewriteKeys(db, tablesWith(db, HIDDEN_MARK), withShownKeys, true)
/** Gives back the deferred keys that a restore has made immediate. */
export const deferKeys = (db: DatabaseSync): boolean => rewriteKeys(db, tablesWith(db, '/*_mosaik*/'), withDeferredKeys, undefined)

const tablesWith = (db: DatabaseSync, word: string): StoredTable[] => db.prepare(TABLES).all(`%${word}%`) as unknown as StoredTable[]

function compileError(sql: string): Error | undefined {
  try {
    finalize(scratchDatabase().prepare(sql))
    return undefined
  } catch (error) {
    return error as Error
  }
}

/** Changes the texts of tables. Throws unless SQLite then finds keys in all of them, or in none, as `haveKeys` says. */
function rewriteKeys(
  db: DatabaseSync,
  tables: readonly StoredTable[],
  change: (sql: string) => string,
  haveKeys: boolean | undefined,
): boolean {
  if (tables.length === 0) return false
  writeSchemaTexts(
    db,
    tables.map(({ rowid, sql }) => ({ rowid, sql: change(sql) })),
  )
  if (haveKeys === undefined) return true
  const hasKey = db.prepare(HAS_KEY)
  const wrong = tables.find(({ name }) => (hasKey.get(name) !== undefined) !== haveKeys)
  if (wrong !== undefined)
    throw refused('PRAGMA foreign_keys = OFF', `Mosaik cannot read the keys of the table ${wrong.name}; leave them on`)
  return true
}

/** Throws for a write that reads the keys while they are off, if showing them would also run their ON DELETE or ON UPDATE actions. */
export function checkWriteWithShownKeys(db: DatabaseSync, written: Iterable<string>, changed: Iterable<string>): void {
  const namesOf = (tables: Iterable<string>): Set<string> => new Set(Array.from(tables, (name) => unquotedName(quotedName(name))))
  const writes = namesOf(written)
  const changes = namesOf(changed)
  const keys = db.prepare(KEYS).all() as { child: string; parent: string }[]
  const key = keys.find(({ child, parent }) => changes.has(parent) || (writes.has(parent) && changes.has(child)))
  if (key === undefined) return
  throw refused(
    `a write to ${key.parent} that reads pragma_foreign_key_check, pragma_foreign_key_list or the schema's text`,
    'foreign keys are off, and another table refers to that one; collect the rows with CREATE TEMP TABLE … AS SELECT first',
  )
}

/**
 * Whether a COMMIT would fail for a deferred key. An empty changeset is Node's only way to read SQLite's count of violations.
 * It also clears that count, and ends `defer_foreign_keys`.
 */
export function takeViolations(db: DatabaseSync): boolean {
  let isViolated = false
  const onConflict = (): number => {
    isViolated = true
    return sqlite.constants.SQLITE_CHANGESET_OMIT
  }
  db.applyChangeset(new Uint8Array(), { onConflict })
  return isViolated
}

let isCounted: boolean | undefined

/** Whether `takeViolations` works on this runtime. SQLite does not document it. */
export function countsViolations(): boolean {
  if (isCounted !== undefined) return isCounted
  using db = new sqlite.DatabaseSync(':memory:')
  db.exec('CREATE TABLE t (id PRIMARY KEY, parent REFERENCES t DEFERRABLE INITIALLY DEFERRED); BEGIN')
  try {
    const isClean = !takeViolations(db)
    db.exec('INSERT INTO t VALUES (1, 2)')
    isCounted = isClean && takeViolations(db)
  } catch {
    isCounted = false
  }
  return isCounted
}
