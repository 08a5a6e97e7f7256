/** A program of release 0.9.0, with commands whose outcome changes at level 3. */
import { join } from 'node:path'
import type * as Node from '@mosaik/node'
import type * as Sqlite from '../../src/index.ts'

export type Release = typeof Node & typeof Sqlite
export const STORES: string = join(import.meta.dirname, '0.9.0.json')

const LAST = 2n ** 63n - 1n
const SCHEMA = `CREATE TABLE outcomes (command, outcome);
  CREATE TABLE t (a, b);
  CREATE TABLE ids (id INTEGER PRIMARY KEY);
  CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT);
  CREATE TABLE parents (id INTEGER PRIMARY KEY);
  CREATE TABLE children (parent REFERENCES parents ON DELETE CASCADE);
  CREATE TABLE stamped (at DEFAULT CURRENT_TIMESTAMP, token DEFAULT (randomblob(4)));
  CREATE TABLE wide (a UNIQUE, b, c, d, e, f, g, h);
  CREATE VIRTUAL TABLE search USING fts5 (text);
  INSERT INTO parents VALUES (1); INSERT INTO children VALUES (1)`

const VALUES = [
  ['CURRENT_TIMESTAMP', 'CURRENT_DATE', "datetime('now')", 'unixepoch()', "unixepoch('subsec')", "date(x'6e6f77')", 'strftime()'],
  ["date('2024-02-30')", "date('2024-01-31T23:00:00Z')", "time('2024-01-01 24:00:00')", "date(0, 'localtime')", 'julianday(5)'],
  ["unixepoch('2024-01-01')", "unixepoch('2024-01-01', 'subsec')", "strftime('%Y', NULL)", "timediff('2024-01-01', 'now')"],
  ['random()', 'randomblob(4)', 'sqlite_version()', 'total_changes()', 'changes()', 'last_insert_rowid()'],
].flat()

const SCRIPTS = [
  ...VALUES.map((value) => `INSERT INTO t VALUES (${value}, typeof(${value}))`),
  'INSERT INTO stamped DEFAULT VALUES',
  'INSERT INTO stamped VALUES (1, 2)',
  'BEGIN; INSERT INTO t VALUES (1, 1); COMMIT',
  'INSERT INTO t VALUES (2, 2); COMMIT',
  'INSERT INTO t VALUES (3, 3); ROLLBACK',
  'SAVEPOINT s; CREATE TABLE undone (v); INSERT INTO undone VALUES (1); ROLLBACK TO s; INSERT INTO t VALUES (4, 4)',
  'PRAGMA foreign_keys = OFF; INSERT INTO children VALUES (9)',
  'PRAGMA foreign_keys = ON; PRAGMA user_version = 3',
  'PRAGMA defer_foreign_keys = ON; INSERT INTO children VALUES (2); INSERT INTO parents VALUES (2)',
  'PRAGMA journal_mode = WAL',
  'PRAGMA optimize',
  'VACUUM',
  'DROP TABLE parents',
  'CREATE TABLE deferred (parent REFERENCES parents DEFERRABLE INITIALLY DEFERRED)',
  'CREATE TEMP TABLE staged (v)',
  'CREATE TEMP VIEW seen AS SELECT 1',
  'CREATE TEMP TRIGGER fired AFTER INSERT ON t BEGIN SELECT 1; END',
  'CREATE TABLE copied AS SELECT * FROM t; CREATE INDEX days ON copied (date(a))',
  `REPLACE INTO ids VALUES (${LAST}); UPDATE ids SET id = 1; UPDATE ids SET id = ${LAST}`,
  `INSERT INTO counted VALUES (${LAST})`,
  `REPLACE INTO counted VALUES (${LAST - 9n}); INSERT INTO counted DEFAULT VALUES`,
  `UPDATE sqlite_sequence SET seq = ${LAST - 5n}`,
  `REPLACE INTO search (rowid, text) VALUES (${LAST}, 'last')`,
  "REPLACE INTO wide VALUES (1, 0.5, x'00', NULL, 'ü', -0.0, 1e300, 9007199254740993); UPDATE wide SET h = h + 1",
  'INSERT OR FAIL INTO wide (a) VALUES (2), (1)',
  'INSERT OR ROLLBACK INTO wide (a) VALUES (3), (1)',
  "ANALYZE wide; UPDATE sqlite_stat1 SET stat = '1000 1000'",
  "SELECT json(column1) FROM (VALUES ('1'), ('{'))",
]

const CALLS: Record<string, (db: Sqlite.SqliteDatabase, context: object) => unknown> = {
  'a first Date': (db) => db.prepare('INSERT INTO t VALUES (?, ?)').run(new Date(0) as never, 'shifted'),
  'a second Date': (db) => db.prepare('INSERT INTO t VALUES (?, ?)').run(1, new Date(0) as never),
  'an object': (db) => db.prepare('INSERT INTO t VALUES (?, ?)').run({}, 'shifted'),
  'a bound now': (db) => db.prepare('SELECT date(?)').get('now'),
  'a parameter named update': (db) => db.prepare('WITH one AS (SELECT :update) SELECT * FROM one').all({ update: 1 }),
  'a write that returns rows': (db) => db.prepare('INSERT INTO t VALUES (5, 5), (6, 6) RETURNING a').all(),
  'a bound text for FTS5': (db) => db.prepare('REPLACE INTO search (rowid, text) VALUES (?, ?)').run(1, 'red fox'),
  // oxlint-disable-next-line unicorn/no-thenable
  'a thenable': () => Object.defineProperty({}, 'then', { value: () => {} }),
  'the context': (_, context) => ['now', 'seed'].filter((name) => name in context),
}

export interface Command {
  readonly work: string
  /** Whether `apply` catches an error, and stores its text. */
  readonly catches?: boolean
}

export const COMMANDS: Command[] = [...SCRIPTS, ...Object.keys(CALLS)].flatMap((work) => [{ work }, { work, catches: true }])

export const rules: Sqlite.SqliteMachineOptions<Command, null, Record<string, string[]>, unknown> = {
  name: 'format 7',
  setup: (db) => db.exec(SCHEMA),
  migrations: [(db) => db.exec("INSERT INTO t VALUES ('migrated', 1)")],
  apply(db, { work, catches }, context) {
    let outcome: unknown
    try {
      outcome = work in CALLS ? CALLS[work]?.(db, context) : db.exec(work)
    } catch (error) {
      if (catches !== true) throw error
      // The other texts depend on the version of Node.
      const { code, message } = error as Node.MosaikError
      outcome = code === 'ERR_UNSUPPORTED' ? message : code
    }
    db.prepare('INSERT INTO outcomes VALUES (?, ?)').run(work, JSON.stringify(outcome ?? null))
    return outcome
  },
  query(db) {
    const lines = (sql: string): string[] => db.prepare(sql, { readBigInts: true, returnArrays: true }).all().map(String)
    const tables = lines("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'search_*'")
    const kept = tables.filter((name) => name !== '_mosaik' && name !== 'sqlite_stat4')
    return Object.fromEntries(kept.map((name) => [name, lines(`SELECT rowid, * FROM ${name}`)]))
  },
}

/** Starts three members in this process. */
export async function startMembers(mosaik: Release, directory: string, restore?: { from: string }) {
  const nodes: Node.Network[] = []
  for (const name of ['a', 'b', 'c']) {
    const bootstrap = nodes.flatMap(({ local }) => local.addresses)
    const listen = ['/ip4/127.0.0.1/tcp/0/tls']
    nodes.push(await mosaik.createNetwork('format 7', { listen, bootstrap, zeroConfig: 'off', dataDir: join(directory, name) }))
  }
  const key = mosaik.groupKey(restore === undefined ? 'first' : 'restored')
  const groups = nodes.map((node) => node.groups.join({ key, machine: mosaik.sqliteMachine(rules), replicas: 3, restore }))
  await Promise.all(nodes.map((node) => node.ready()))
  return {
    groups: groups as [(typeof groups)[number], ...typeof groups],
    rows: () => Promise.all(groups.map(async (group) => (await group.query(null)).result)),
    async [Symbol.asyncDispose]() {
      await Promise.all(nodes.map((node) => node.close()))
    },
  }
}
