/** Compares `ALTER COLUMN … TO` with libSQL's. */
import { createClient } from '@libsql/client'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { opened } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const alter = (name, definition, table = 't') => `ALTER TABLE ${table} ALTER COLUMN ${name} TO ${name} ${definition}`.trim()
const TEXTS = "SELECT sql FROM sqlite_schema WHERE name != '_mosaik' ORDER BY name"
const ROWS = `SELECT quote(a) || '|' || quote("b c") || '|' FROM t`

const definition = fc
  .tuple(
    fc.constantFrom('', 'text', 'integer', 'real', 'numeric(10)', 'blob'),
    fc.subarray(['NOT NULL', "DEFAULT 'a'", "CHECK (a != 'x')", 'REFERENCES p (id) ON DELETE SET NULL', '/* note */ COLLATE NOCASE']),
  )
  .map((parts) => parts.flat().join(' '))
const value = fc.constantFrom('NULL', '1', '2.5', "'x'", "'X'", "'1'")
const step = fc.oneof(
  fc.tuple(fc.constantFrom('a', '"A"', '`b c`', '[b c]'), definition, fc.constantFrom('t', 'main."T"')).map((parts) => alter(...parts)),
  fc.tuple(value, value).map((row) => `INSERT INTO t (a, "b c") VALUES (${row.join()})`),
  value.map((one) => `INSERT INTO t (a) VALUES (${one})`),
  fc.constantFrom('DELETE FROM p', 'INSERT INTO p VALUES (1)', 'DELETE FROM t'),
)

it('changes a table as libSQL does, unless that leaves it broken', { tags: ['slow'] }, () =>
  fc.assert(
    fc.property(
      definition,
      fc.constantFrom('', ', CHECK (id > 0)', ' -- note\n'),
      fc.array(step, { maxLength: 10 }),
      async (first, end, steps) => {
        await using ours = openTestSql()
        using stack = new DisposableStack()
        const theirs = await stack.adopt(createClient({ url: ':memory:' }), (client) => client.close()).transaction()
        const schema = `CREATE TABLE p (id INTEGER PRIMARY KEY); INSERT INTO p VALUES (1);
        CREATE TABLE t (id INTEGER PRIMARY KEY, /* ( */ a ${first} , "b c" DEFAULT (1 + 2)${end})`
        // Whether a whole REAL becomes an integer with its column's new type depends on the version of SQLite that stored it.
        let hasLeftReal = false
        const shown = (row) => (hasLeftReal ? row.replaceAll('.0|', '|') : row)
        const stateOf = async (sql) => [await column(sql, TEXTS), (await column(sql, ROWS)).map(shown)]
        for (const sql of [ours, theirs]) await sql.executeMultiple(schema)
        for (const text of steps) {
          hasLeftReal ||= text.startsWith('ALTER') && (await column(theirs, TEXTS)).join().includes(' real')
          await theirs.execute('SAVEPOINT step')
          let expected = await codeOf(theirs.execute(text))
          if ((await column(theirs, 'PRAGMA integrity_check'))[0] !== 'ok') {
            await theirs.execute('ROLLBACK TO step')
            await theirs.execute('PRAGMA writable_schema = RESET')
            expected = 'SQLITE_ERROR'
          }
          await theirs.execute('RELEASE step')
          expect(await codeOf(ours.execute(text)), text).toBe(expected)
          expect(await stateOf(ours), text).toEqual(await stateOf(theirs))
        }
      },
    ),
    { numRuns: sized(40, 2_000) },
  ),
)

it.each(['', 'STRICT', 'WITHOUT ROWID'])(
  'keeps the values of rows that are older than their column, and runs no trigger: %s',
  async (kind) => {
    await using sql = openTestSql()
    await sql.executeMultiple(`CREATE TABLE t (id INTEGER PRIMARY KEY) ${kind}; INSERT INTO t VALUES (1); CREATE VIEW broken AS SELECT * FROM gone;
    ALTER TABLE t ADD a TEXT DEFAULT 'old'; ALTER TABLE t ADD b TEXT;
    CREATE TRIGGER frozen BEFORE UPDATE ON t BEGIN SELECT RAISE(ABORT, 'frozen'); END`)
    await expect(sql.execute(alter('b', "TEXT NOT NULL DEFAULT 'new'"))).rejects.toThrow('NULL value in t.b')
    await sql.batch([alter('b', "TEXT DEFAULT 'new'"), alter('a', 'TEXT DEFAULT CURRENT_TIME'), 'INSERT INTO t (id, a) VALUES (2, 2)'])
    expect(await column(sql, 'SELECT json_array(a, b) FROM t')).toEqual(['["old",null]', '["2","new"]'])
  },
)

it('finds the end of a column behind the commas at which libSQL fails', async () => {
  await using sql = openTestSql()
  await sql.batch(["CREATE TABLE t (a numeric(10, 2) /* ), */ DEFAULT ',)', b -- (,\n)", alter('a', 'text'), alter('b', 'real')])
  expect(await column(sql, TEXTS)).toEqual(['CREATE TABLE t (a text, b real)'])
})

it.each([
  [alter('a', 'text UNIQUE'), 'another index or layout'],
  [alter('u', 'text'), 'another index or layout'],
  [alter('a', 'text COLLATE NOCASE'), 'another index or layout'],
  [alter('id', 'int PRIMARY KEY'), 'another index or layout'],
  [alter('id', 'integer PRIMARY KEY AUTOINCREMENT'), 'another index or layout'],
  [alter('a', 'AS (1)'), 'another index or layout'],
  [alter('a', 'integer'), 'TEXT value in t.a'],
  [alter('a', 'text CHECK (a = 0)'), 'CHECK constraint failed'],
  [alter('a', "text CHECK (a < date('now'))"), 'current time'],
  [alter('a', 'text CHECK (_mosaik_bytes())'), '_mosaik_bytes'],
  [alter('a', 'text /*_mosaik key 00*/ NULL'), 'belong to Mosaik'],
  [alter('a', 'text, b'), 'one column'],
  [alter('a', 'text) --'), 'one column'],
  [alter('a', "text DEFAULT 'x"), 'one column'],
  [alter('a', 'text DEFAULT'), 'syntax error'],
  [alter('b', 'text'), 'no such column'],
  [alter('a', 'text', 'gone'), 'no such table'],
  [alter('a', 'text', 'seen'), 'ordinary table'],
  [alter('note', 'text', '_mosaik'), 'ordinary table'],
  ['ALTER TABLE t ALTER COLUMN a TO b text', 'RENAME COLUMN'],
])('refuses %s, and changes nothing even if the command continues', (text, message) => {
  const machine = opened(`CREATE TABLE t (id INTEGER PRIMARY KEY, a text, u text UNIQUE); CREATE INDEX i ON t (a);
    CREATE VIEW seen AS SELECT a FROM t; INSERT INTO t (a) VALUES ('1')`)
  const before = machine.query(TEXTS)
  const reply = machine.run((db) => {
    expect(() => db.exec(text)).toThrow(message)
  })
  expect(reply).toBeUndefined()
  expect(machine.query(TEXTS)).toEqual(before)
  expect(machine.query('PRAGMA integrity_check')).toEqual(['ok'])
})

it('works in transactions and migrations on all members, and is undone with them', { tags: ['slow'] }, () =>
  withPods(async ({ start, wait }) => {
    const pods = await start()
    const [{ sql }] = pods
    await sql.executeMultiple('CREATE TABLE p (id PRIMARY KEY); CREATE TABLE t (a, b REFERENCES p); INSERT INTO t VALUES (1, NULL)')
    await expect(sql.migrate([alter('a', 'REFERENCES p')])).rejects.toThrow('FOREIGN KEY')
    await expect(sql.batch([alter('a', 'NOT NULL'), 'nonsense'])).rejects.toThrow('syntax error')
    await sql.execute('INSERT INTO t DEFAULT VALUES')
    await sql.migrate(['DELETE FROM t', alter('a', 'REFERENCES p DEFERRABLE INITIALLY DEFERRED'), 'DELETE FROM p'])
    const tx = await pods[3].sql.transaction()
    await tx.batch([alter('b', 'DEFAULT 5'), 'INSERT INTO t (a) VALUES (1)', 'INSERT INTO p VALUES (1)'])
    await tx.commit()
    expect(await codeOf(sql.execute('INSERT INTO t (a) VALUES (2)'))).toBe('SQLITE_CONSTRAINT')
    await wait(30_000)
    for (const pod of pods) expect(await column(pod.sql, 'SELECT a || b FROM t')).toEqual(['15'])
  }),
)
