/** Foreign keys within a transaction that spans many commands. SQLite can neither switch them off there, nor check deferred ones. */
import type { DatabaseSync } from 'node:sqlite'
import { HIDDEN_MARK, withDeferredKeys, withHiddenKeys, withShownKeys } from '../logic/key-clauses.ts'
import { refused } from './refusals.ts'
import { finalize, scratchDatabase, sqlite } from './runtime.ts'

const TABLES = "SELECT rowid, name, sql FROM main.sqlite_schema WHERE type = 'table' AND rootpage > 0 AND sql LIKE ?"
const HAS_KEY = "SELECT 1 FROM pragma_foreign_key_list(?, 'main')"

/** Makes SQLite read the schema and the statistics again. The savepoint makes FTS5 write what it holds in memory first. */
export function reloadSchema(db: DatabaseSync): void {
  db.exec('SAVEPOINT _mosaik_reload; RELEASE _mosaik_reload; PRAGMA writable_schema = RESET')
}

export const hideKeys = (db: DatabaseSync): void => rewriteKeys(db, 'references', withHiddenKeys, false)
export const showKeys = (db: DatabaseSync): void => rewriteKeys(db, HIDDEN_MARK, withShownKeys, true)
/** Gives back the deferred keys that a restore has made immediate. */
export const deferKeys = (db: DatabaseSync): void => rewriteKeys(db, '/*_mosaik*/', withDeferredKeys, undefined)

/**
 * Changes the tables whose text contains `word`, as https://sqlite.org/lang_altertable.html#otheralter allows for constraints.
 * Throws unless SQLite then finds keys in all of them, or in none, as `haveKeys` says.
 */
function rewriteKeys(db: DatabaseSync, word: string, change: (sql: string) => string, haveKeys: boolean | undefined): void {
  const tables = db.prepare(TABLES).all(`%${word}%`) as { rowid: bigint; name: string; sql: string }[]
  if (tables.length === 0) return
  const changed = tables.map(({ rowid, sql }) => ({ rowid, sql: change(sql) }))
  // SQLite would report a wrong text in the schema as a damaged file.
  if (haveKeys === false) for (const { sql } of changed) finalize(scratchDatabase().prepare(sql))
  db.enableDefensive(false)
  try {
    db.exec('PRAGMA writable_schema = ON')
    const update = db.prepare('UPDATE main.sqlite_schema SET sql = :sql WHERE rowid = :rowid')
    for (const table of changed) update.run(table)
  } finally {
    db.enableDefensive(true)
  }
  reloadSchema(db)
  if (haveKeys === undefined) return
  const hasKey = db.prepare(HAS_KEY)
  const wrong = tables.find(({ name }) => (hasKey.get(name) !== undefined) !== haveKeys)
  if (wrong !== undefined)
    throw refused('PRAGMA foreign_keys = OFF', `Mosaik cannot read the keys of the table ${wrong.name}; leave them on`)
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
