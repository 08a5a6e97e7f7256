/** Reads of the catalog give what plain SQLite gives for a file with only the user's schema. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { column, withPods } from './pods.ts'

// The first table gives the others the same pages and rowids as Mosaik's table does.
const SCHEMA = `CREATE TABLE zoo (id INTEGER PRIMARY KEY, name TEXT UNIQUE); CREATE TABLE ape (zoo REFERENCES zoo);
  CREATE INDEX by_zoo ON ape (zoo); CREATE VIEW names AS SELECT name FROM zoo; INSERT INTO zoo (name) VALUES ('ape'), ('_mosaik')`
const READS = [
  'SELECT * FROM sqlite_master',
  'select count(*) from SQLITE_SCHEMA',
  'SELECT sql FROM main.sqlite_master',
  'SELECT rowid, * FROM sqlite_master ORDER BY _rowid_ DESC',
  'SELECT main.sqlite_master.name, sqlite_master.oid FROM "main" . /* FROM */ [sqlite_master] NOT INDEXED -- the end',
  "SELECT`m`.name FROM'sqlite_master'`m`WHERE type = 'view' OR 1",
  'SELECT name FROM sqlite_temp_master UNION ALL SELECT name FROM temp.sqlite_schema UNION ALL SELECT name FROM sqlite_temp_schema',
  'SELECT (SELECT count(*) FROM sqlite_master), (SELECT count(*) FROM zoo, sqlite_master), (SELECT max(m.rowid) FROM zoo, sqlite_master m)',
  'VALUES ((SELECT min(name) FROM sqlite_master))',
  'SELECT name FROM zoo WHERE name IN (SELECT name FROM sqlite_master)',
  'SELECT * FROM zoo LEFT JOIN sqlite_master AS m ON m.name = zoo.name ORDER BY zoo.rowid',
  'SELECT * FROM zoo NATURAL FULL JOIN sqlite_master ORDER BY name',
  'SELECT * FROM sqlite_master RIGHT JOIN zoo USING (name) ORDER BY name',
  'SELECT m.name, m.rowid FROM zoo JOIN ape ON max(1, 2), sqlite_master m UNION SELECT m.name, m.oid FROM zoo, sqlite_master m',
  'SELECT main.sqlite_master.name FROM zoo, main.sqlite_master ORDER BY 1',
  'SELECT a.name, b.name FROM (sqlite_master a JOIN sqlite_master b USING (tbl_name)) ORDER BY 1, 2',
  'SELECT m.name FROM (sqlite_master) m',
  "SELECT m.name, c.name FROM sqlite_master m, pragma_table_info(m.name) c WHERE m.type = 'table'",
  'SELECT t.name, t.ncol FROM sqlite_master m JOIN pragma_table_list(m.name) t',
  'WITH t AS (SELECT * FROM sqlite_master) SELECT name FROM t',
  'WITH RECURSIVE n (i) AS (SELECT count(*) FROM sqlite_master UNION SELECT i - 1 FROM n WHERE i > 0) SELECT * FROM n',
  "WITH sqlite_master AS (SELECT '_mosaik' AS v) SELECT v, s.name FROM sqlite_master, main.sqlite_master s",
  'WITH a AS (SELECT 1), sqlite_schema (v) AS (SELECT 2) SELECT * FROM a, sqlite_schema',
  "SELECT 'FROM sqlite_master', 1 IS DISTINCT FROM 'sqlite_master', 2 sqlite_master FROM zoo ORDER BY 1, sqlite_master",
  'SELECT * FROM pragma_table_list ORDER BY schema, name',
  'SELECT count(*) FROM zoo, pragma_table_list()',
  "SELECT * FROM pragma_table_list('_mosaik')",
  ['SELECT name, ? FROM pragma_table_list(?) WHERE name != ?', [1, 'zoo', 'ape']],
  ['SELECT name FROM sqlite_master WHERE name != :join', { join: 'ape' }],
  'PRAGMA temp.table_list',
  'pragma "table_list"(\'ZOO\')',
  'PRAGMA main.table_list = _mosaik',
  'PRAGMA read_uncommitted',
  'SELECT * FROM sqlite_master WHER name = 1',
  'SELECT * FROM sqlite_master INDEXED BY by_zoo',
  'SELECT * FROM zoo, sqlite_master AS',
  'SELECT name FROM zoo, sqlite_master',
  'SELECT missing FROM sqlite_master',
]

function plainOutcome(db, sql, args) {
  try {
    const statement = db.prepare(sql)
    statement.setReturnArrays(true)
    const rows = statement.all(...(Array.isArray(args) ? args : [args]))
    const columns = statement.columns()
    return { columns: columns.map(({ name }) => name), columnTypes: columns.map(({ type }) => type ?? ''), rows }
  } catch (error) {
    return `SQLITE_ERROR: ${error.message}`
  }
}

const outcomeOf = (call) =>
  call.then(
    ({ columns, columnTypes, rows }) => ({ columns, columnTypes, rows: rows.map((row) => Array.from(row)) }),
    (error) => error.message.replace(/ \(statement .*/, ''),
  )

it.each(READS.map((read) => (Array.isArray(read) ? read : [read, []])))('%s', async (text, args) => {
  using plain = new DatabaseSync(':memory:')
  plain.exec(`CREATE TABLE first (v); ${SCHEMA}; DROP TABLE first`)
  const expected = plainOutcome(plain, text, args)
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  const write = 'UPDATE zoo SET id = id'
  expect(await outcomeOf(sql.execute(text, args))).toEqual(expected)
  expect(await outcomeOf(sql.batch([write, [text, args]]).then((results) => results[1]))).toEqual(expected)
  using tx = await sql.transaction()
  await tx.execute(write)
  expect(await outcomeOf(tx.execute(text, args))).toEqual(expected)
})

it('lists the same on members and clients, and quotes the given text in an error', () =>
  withPods(async ({ start }) => {
    for (const { sql } of await start(1)) {
      await sql.execute('CREATE TABLE IF NOT EXISTS t (v)')
      const { rows } = await sql.execute('PRAGMA table_list')
      expect(new Set(rows.map(({ name }) => name))).toEqual(new Set(['sqlite_schema', 'sqlite_temp_schema', 't']))
      await expect(sql.batch(['SELECT 1', 'SELECT v FROM sqlite_master'])).rejects.toThrow(
        '(statement 2 of 2: SELECT v FROM sqlite_master)',
      )
    }
  }))

it('leaves writes, migrations and views the whole catalog', async () => {
  await using sql = openTestSql()
  const own = "SELECT name FROM sqlite_master WHERE name = '_mosaik'"
  await sql.batch(['CREATE TABLE t (v)', `CREATE VIEW own AS ${own}`])
  expect(await column(sql, `WITH c AS (${own}) INSERT INTO t SELECT * FROM c RETURNING v`)).toEqual(['_mosaik'])
  expect(await column(sql, 'SELECT * FROM own')).toEqual(['_mosaik'])
  expect((await sql.migrate([own]))[0].rows).toEqual([{ name: '_mosaik' }])
})

it('the catalog has the ROLLBACK clauses that the program wrote', async () => {
  const written = [
    "CREATE TABLE t (v UNIQUE ON CONFLICT ROLLBACK DEFAULT '/*ROLLBACK as*/ABORT')",
    "CREATE TRIGGER cap AFTER INSERT ON t BEGIN UPDATE OR ROLLBACK t SET v = 1; SELECT RAISE(ROLLBACK, 'no'); END",
  ]
  await using sql = openTestSql()
  await sql.batch(written)
  const read = 'SELECT sql FROM sqlite_master WHERE sql NOT NULL ORDER BY rowid'
  using transaction = await sql.transaction()
  for (const each of [sql, transaction]) expect((await each.execute(read)).rows.map((row) => row.sql)).toEqual(written)
})

it("a read that joins the catalog returns the user's texts unchanged", async () => {
  await using sql = openTestSql()
  await sql.batch(['CREATE TABLE t (a)', ['INSERT INTO t VALUES (?)', ['x /*ROLLBACK as*/ABORT']]])
  expect((await sql.execute('SELECT a, sql FROM t, sqlite_schema')).rows[0].a).toBe('x /*ROLLBACK as*/ABORT')
})
