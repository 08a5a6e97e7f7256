import { expect, it } from 'vitest'
import { column, withPods } from './pods.ts'

const migrationOf = (bytes) => ['CREATE TABLE t (v)', `INSERT INTO t VALUES (1), (2) RETURNING zeroblob(${bytes / 2})`]
const tables = (sql) => column(sql, 'SELECT name FROM sqlite_schema')

/** Runs `work` on a replica, and then on a client of another database. */
async function onBoth(work) {
  for (const index of [0, 1]) await withPods(async ({ start }) => work((await start(1))[index].sql))
}

it('returns the rows of a migration that exceed the limit of an ordinary write', () =>
  onBoth(async (sql) => {
    const [, { rows }] = await sql.migrate(migrationOf(1_000_000))
    expect(rows.map((row) => row[0].byteLength)).toEqual([500_000, 500_000])
    expect(await column(sql, 'SELECT v FROM t')).toEqual([1, 2])
  }))

it('refuses a migration whose rows exceed 1 MiB, and neither applies nor records it', () =>
  onBoth(async (sql) => {
    await tables(sql)
    const refusal = { code: 'SQLITE_TOOBIG', message: expect.stringContaining('the migration is not applied') }
    await expect(sql.migrate(migrationOf(1_100_000))).rejects.toMatchObject(refusal)
    await expect(sql.migrate(migrationOf(1_100_000))).rejects.toMatchObject(refusal)
    expect(await tables(sql)).toEqual([])
  }))

it('returns a result for each statement of a long migration', { tags: ['slow'] }, () =>
  withPods(async ({ start }) => {
    const [, { sql }] = await start(1)
    const results = await sql.migrate(['CREATE TABLE t (v)', ...Array(70_000).fill('INSERT INTO t VALUES (1)')])
    expect(results.at(-1)).toMatchObject({ rowsAffected: 1, lastInsertRowid: 70_000n })
  }),
)

it.each([70_000, 1_100_000])('at level 6, applies a migration that returns %d bytes, and drops them as 0.14 does', (bytes) =>
  withPods(async ({ add }) => {
    const { sql } = await add('a', { replicas: 1, groups: { compatibleWith: '0.14' } })
    expect((await sql.migrate(migrationOf(bytes))).map(({ rows }) => rows)).toEqual([[], []])
    expect(await column(sql, 'SELECT v FROM t')).toEqual([1, 2])
  }),
)
