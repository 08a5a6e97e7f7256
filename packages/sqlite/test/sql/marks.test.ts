import { MUST_SUCCEED } from '@mosaik/core/internal'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'

it.each([
  ['a comment', `INSERT INTO t ${MUST_SUCCEED} VALUES (1, '')`, 0],
  ['a string', `INSERT INTO t VALUES (1, '${MUST_SUCCEED}')`, 1],
])('a failed statement ends its transaction only if the mark is a comment: %s', async (_, statement, rows) => {
  const sql = openTestSql()
  await sql.execute('CREATE TABLE t (id PRIMARY KEY, v)')
  using tx = await sql.transaction()
  await tx.execute("INSERT INTO t VALUES (1, '')")
  await expect(tx.execute(statement)).rejects.toThrow('UNIQUE')
  await tx.commit().catch(() => {})
  expect((await sql.execute('SELECT * FROM t')).rows).toHaveLength(rows)
})
