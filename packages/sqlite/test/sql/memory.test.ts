import { DatabaseSync } from 'node:sqlite'
import { expect, it, vi } from 'vitest'
import { rowHeapBytes, rowObjectBytes } from '../../src/logic/row-sizes.ts'
import { StatementRunner } from '../../src/driver/statement-runner.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

const counted = (count, values) =>
  `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count}) SELECT ${values} FROM n`

// The figures are the growth of Node 26's heap for each of 20 000 such rows.
it.each([
  ['1', 88, 360],
  ['0.5', 152, 424],
  ["x'0001'", 888, 1_160],
  ["'abcdefgh12345'", 216, 488],
  ["'абвгдежзийклмноп12345'", 344, 616],
])('counts a row with four times %s about as much as it takes', (value, ...measured) => {
  using db = new DatabaseSync(':memory:')
  const row = db.prepare(`SELECT ${['a', 'b', 'c', 'd'].map((name) => `${value} AS ${name}`).join()}`).get()
  for (const [i, bytes] of [Object.values(row), row].map(rowHeapBytes).entries())
    expect(bytes / measured[i]).toSatisfy((x) => x >= 1 && x < 1.25)
})

it("keeps none of a command's rows beyond a large reply, and still counts them as release 0.10 does", () =>
  withPods(async ({ add }) => {
    const { sql } = await add('a', { replicas: 1, groups: { compatibleWith: '0.14' } })
    await sql.execute('CREATE TABLE t (v)')
    using runs = vi.spyOn(StatementRunner.prototype, 'execute')
    await sql.migrate([`INSERT INTO t ${counted(1_000, 'i')} RETURNING zeroblob(1023)`])
    expect(Math.max(...runs.mock.results.map(({ value }) => value?.rows?.length ?? 0))).toBe(65)
    // A row counts 56 bytes beside its blob.
    const migrate = (bytes) => codeOf(sql.migrate([counted(128, `zeroblob(${bytes})`)]))
    expect([await migrate(2 ** 20 - 55), await migrate(2 ** 20 - 56)]).toEqual(['SQLITE_TOOBIG', 'ok'])
  }))

it("keeps none of a migration's rows beyond its limit at level 7", () =>
  withPods(async ({ start }) => {
    const [{ sql }] = await start(1)
    using runs = vi.spyOn(StatementRunner.prototype, 'execute')
    expect(await codeOf(sql.migrate([counted(5_000, 'zeroblob(1023)')]))).toBe('SQLITE_TOOBIG')
    expect(Math.max(...runs.mock.results.map(({ value }) => value?.rows?.length ?? 0))).toBe(1_025)
  }))

it('ends the read of a client as soon as it cannot be sent, also in a transaction', () =>
  withPods(async ({ start }) => {
    const [member, client] = await start(1)
    const large = counted(17, 'zeroblob(1e6)')
    expect(await column(member.sql, large)).toHaveLength(17)
    using tx = await client.sql.transaction()
    for (const on of [client.sql, tx])
      await expect(on.execute(counted(40, 'zeroblob(1e6)'))).rejects.toThrow(/SQLITE_TOOBIG.*first 17 rows/)
  }))

// The figures are the growth of Node 26's heap for each such row.
it.each([
  [1, 208],
  [5, 344],
  [8, 561],
  [12, 970],
  [22, 3_217],
  [100, 12_436],
  [1_500, 196_741],
])('counts the object of a row with %i columns about as much as it takes', (width, measured) => {
  expect(rowObjectBytes(Array(width).fill(1), false) / measured).toSatisfy((x) => x >= 1 && x < 1.25)
})

it('counts neither the comments of a script nor the semicolons in its texts', { tags: ['slow'] }, async () => {
  await using sql = openTestSql()
  const semicolons = 'a;'.repeat(500_000)
  await sql.executeMultiple(`CREATE TABLE t (v); /* ${'x'.repeat(2 ** 24)} */ INSERT INTO t VALUES ('${semicolons}')${';'.repeat(500_000)}`)
  expect(await column(sql, 'SELECT length(v) FROM t')).toEqual([semicolons.length])
})
