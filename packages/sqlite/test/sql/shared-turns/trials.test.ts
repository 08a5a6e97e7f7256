/** What the transactions of one turn see of each other. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sized } from '../../../../../tools/test/time.ts'
import { openTestSql } from '../../../src/testing/index.ts'
import { codeOf, column } from '../pods.ts'
import { commit, COUNTER, INCREMENT, SHARING } from './support.ts'

const SCHEMA = `CREATE TABLE parents (id INTEGER PRIMARY KEY, name UNIQUE ON CONFLICT ABORT);
  CREATE TABLE children (parent REFERENCES parents DEFERRABLE INITIALLY DEFERRED);
  CREATE TABLE strict_children (parent REFERENCES parents); CREATE VIRTUAL TABLE words USING fts5(word)`
const READS = [
  'SELECT group_concat(id || name) FROM parents',
  'SELECT (SELECT count(*) FROM children) || (SELECT count(*) FROM strict_children)',
  "SELECT count(*) FROM words WHERE words MATCH 'hat'",
  'SELECT count(*) FROM scratch',
  'SELECT * FROM extra',
  "SELECT group_concat(name) FROM sqlite_schema WHERE name LIKE 'extra%'",
]
const STATEMENTS = [
  ...READS,
  "INSERT INTO parents (name) VALUES ('a') RETURNING id",
  "INSERT OR ROLLBACK INTO parents (name) VALUES ('b')",
  "INSERT INTO parents (name) VALUES ('id ' || last_insert_rowid() || changes()) RETURNING name",
  'DELETE FROM parents',
  'INSERT INTO children VALUES (1)',
  'INSERT INTO strict_children VALUES (2)',
  'PRAGMA defer_foreign_keys = ON',
  "INSERT INTO words VALUES ('hat')",
  'CREATE TEMP TABLE scratch AS SELECT 1',
  'CREATE TABLE extra (v)',
  'INSERT INTO extra (v) VALUES (1)',
  'ALTER TABLE extra ADD COLUMN w',
  'DROP TABLE extra',
  'SAVEPOINT s',
  'ROLLBACK TO s',
]

/** Calls all transactions at once, and returns all that they and a later reader see. */
async function play(options, plans) {
  await using sql = openTestSql(options)
  await sql.executeMultiple(SCHEMA)
  const seen = (call) => call.catch(({ message }) => message)
  async function run({ statements, end }) {
    const tx = await sql.transaction()
    const results = []
    for (const statement of statements)
      results.push(await seen(column(statement === 'outer' ? sql : tx, statement === 'outer' ? READS[0] : statement)))
    return [...results, await seen(tx[end]())]
  }
  const results = await Promise.all(plans.map(run))
  for (const read of READS) results.push(await seen(column(sql, read)))
  return results
}

it('transactions see and store the same with and without the option', { tags: ['slow'] }, () => {
  const plan = fc.record({
    statements: fc.array(fc.constantFrom(...STATEMENTS, 'outer'), { maxLength: 4 }),
    end: fc.constantFrom('commit', 'commit', 'commit', 'rollback'),
  })
  const property = fc.asyncProperty(fc.array(plan, { minLength: 8, maxLength: 16 }), async (plans) => {
    expect(await play(SHARING, plans)).toEqual(await play({}, plans))
  })
  return fc.assert(property, { numRuns: sized(20, 1_000), endOnFailure: true })
})

it('a violated deferred key fails only its own transaction, and no other sees its rows', async () => {
  await using sql = openTestSql(SHARING)
  await sql.executeMultiple(`${SCHEMA}; ${COUNTER}`)
  const before = commit(sql, INCREMENT)
  const orphan = codeOf(commit(sql, INCREMENT, 'INSERT INTO children VALUES (9)'))
  const after = commit(sql, INCREMENT, 'SELECT v FROM t')
  expect(await Promise.all([before, orphan, after])).toEqual([[], 'SQLITE_CONSTRAINT', [2]])
})

it('refuses an option that is not a boolean', () => {
  expect(() => openTestSql({ shareCommits: 'yes' })).toThrow('shareCommits')
})
