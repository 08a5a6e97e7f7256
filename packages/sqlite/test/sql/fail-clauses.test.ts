/** Plain SQLite decides for each statement whether its conflict keeps rows. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const SCHEMA = `CREATE TABLE t (v UNIQUE); INSERT INTO t VALUES (3), (10), (20); CREATE TABLE log (v);
  CREATE TABLE fails (v UNIQUE ON CONFLICT FAIL, w NOT NULL DEFAULT 0); INSERT INTO fails (v) VALUES (3);
  CREATE TABLE guarded (v);
  CREATE TRIGGER early BEFORE INSERT ON guarded BEGIN
    SELECT RAISE(FAIL, 'at once') WHERE new.v = 'at once';
    INSERT INTO log VALUES (new.v);
    SELECT RAISE(FAIL, 'logged') WHERE new.v = 'logged';
    SELECT RAISE(ABORT, 'aborted') WHERE new.v = 'aborted';
  END;
  CREATE TRIGGER late AFTER INSERT ON guarded BEGIN SELECT RAISE(FAIL, 'stored') WHERE new.v = 'stored'; END;
  CREATE VIEW w AS SELECT * FROM t;
  CREATE TRIGGER through INSTEAD OF INSERT ON w BEGIN INSERT OR FAIL INTO t VALUES (new.v); END;
  CREATE VIRTUAL TABLE boxes USING rtree (id, low, high)`
const ROWS = ['t', 'log', 'fails', 'guarded'].map((table) => `SELECT '${table} ' || v FROM ${table}`).join(' UNION ALL ')
const ALL = `${ROWS} UNION ALL SELECT id FROM boxes ORDER BY 1`

function inPlainSqlite(statement) {
  using db = new DatabaseSync(':memory:')
  const rows = () => db.prepare(ALL, { returnArrays: true }).all().flat()
  db.exec(SCHEMA)
  const before = rows()
  expect(() => db.exec(statement)).toThrow(expect.objectContaining({ errstr: 'constraint failed' }))
  return { before, keepsRows: String(rows()) !== String(before) }
}

it.each([
  ['INSERT OR FAIL INTO t VALUES (1), (3)', true],
  ['INSERT OR FAIL INTO t VALUES (1), (3) RETURNING v', true],
  ['INSERT OR FAIL INTO t VALUES (3), (1)', false],
  ['UPDATE OR FAIL t SET v = min(v + 10, 20)', true],
  ['UPDATE OR FAIL t SET v = 20', false],
  ['INSERT INTO fails (v) VALUES (1), (3)', true],
  ['INSERT INTO fails (v) VALUES (3)', false],
  ['INSERT OR ABORT INTO fails (v) VALUES (1), (3)', false],
  ['INSERT INTO fails VALUES (1, 1), (2, NULL)', false],
  ["INSERT INTO guarded VALUES ('at once')", false],
  ["INSERT INTO guarded VALUES (1), ('at once')", true],
  ["INSERT INTO guarded VALUES ('logged')", true],
  ["INSERT INTO guarded VALUES ('stored')", true],
  ["INSERT INTO guarded VALUES (1), ('aborted')", false],
  ['INSERT INTO w VALUES (1), (3)', true],
  ['INSERT INTO w VALUES (3)', false],
  ['INSERT OR FAIL INTO boxes VALUES (1, 1, 2), (1, 1, 2)', true],
])('%s is refused if SQLite keeps rows: %s', async (statement, keepsRows) => {
  const plain = inPlainSqlite(statement)
  expect(plain.keepsRows).toBe(keepsRows)
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  const error = keepsRows
    ? { code: 'SQLITE_ERROR', message: expect.stringMatching(/FAIL is refused.*conflict was/) }
    : { code: 'SQLITE_CONSTRAINT' }
  await expect(sql.execute(statement)).rejects.toMatchObject(error)
  await expect(sql.executeMultiple(statement)).rejects.toMatchObject(error)
  using tx = await sql.transaction()
  await expect(tx.execute(statement)).rejects.toMatchObject(error)
  await tx.commit()
  // SQLite's clients roll these back as a whole.
  expect(await codeOf(sql.batch(['DELETE FROM log', statement]))).toBe('SQLITE_CONSTRAINT')
  expect(await codeOf(sql.migrate([statement]))).toBe('SQLITE_CONSTRAINT')
  await sql.execute('PRAGMA foreign_keys = OFF')
  await expect(sql.execute(statement)).rejects.toMatchObject(error)
  expect(await column(sql, ALL)).toEqual(plain.before)
})

it.each([
  [undefined, 'SQLITE_ERROR'],
  ['0.14', 'SQLITE_CONSTRAINT'],
])('with compatibleWith %s, a restarted member replies with %s, and refuses it in a transaction', (compatibleWith, code) =>
  withPods(async ({ add }) => {
    const options = { replicas: 1, groups: { compatibleWith } }
    const first = await add('a', options)
    await first.sql.executeMultiple(SCHEMA)
    await first.network.close()
    const { sql } = await add('a', options)
    const statement = "INSERT INTO guarded VALUES ('logged')"
    expect(await codeOf(sql.execute(statement))).toBe(code)
    using tx = await sql.transaction()
    expect(await codeOf(tx.execute(statement))).toBe('SQLITE_ERROR')
  }),
)
