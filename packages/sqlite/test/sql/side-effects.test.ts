/** Functions that change a member's file or connection from within a read. */
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'

const NAMES = ['"_mosaik x"', '[_mosaik AFTER INSERT t]', "'_mosaik x'", '`_mosaik x`']

it.each(NAMES)("a CTE called %s does not pass for one of Mosaik's triggers", async (name) => {
  await using sql = openTestSql()
  await sql.executeMultiple('CREATE TABLE t (v); CREATE VIRTUAL TABLE f USING fts4 (text)')
  for (const text of ['one', 'two']) await sql.execute('INSERT INTO f VALUES (?)', [text])
  const within = (query) => sql.execute(`WITH ${name} AS (${query}) SELECT * FROM ${name}`)
  await expect(within('SELECT optimize(f) FROM f LIMIT 1')).rejects.toThrow()
  await expect(within('SELECT _mosaik_added(1)')).rejects.toThrow('belong to Mosaik')
  expect((await within('SELECT count(*) FROM f_segdir')).rows[0][0]).toBe(2)
  await sql.execute("INSERT INTO t VALUES ('_mosaik x')")
})

it('fts3_tokenizer, which handles native pointers, is refused in reads and writes', async () => {
  await using sql = openTestSql()
  await sql.execute('CREATE TABLE t (v)')
  for (const text of [
    'SELECT FTS3_TOKENIZER(?)',
    'INSERT INTO t VALUES (fts3_tokenizer(?))',
    'WITH "_mosaik x" AS (SELECT fts3_tokenizer(?)) INSERT INTO t SELECT * FROM "_mosaik x"',
  ])
    await expect(sql.execute(text, ['porter'])).rejects.toThrow('built-in tokenizer')
})
