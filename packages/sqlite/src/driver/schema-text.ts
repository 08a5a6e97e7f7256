/** Changes the stored text of the schema, as https://sqlite.org/lang_altertable.html#otheralter allows if no stored row changes by it. */
import type { DatabaseSync } from 'node:sqlite'
import { sqlite } from './runtime.ts'

const QUOTING_OBJECTS = `SELECT rowid, name, sql FROM main.sqlite_schema
  WHERE sql IS NOT NULL AND sql NOT LIKE 'CREATE VIRTUAL%' ORDER BY type != 'table', type = 'trigger', rowid`

export interface SchemaText {
  readonly rowid: bigint
  readonly sql: string
}

/** Makes SQLite read the schema and the statistics again. The savepoint makes FTS5 write what it holds in memory first. */
export function reloadSchema(db: DatabaseSync): void {
  db.exec('SAVEPOINT _mosaik_reload; RELEASE _mosaik_reload; PRAGMA writable_schema = RESET')
}

/** Runs `work` while the schema can be written, and reloads it then. */
export function withWritableSchema(db: DatabaseSync, work: () => void): void {
  db.enableDefensive(false)
  try {
    db.exec('PRAGMA writable_schema = ON')
    work()
  } finally {
    db.enableDefensive(true)
  }
  reloadSchema(db)
}

/** The caller must have checked the texts, because SQLite would report a wrong one as a damaged file. */
export function writeSchemaTexts(db: DatabaseSync, texts: readonly SchemaText[]): void {
  withWritableSchema(db, () => {
    const update = db.prepare('UPDATE main.sqlite_schema SET sql = :sql WHERE rowid = :rowid')
    for (const { rowid, sql } of texts) update.run({ rowid, sql })
  })
}

export const isAboutDoubleQuotes = (error: unknown): boolean =>
  Error.isError(error) && error.message.endsWith('should this be a string literal in single-quotes?')

/**
 * Returns the objects that have strings in double quotes, as an imported file may, with single quotes instead. SQLite makes that
 * correction whenever it renames a column, so this renames one in a copy of the schema.
 */
export function textsWithSingleQuotes(db: DatabaseSync): SchemaText[] {
  using copy = new sqlite.DatabaseSync(':memory:', { enableDoubleQuotedStringLiterals: true, defensive: false })
  const objects = db.prepare(QUOTING_OBJECTS).all() as unknown as (SchemaText & { name: string })[]
  const copied = objects.flatMap(({ rowid, name, sql }) => {
    try {
      copy.prepare(sql).run()
      return [{ rowid, ofCopy: copy.prepare('SELECT max(rowid) AS id FROM sqlite_schema WHERE name = ?').get(name)?.['id'] ?? null }]
    } catch {
      return [] // one of SQLite's own tables, or an object that needs a missing function
    }
  })
  const read = copy.prepare('SELECT sql FROM sqlite_schema WHERE rowid = ?')
  const texts = (): string[] => copied.map(({ ofCopy }) => String(read.get(ofCopy)?.['sql']))
  const before = texts()
  // With a writable schema, SQLite skips the objects that it cannot compile.
  copy.exec('CREATE TABLE _mosaik_any (a); PRAGMA writable_schema = ON; ALTER TABLE _mosaik_any RENAME a TO b')
  const after = texts()
  return copied.map(({ rowid }, i) => ({ rowid, sql: after[i] as string })).filter(({ sql }, i) => sql !== before[i])
}
