import { expect, it, onTestFinished, vi } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { codeOf, column, withPods } from './pods.ts'

it('gives each test an empty database, until it is disposed of', async () => {
  await using first = openTestSql({ intMode: 'bigint' })
  const second = openTestSql()
  await first.executeMultiple('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
  expect(await column(first, 'SELECT v FROM t')).toEqual([1n])
  await expect(second.execute('SELECT v FROM t')).rejects.toThrow('no such table')
  await second[Symbol.asyncDispose]()
  await second[Symbol.asyncDispose]()
  expect([await codeOf(second.execute('SELECT 1')), await codeOf(second.reconnect().execute('SELECT 1'))]).toEqual([
    'CLIENT_CLOSED',
    'ERR_CLOSED',
  ])
  expect(() => first.group).toThrow('has no group')
  for (const name of ['key', 'intMode']) expect(() => openTestSql({ [name]: 'x' })).toThrow(name)
})

it('gives the results and the refusals of a group', async () => {
  async function outcomesOn(sql) {
    const outcomes = []
    for (const call of [
      'CREATE TABLE t (v UNIQUE)',
      'INSERT INTO t VALUES (1), (2.0) RETURNING *',
      'INSERT INTO t VALUES (1)',
      'INSERT INTO t VALUES (3) RETURNING zeroblob(70000)',
      { sql: 'INSERT INTO t VALUES (?)', args: [new Uint8Array(2 ** 24)] },
      "INSERT INTO t VALUES (date('now', 'localtime'))",
      'SELECT name FROM sqlite_schema',
      "ATTACH ':memory:' AS other",
      'PRAGMA foreign_keys = OFF',
      'PRAGMA foreign_keys',
      'BEGIN',
    ])
      outcomes.push(await sql.execute(call).then(JSON.stringify, String))
    return outcomes
  }
  await using sql = openTestSql()
  const outcomes = await outcomesOn(sql)
  await withPods(async ({ start }) => expect(await outcomesOn((await start(1))[0].sql)).toEqual(outcomes))
})

it('lets transactions take turns under fake timers, and follows the fake date', async () => {
  vi.useFakeTimers({ now: new Date('2001-02-03') })
  onTestFinished(() => void vi.useRealTimers())
  await using sql = openTestSql()
  await sql.execute('CREATE TABLE t AS SELECT 0 AS n, date() AS day')
  async function increment() {
    using tx = await sql.transaction()
    await tx.execute('UPDATE t SET n = ?', [(await column(tx, 'SELECT n FROM t'))[0] + 1])
    await tx.commit()
  }
  await Promise.all([increment(), increment(), sql.execute('UPDATE t SET n = n + 1')])
  expect(Array.from((await sql.execute('SELECT n, day, date() FROM t')).rows[0])).toEqual([3, '2001-02-03', '2001-02-03'])
})

it('lets the event loop run while a program polls it', async () => {
  await using sql = openTestSql()
  let hasTurned = false
  setImmediate(() => (hasTurned = true))
  for (let i = 0; i < 2_000; i++) await sql.execute('SELECT 1')
  expect(hasTurned).toBe(true)
})

it('survives an insert across the end of AUTOINCREMENT', async () => {
  await using sql = openTestSql()
  await sql.executeMultiple('CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t VALUES (1)')
  await expect(sql.execute('INSERT INTO t VALUES (9223372036854775807), (NULL)')).rejects.toThrow('last id')
  await sql.execute('INSERT INTO t VALUES (NULL)')
  expect(await column(sql, 'SELECT id FROM t')).toEqual([1, 2])
})
