/** Writes that reach a recursion or a search through a view or a trigger. */
import { expect, it, vi } from 'vitest'
import { GuardedConnection } from '../../src/driver/connection.ts'
import { SqlMember } from '../../src/sql/driver/machine.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const COUNTING = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3) SELECT count(*) AS v FROM n'
const SCHEMA = `CREATE TABLE t (v); CREATE TABLE log (v); CREATE TABLE ranks (rank, ranks); INSERT INTO t VALUES (0);
  CREATE VIRTUAL TABLE words USING fts5 (body); CREATE VIEW counted AS ${COUNTING}`
const logging = (query) => `CREATE TRIGGER logs AFTER INSERT ON t BEGIN INSERT INTO log SELECT count(*) FROM (${query}); END`
const INSERT = 'INSERT INTO t VALUES (1)'
const typesOf = (queries) => queries.mock.calls.map(([[type]]) => type).filter((type) => type !== 'read')

it.each([
  [logging(COUNTING), INSERT, ['rehearse']],
  [logging('SELECT * FROM counted'), INSERT, ['rehearse']],
  [logging("SELECT 1 FROM words WHERE body MATCH 'a'"), INSERT, ['rehearse']],
  [logging("SELECT 1 FROM words WHERE words = 'a'"), INSERT, ['rehearse']],
  [logging("SELECT 1 FROM words('a') ORDER BY rank"), INSERT, ['rehearse']],
  ['', 'UPDATE t SET v = (SELECT v FROM counted)', ['rehearse']],
  ['', 'INSERT INTO t SELECT v FROM counted', ['probe', 'rehearse']],
  ['', 'CREATE TABLE copy AS SELECT v FROM counted', ['probe', 'rehearse']],
  ['', "DELETE FROM words WHERE words MATCH 'a' AND rowid IN counted", ['probe', 'rehearse']],
  [
    `CREATE TABLE parent (id PRIMARY KEY); CREATE TABLE child (id REFERENCES parent ON DELETE CASCADE);
      CREATE TRIGGER logs AFTER DELETE ON child BEGIN INSERT INTO log SELECT v FROM counted; END`,
    'DELETE FROM parent',
    ['rehearse'],
  ],
  ['', "DELETE FROM words WHERE words MATCH 'a'", ['probe']],
  [logging(COUNTING), 'DELETE FROM t', []],
  [logging('SELECT rank, ranks FROM ranks'), INSERT, []],
  ['CREATE TRIGGER syncs AFTER DELETE ON t BEGIN DELETE FROM words WHERE rowid = old.rowid; END', 'DELETE FROM t', []],
  [`${logging(COUNTING)}; DROP TRIGGER logs`, INSERT, []],
])('after %s, %s needs the queries %j', async (schema, write, expected) => {
  await using sql = openTestSql()
  await sql.executeMultiple(`${SCHEMA}; ${schema}`)
  using queries = vi.spyOn(SqlMember.prototype, 'query')
  await sql.execute(write)
  expect(typesOf(queries)).toEqual(expected)
})

it.each([
  ['batch', (sql, statements) => sql.batch(statements), 'rehearse'],
  ['script', (sql, statements) => sql.executeMultiple(statements.join(';')), 'examine'],
  ['migration', (sql, statements) => sql.migrate(statements), 'examine'],
])('a %s that creates the trigger itself is tried, and stored once', async (_, call, query) => {
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  using queries = vi.spyOn(SqlMember.prototype, 'query')
  using trials = vi.spyOn(GuardedConnection.prototype, 'beginTrial')
  await call(sql, [INSERT, logging(COUNTING), INSERT])
  expect([typesOf(queries).at(-1), trials.mock.calls.length > 0]).toEqual([query, true])
  expect(await column(sql, 'SELECT count(*) FROM t UNION ALL SELECT count(*) FROM log')).toEqual([3, 1])
})

it('no member enters a recursion in a probe, on which the client would give up', async () => {
  await using sql = openTestSql()
  await sql.executeMultiple(`${SCHEMA}; CREATE VIEW endless AS ${COUNTING.replace('WHERE i < 3', '')}`)
  const { query } = SqlMember.prototype
  using _ = vi.spyOn(SqlMember.prototype, 'query').mockImplementation(function (sent, tally) {
    if (sent[0] === 'rehearse') throw new Error('the replica hangs')
    return query.call(this, sent, tally)
  })
  await expect(sql.execute('INSERT INTO t SELECT v FROM endless')).rejects.toThrow('the replica hangs')
})

const STALE = `CREATE TABLE t (v); CREATE TABLE log (v); CREATE TABLE posts (id INTEGER PRIMARY KEY, body);
  CREATE VIRTUAL TABLE search USING fts5 (body, content = 'posts', content_rowid = 'id');
  INSERT INTO search (rowid, body) VALUES (1, 'red hat'), (2, 'blue hat');
  INSERT INTO search (search, rowid, body) VALUES ('delete', 1, 'red cap')`

it('a write that meets a stale index in a trigger of another client fails alone, while a replica is down', { tags: ['slow'] }, () =>
  withPods(async ({ start, kill, wait }) => {
    const [a, b, c, x] = await start()
    await a.sql.executeMultiple(STALE)
    for (const { sql } of [b, x]) await sql.execute(INSERT)
    kill(c)
    await wait(10_000)
    await a.sql.execute(logging("SELECT max(rank) FROM search WHERE search MATCH 'hat'"))
    for (const call of [() => x.sql.execute(INSERT), () => b.sql.executeMultiple(INSERT), () => x.sql.migrate([INSERT])]) {
      expect(await codeOf(call())).toBe('SQLITE_CORRUPT')
      await wait(10_000)
    }
    for (const { sql } of [a, b]) await sql.execute('UPDATE t SET v = v + 1')
    expect(await column(x.sql, 'SELECT v FROM t')).toEqual([3, 3])
  }),
)

it.each([
  ['0.14', '?seed', 1],
  [undefined, 'a seed of 0.14', 1],
  [undefined, '?seed', 0],
])('with compatibleWith %s, a write with %s stores %d rows', (compatibleWith, seed, rows) =>
  withPods(async ({ add }) => {
    const { sql } = await add('a', { replicas: 1, groups: { compatibleWith } })
    await sql.executeMultiple(`${SCHEMA}; ${logging(COUNTING)}`)
    const { reply } = await sql.group.execute(['script', ['other', 1], [[INSERT, [], 0, seed]]])
    expect(reply).toEqual(rows === 0 ? 'untried' : { results: [] })
    expect(await column(sql, 'SELECT count(*) FROM log')).toEqual([rows])
  }),
)
