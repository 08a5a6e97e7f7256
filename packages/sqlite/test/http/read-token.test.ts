import { seededPrng } from '@mosaik/core'
import { groupKey, readKeyOf } from '@mosaik/node'
import { expect, it } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { openSql, type SqlClient } from '../../src/index.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { key, withPods } from '../sql/pods.ts'
import { batch, chain, execute, streamOn, token } from './support.ts'

/** The requests of `support.ts` have `token`, so that is the one that only reads here. */
const tokens = { token: 'the-token-that-may-write', readToken: token }
const SCHEMA = `CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, v); CREATE INDEX by_v ON t (v); INSERT INTO t (v) VALUES (1), (2);
  CREATE VIEW seen AS SELECT * FROM t; CREATE TRIGGER through INSTEAD OF DELETE ON seen BEGIN DELETE FROM t; END;
  CREATE VIRTUAL TABLE words USING fts5 (text); INSERT INTO words VALUES ('one'); INSERT INTO words VALUES ('two')`
const WRITES = [
  ...['DELETE FROM t', 'DELETE FROM seen', 'UPDATE t SET v = 0 RETURNING v', 'REPLACE INTO t VALUES (1, 9)', 'DELETE FROM sqlite_sequence'],
  ...[
    'DROP VIEW seen',
    'CREATE TABLE u AS SELECT 1',
    'CREATE TEMP VIEW t AS SELECT 0 AS v',
    'ALTER TABLE t RENAME TO u',
    'ANALYZE',
    'REINDEX',
  ],
  ...['VACUUM', "ATTACH ':memory:' AS other", "INSERT INTO words (words) VALUES ('optimize')", 'DELETE FROM _mosaik'],
  ...[
    'PRAGMA user_version = 7',
    'PRAGMA user_version(7)',
    'PRAGMA main."user_version"(7)',
    'PRAGMA [application_id](7)',
    'PRAGMA schema_version(7)',
  ],
  ...['PRAGMA optimize', 'PRAGMA optimize(65534)', 'PRAGMA incremental_vacuum', 'PRAGMA writable_schema(1)', 'PRAGMA query_only(1)'],
  ...['PRAGMA case_sensitive_like(1)', 'PRAGMA wal_checkpoint(TRUNCATE)', 'PRAGMA max_page_count(1)', 'PRAGMA ignore_check_constraints(1)'],
  ...[
    'SELECT * FROM pragma_optimize(65534)',
    'SELECT * FROM pragma_user_version(7)',
    "SELECT load_extension('none')",
    'SELECT optimize(words) FROM words',
  ],
]
const DISGUISES: ((sql: string) => string)[] = [
  (sql) => sql,
  (sql) => `WITH a AS (SELECT 1) ${sql}`,
  (sql) => `WITH "SELECT" AS (SELECT ')') ${sql}`,
  (sql) => `WITH a AS (${sql}) SELECT * FROM a`,
  (sql) => `WITH "_mosaik a" AS (${sql}) SELECT * FROM "_mosaik a"`,
  (sql) => `/* SELECT */ ${sql.toLowerCase()}`,
  (sql) => `-- SELECT\n;${sql.replaceAll(' ', '/**/')}`,
  (sql) => `SELECT 1; ${sql}`,
  (sql) => `EXPLAIN ${sql}`,
]
const ROUTES: ((sql: string) => unknown[])[] = [
  (sql) => [execute(sql)],
  (sql) => [{ type: 'sequence', sql }],
  (sql) => [{ type: 'describe', sql }],
  (sql) => [batch(chain('BEGIN IMMEDIATE', sql, 'COMMIT'))],
  (sql) => [batch(chain('BEGIN TRANSACTION READONLY', sql, 'COMMIT'))],
  (sql) => [batch(chain('PRAGMA foreign_keys = OFF', 'BEGIN', sql, 'COMMIT', 'PRAGMA foreign_keys = ON'))],
  (sql) => ['BEGIN', 'SAVEPOINT s', sql, 'RELEASE s', 'COMMIT'],
  (sql) => [
    { type: 'store_sql', sql_id: 1, sql },
    { type: 'execute', stmt: { sql_id: 1 } },
  ],
]

async function stateOf(sql: SqlClient): Promise<unknown> {
  const tables = ['sqlite_schema', 't', 'sqlite_sequence', 'words_data'].map((name) => `SELECT * FROM ${name}`)
  const settings = ['PRAGMA user_version', 'PRAGMA application_id', "SELECT 'a' LIKE 'A'"]
  return (await sql.batch([...tables, ...settings], 'read')).map(({ rows }) => rows.map((row) => Array.from(row)))
}

it('changes nothing for a token that only reads, however a statement hides its write', { tags: ['slow'] }, () =>
  withPods(async ({ start, add, kill, wait }) => {
    const pods = await start()
    let replicas = pods.slice(0, 3)
    await pods[0].sql.executeMultiple(SCHEMA)
    const { network } = await add('reader')
    const withReadKey = sqlHandler(openSql(network, { key: groupKey(readKeyOf(key)) }), { token })
    const expected = await stateOf(pods[0].sql)
    const prng = seededPrng('hidden writes')
    const pick = <T>(all: readonly T[]): T => all[prng.uint32() % all.length]

    for (const hasFailedOver of [false, true]) {
      if (hasFailedOver) kill(replicas.find((pod) => pod.sql.group.isLeader)!)
      if (hasFailedOver) replicas = replicas.filter((pod) => !pod.sql.group.isLeader)
      await wait(20_000)
      const handlers = [withReadKey, ...replicas.map((pod) => sqlHandler(pod.sql, tokens))]
      const committed = replicas[0].sql.group.committed.value
      expect(committed).toBeGreaterThan(0)
      for (const write of WRITES)
        for (const disguise of [DISGUISES[0], pick(DISGUISES), pick(DISGUISES), pick(DISGUISES)])
          await streamOn(pick(handlers)).send(...pick(ROUTES)(disguise(write)), { type: 'close' })
      for (const handler of handlers)
        expect(await streamOn(handler).send('DELETE FROM seen', 'SELECT v FROM seen')).toEqual(['ERR_NOT_ALLOWED', ['1', '2']])
      // A balancer may send each request of a transaction to another node.
      const stream = streamOn(...handlers)
      for (const [sql, outcome] of [
        ['BEGIN', 'ok'],
        ['SELECT v FROM t', ['1', '2']],
        ['DELETE FROM t', 'ERR_NOT_ALLOWED'],
        ['COMMIT', 'ok'],
      ])
        expect(await stream.send(sql)).toEqual([outcome])
      expect(replicas[0].sql.group.committed.value).toBe(committed)
      for (const pod of replicas) expect(await stateOf(pod.sql)).toEqual(expected)
    }
    expect((await replicas[0].sql.execute('DELETE FROM t')).rowsAffected).toBe(2)
  }),
)

it("does not let a reader continue a writer's stream", async () => {
  await using sql = openTestSql()
  await sql.execute('CREATE TABLE t (v)')
  const [writing, reading] = [streamOn(sqlHandler(sql, { token })), streamOn(sqlHandler(sql, tokens))]
  await writing.send('BEGIN', 'INSERT INTO t VALUES (1)')
  reading.baton = writing.baton
  expect(await reading.send('INSERT INTO t VALUES (2)', 'COMMIT')).toEqual(['SQLITE_BUSY', 'ERR_UNKNOWN'])
  expect(await writing.send('COMMIT', 'SELECT v FROM t')).toEqual(['ok', ['1']])
})

it('holds a limited number of open transactions for readers', { tags: ['slow'] }, async () => {
  await using sql = openTestSql()
  const handler = sqlHandler(sql, { readToken: token })
  const streams = Array.from({ length: 1_025 }, () => streamOn(handler))
  for (const stream of streams) await stream.send('BEGIN')
  expect([await streams[0].send('SELECT 1'), await streams[1_024].send('SELECT 1')]).toEqual([[['1']], ['SQLITE_BUSY']])
})

it('refuses a read token that is too short, or that may also write', async () => {
  await using sql = openTestSql()
  expect(() => sqlHandler(sql, { token, readToken: 'short' })).toThrow(/^readToken must be/)
  expect(() => sqlHandler(sql, { token, readToken: ['another-token-that-reads', token] })).toThrow('so it could write')
  expect(() => sqlHandler(sql, {})).toThrow(/^token must be/)
})
