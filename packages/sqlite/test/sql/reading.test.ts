import { DatabaseSync } from 'node:sqlite'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { StatementCompiler } from '../../src/driver/compiler.ts'
import { parameterNames } from '../../src/logic/sql-text.ts'
import { EVERYTHING, opened } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const HIDDEN_DELETE = "WITH a AS (SELECT $x(')) DELETE FROM t --')"

it.each([
  ['DELETE FROM plain', true],
  ["WITH a AS (SELECT $x(')) DELETE FROM plain --')", true],
  ["INSERT INTO search VALUES ('a')", true],
  ['UPDATE boxes SET low = 0', true],
  ['CREATE TABLE u (v)', true],
  ['REINDEX', true],
  ['SAVEPOINT a', true],
  ["SELECT * FROM search('fox'), boxes, json_each('[1]'), pragma_table_info('plain')", false],
  ['EXPLAIN DELETE FROM plain', false],
])('without the scanner, SQLite judges whether %s writes', (sql, writes) => {
  const db = new DatabaseSync(`${opened().directory}/other.sqlite`)
  db.exec(`PRAGMA synchronous = OFF; ${EVERYTHING}; CREATE INDEX i ON plain (v)`)
  db.close()
  db.open() // a virtual table compiles its own statements at its first use
  using _ = db
  const run = expect(() => new StatementCompiler(db).compileQuery(sql).all())
  if (writes) run.toThrow('a write in query is refused')
  else run.not.toThrow()
})

it('refuses a write in a query that the scanner takes for a read', () => {
  const machine = opened('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
  // SQLite skips a byte order mark before a token, and the scanner takes it for the start of a name.
  expect(() => machine.query(HIDDEN_DELETE.replace('$', '\ufeff$'))).toThrow('a write in query')
  expect(machine.query('SELECT v FROM t')).toEqual([1])
})

it('finds the parameters that SQLite finds', async () => {
  using db = new DatabaseSync(':memory:')
  const suffix = fc
    .array(fc.constantFrom("'", '"', '--', '/*', ';', '[', '(', ':b'), { maxLength: 3 })
    .map((parts) => `(${parts.join('')})`)
  const parameter = fc.tuple(
    fc.constantFrom('$', ':', '@', '#'),
    fc.constantFrom('a', 'é$', 'a::b', '::a'),
    fc.oneof(suffix, fc.constant('')),
  )
  const value = fc.oneof(
    parameter.map((parts) => parts.join('')),
    fc.constantFrom("':c'", '1 AS a$b', "'a' LIKE@n", '/* $d */ 1'),
  )
  await fc.assert(
    fc.property(fc.array(value, { minLength: 1 }), (values) => {
      const sql = `SELECT ${values.join(', ')}`
      const statement = db.prepare(sql)
      statement.setAllowBareNamedParameters(false)
      statement.get(Object.fromEntries(parameterNames(sql).map((name) => [name, 1])))
      expect(statement.expandedSQL).not.toContain('NULL')
    }),
  )
})

it('reads parameters in commands as SQLite does from level 4 on', () => {
  const machine = opened('CREATE TABLE t (v UNIQUE); INSERT INTO t VALUES (1)')
  const semicolon = (db) => db.prepare('SELECT $x(;) AS v').get().v
  expect(machine.apply(semicolon, { level: 3 }).message).toMatch(/exactly one statement.*run Mosaik 0.11/)
  expect(machine.apply(semicolon, { level: 4 })).toBe(null)
  expect(machine.run("WITH a AS (SELECT $x(')) INSERT OR ROLLBACK INTO t VALUES (1) --')").message).toMatch('UNIQUE')
  expect(machine.apply((db) => db.prepare('SELECT $x(--), unixepoch() AS v').get().v, { now: 5_000, seed: '' })).toBe(5)
})

it("sends no command for a batch in the mode 'read', and changes nothing in that mode", () =>
  withPods(async ({ start }) => {
    const [{ sql }] = await start(1)
    await sql.executeMultiple('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
    const commands = vi.spyOn(sql.group, 'execute')
    const unseen = HIDDEN_DELETE.replace('$', '\ufeff$')
    expect((await sql.batch(['SAVEPOINT a', 'SELECT v FROM t', 'RELEASE a'], 'read')).map(({ rows }) => rows.length)).toEqual([0, 1, 0])
    expect(await codeOf(sql.batch([HIDDEN_DELETE], 'read'))).toBe('SQLITE_READONLY')
    await expect(sql.batch(['SAVEPOINT a', unseen], 'read')).rejects.toThrow('a write in query')
    expect(commands).not.toHaveBeenCalled()
    const tx = await sql.transaction('read')
    await expect(tx.batch(['SAVEPOINT a', unseen])).rejects.toThrow('a write in query')
    await tx.commit()
    expect(await column(sql, 'SELECT v FROM t')).toEqual([1])
  }))
