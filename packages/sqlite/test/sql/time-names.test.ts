/** `current_date` and its siblings are names wherever SQLite expects no expression. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'

const SCHEMA = `CREATE TABLE @ (v); INSERT INTO @ VALUES (1), (2), (3);
  CREATE TABLE t (@ DEFAULT @, w); CREATE INDEX i ON t ("@"); INSERT INTO t (@, w) VALUES (1, 1), (1, 2), (5, 2);
  CREATE VIEW seen AS SELECT v FROM @`
const READS = [
  ...['@', 'main.@', '(@)', 't, @', 't JOIN @', '@ AS a, @ b', 'seen', '(SELECT 1 FROM @)', 't @', 't AS @'].map(
    (from) => `SELECT count(*) FROM ${from}`,
  ),
  'SELECT count(*) FROM @ WHERE length(@) > v',
  'SELECT w FROM t WHERE w IN @',
  'SELECT w FROM t WHERE w NOT IN @',
  'SELECT w FROM t WHERE EXISTS (SELECT 1 FROM @ WHERE v > w + 1)',
  'SELECT t.@, "@", [@], typeof(@) AS kind FROM t',
  'SELECT w @ FROM t ORDER BY "@" DESC',
  'SELECT max(x) FROM (SELECT DISTINCT w @, w + 1 AS x FROM t)',
  'SELECT count(*) FROM t JOIN t AS u USING (@)',
  'SELECT count(*) FROM t NATURAL JOIN (SELECT @)',
  'SELECT (SELECT typeof("@") FROM (SELECT @)) AS kind FROM t',
  'WITH @ AS (VALUES (1), (2)) SELECT count(*) FROM @',
  'WITH c (@) AS (VALUES (7)) SELECT c.@ FROM c',
  'SELECT sum(w) OVER @ AS total FROM t WINDOW @ AS (ORDER BY w)',
  'PRAGMA table_info(@)',
]
const WRITES = [
  'INSERT INTO t (@, w) SELECT v, v FROM @ RETURNING t.@',
  'UPDATE t SET @ = (SELECT count(*) FROM @) WHERE w IN @ RETURNING "@"',
  'DELETE FROM @ WHERE v IN (SELECT t.@ FROM t) RETURNING v',
]

it.each(['current_date', 'CURRENT_TIME', 'current_timestamp'])('a table, column or alias named %s is read as in SQLite', async (word) => {
  const named = (text) => text.replaceAll('@', word)
  using plain = new DatabaseSync(':memory:')
  await using sql = openTestSql()
  plain.exec(named(SCHEMA))
  await sql.executeMultiple(named(SCHEMA))
  async function compare(texts, run) {
    for (const text of texts.map(named)) {
      const statement = plain.prepare(text)
      const { rows, columns } = await run(text)
      expect([columns, rows.map((row) => ({ ...row }))], text).toEqual([statement.columns().map(({ name }) => name), statement.all()])
    }
  }
  await compare(READS, (text) => sql.execute(text))
  await compare(READS, async (text) => (await sql.batch(['DELETE FROM t WHERE 0', text]))[1])
  await compare(WRITES, (text) => sql.execute(text))
  using tx = await sql.transaction()
  await compare([...WRITES, ...READS], (text) => tx.execute(text))
})
