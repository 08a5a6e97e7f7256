import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { opened } from '../support.ts'
import { column } from './pods.ts'

const SCHEMA = `CREATE TABLE t (id); CREATE TABLE clock ("12:30"); CREATE VIEW wide AS SELECT * FROM t a, t b, t c, t d, t e, t f`

it.each([
  'CREATE TABLE report AS SELECT * FROM t a, t b, t c, t d, t e, t f',
  'CREATE TABLE report AS SELECT * FROM wide',
  'CREATE TABLE report AS SELECT * FROM (SELECT id, ID, id, id, id, id FROM t)',
  'CREATE TABLE report AS SELECT 1, 1, 1, 1, 1, 1',
  'CREATE TABLE report AS SELECT 1 AS "a""b:4", 2 AS "a""b:4", 3 AS "a""b:1", 4 AS "a""b:2", 5 AS "a""b:3", 6 AS "a""b:4"',
  'CREATE TEMP TABLE report AS SELECT * FROM wide',
])('refuses a table whose columns SQLite would name at random: %s', async (statement) => {
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  const refusal = { code: 'SQLITE_ERROR', message: expect.stringContaining('rename them with AS') }
  await expect(sql.batch([statement, 'SELECT 1'])).rejects.toMatchObject(refusal)
  using tx = await sql.transaction()
  await expect(tx.execute(statement)).rejects.toMatchObject(refusal)
})

it.each([
  ['SELECT * FROM t a, t b, t c, t d, t e', ['id', 'id:1', 'id:2', 'id:3', 'id:4']],
  ['SELECT *, 1 AS "port:8080" FROM clock', ['12:30', 'port:8080']],
  ['SELECT id FROM wide', ['id']],
])('keeps the names that are the same on all members: %s', async (query, names) => {
  await using sql = openTestSql()
  await sql.executeMultiple(`${SCHEMA}; CREATE TABLE report AS ${query}`)
  expect(await column(sql, "SELECT name FROM pragma_table_info('report')")).toEqual(names)
})

it('refuses it in a state machine too, but replays a command of level 6 as it was applied', () => {
  const machine = opened(SCHEMA)
  const statement = 'CREATE TABLE report AS SELECT * FROM wide'
  expect(machine.apply(statement, { level: 7 })).toMatchObject({ code: 'ERR_UNSUPPORTED' })
  expect(machine.apply(statement, { level: 6 })).toBeUndefined()
})
