import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { onTestFinished } from 'vitest'
import type { CheckpointView } from '@mosaik/raft'
import { type SqliteDatabase, sqliteMachine } from '../src/index.ts'

type Work = string | ((db: SqliteDatabase, context: unknown) => unknown)

export function temporary(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-sqlite #'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

/** Returns a machine whose commands and queries are SQL or, where nothing encodes them, functions. */
export function sqlMachine(schema: string, migrations: string[] = []) {
  return sqliteMachine({
    name: 'test',
    setup: (db) => db.exec(schema),
    migrations: migrations.map((sql) => (db) => db.exec(sql)),
    apply: (db, work: Work, context) => (typeof work === 'string' ? db.exec(work) : work(db, context)),
    query: (db, work: Work, context) =>
      typeof work === 'string' ? db.prepare(work, { returnArrays: true }).all().flat() : work(db, context),
  })
}

/** Opens a machine without a group. */
export function opened(schema = 'CREATE TABLE t (v UNIQUE)', migrations: string[] = [], directory = temporary()) {
  const machine = sqlMachine(schema, migrations)
  machine.recover(directory)
  onTestFinished(() => machine.close?.())
  return Object.assign(machine, {
    directory,
    run: (work: Work) => machine.apply(work, {} as never),
    save: (note = 1) => machine.checkpoint(Uint8Array.of(note)),
    restart: () => (void machine.close?.(), machine.recover(directory)?.[0]),
  })
}

export function saved(view: CheckpointView): string {
  const path = join(temporary(), 'backup.db')
  writeFileSync(path, Buffer.concat(Array.from(view.items(), ([, value]) => value)))
  view.close()
  return path
}

export const fileIn = (dataDir: string): string => join(dataDir, globSync('**/state/*.db', { cwd: dataDir }).join())

/** Reads everything but Mosaik's table from a file, with plain SQLite. Throws if the file is damaged. */
export function contents(path: string): Record<string, unknown> {
  using db = new DatabaseSync(path, { readOnly: true, readBigInts: true })
  const all = (sql: string) => db.prepare(sql).all()
  const verdict = all('PRAGMA integrity_check')[0]?.['integrity_check']
  if (verdict !== 'ok') throw new Error(`${path}: ${verdict}`)
  const tables = all("SELECT name, wr OR type = 'view' AS bare FROM pragma_table_list WHERE name NOT LIKE '%schema' AND name != '_mosaik'")
  return {
    schema: all("SELECT name, sql FROM sqlite_schema WHERE name != '_mosaik' ORDER BY name"),
    version: all('PRAGMA user_version'),
    ...Object.fromEntries(tables.map(({ name, bare }) => [name, all(`SELECT ${bare ? '' : 'rowid AS _id,'} * FROM "${name}"`)])),
  }
}

/** A database with everything that a copy row by row could lose. */
export const EVERYTHING = `
  PRAGMA user_version = 7;
  CREATE TABLE plain (v);
  CREATE TABLE pairs (a TEXT, b INTEGER, data BLOB, PRIMARY KEY (a, b)) WITHOUT ROWID;
  CREATE TABLE posts (id INTEGER PRIMARY KEY AUTOINCREMENT, text TEXT, size AS (length(text)), loud AS (upper(text)) STORED);
  CREATE VIRTUAL TABLE search USING fts5 (text);
  CREATE VIRTUAL TABLE boxes USING rtree (id, low, high);
  CREATE VIEW long AS SELECT text FROM posts WHERE size > 5;
  CREATE TRIGGER indexed AFTER INSERT ON posts BEGIN
    SELECT CASE WHEN new.text = '; END' THEN RAISE(ABORT, 'no') END; -- a comment; with 'quotes
    INSERT INTO search (rowid, text) VALUES (new.id, new.text);
  END;
  INSERT INTO plain (rowid, v) VALUES (5, 0.1), (900, NULL), (901, x'');
  INSERT INTO pairs VALUES ('ü', 9223372036854775807, x'00ff'), ('b', -9007199254740993, zeroblob(9000));
  INSERT INTO posts (text) VALUES ('red fox'), ('hen'), ('gone');
  INSERT INTO boxes VALUES (1, 2, 3);
  DELETE FROM posts WHERE id = 3`

/** Returns a statement that inserts `count` rows of 1 kB into `t`. */
export const manyRows = (count: number): string =>
  `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count}) INSERT INTO t SELECT printf('%1000d', i) FROM n`
