/** Changes the stored text of the schema, as https://sqlite.org/lang_altertable.html#otheralter allows if no stored row changes by it. */
import type { DatabaseSync } from 'node:sqlite'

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
