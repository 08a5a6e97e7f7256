import { tracingChannel } from 'node:diagnostics_channel'
import { expect, it, onTestFinished } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'

function record(name, describe, into) {
  const subscribers = { asyncEnd: (trace) => void into.push(`${describe(trace)}${trace.error ? ` ${trace.error.code}` : ''}`) }
  tracingChannel(name).subscribe(subscribers)
  onTestFinished(() => tracingChannel(name).unsubscribe(subscribers))
}

it('traces statements without their arguments, and transactions with their outcome', async () => {
  const [statements, transactions] = [[], []]
  record('mosaik.sql.statement', (trace) => `${trace.transaction ? 'in a transaction: ' : ''}${trace.statements.join('; ')}`, statements)
  record('mosaik.sql.transaction', ({ mode, result }) => `${mode} ${result}`, transactions)
  await using sql = openTestSql()
  const TABLE = 'CREATE TABLE t (id INTEGER PRIMARY KEY, parent REFERENCES t DEFERRABLE INITIALLY DEFERRED)'
  const INSERT = 'INSERT INTO t VALUES (?, ?)'
  await sql.migrate([TABLE])
  await sql.batch([[INSERT, [1, null]], 'SELECT 1'])
  await sql.execute(INSERT, [1, null]).catch(() => {})
  await sql.executeMultiple('SELECT 2; SELECT 3')
  for (const [id, parent, end] of [
    [2, 1, 'commit'],
    [3, 1, 'rollback'],
    [4, 9, 'commit'],
  ]) {
    // prettier-ignore
    using transaction = await sql.transaction()
    await transaction.execute(INSERT, [id, parent])
    await transaction[end]().catch(() => {})
  }
  sql.close()
  await sql.transaction('read').catch(() => {})
  expect(statements).toEqual([
    TABLE,
    `${INSERT}; SELECT 1`,
    `${INSERT} SQLITE_CONSTRAINT`,
    'SELECT 2; SELECT 3',
    ...Array(3).fill(`in a transaction: ${INSERT}`),
  ])
  expect(transactions).toEqual(['write commit', 'write rollback', 'write undefined SQLITE_CONSTRAINT', 'read undefined CLIENT_CLOSED'])
})
