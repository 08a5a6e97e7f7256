/** `last_insert_rowid()` in an insert of several rows, compared with plain SQLite. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openTestSql } from '../../src/testing/index.ts'
import { opened } from '../support.ts'

const ID = 'last_insert_rowid()'
const SCHEMA = `CREATE TABLE parents (id INTEGER PRIMARY KEY); CREATE TABLE Kids (parent, v UNIQUE);
  CREATE TABLE source (v); INSERT INTO source VALUES (1), (2), (3); CREATE VIEW numbered AS SELECT ${ID}, v FROM source`
const PARENT = 'INSERT INTO parents VALUES (100)'
const TWO_ROWS = `INSERT INTO kids VALUES (${ID}, 1), (${ID}, 2)`
const AFTER = [`INSERT INTO source VALUES (changes() || ' ' || ${ID})`, 'SELECT * FROM kids UNION ALL SELECT v, 0 FROM source']
const REFUSAL = { code: 'SQLITE_ERROR', message: expect.stringContaining(`${ID} in this insert of several rows is refused`) }

/** Returns the rows that plain SQLite stores. */
function plainRows(before, insert, args = []) {
  using db = new DatabaseSync(':memory:', { returnArrays: true })
  db.exec(`${SCHEMA}; ${before}; ${PARENT}`)
  db.prepare(insert).run(...[args].flat())
  db.exec(AFTER[0])
  return db.prepare(AFTER[1]).all()
}

async function storedRows(before, insert, args = []) {
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  const results = await sql.batch([...before.split(/;(?! END)/), PARENT, [insert, args], ...AFTER])
  return results.at(-1).rows.map((row) => Array.from(row))
}

it.each([
  ['', TWO_ROWS],
  ['', `REPLACE INTO main."KIDS" AS k(parent, v)VALUES (7, ')'), ((SELECT ${ID}), 2)`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source ORDER BY rowid`],
  ['', `INSERT INTO kids SELECT id, v FROM source CROSS JOIN parents WHERE id = ${ID}`],
  ['', 'INSERT INTO kids SELECT * FROM numbered'],
  ['', `WITH rows AS (VALUES (${ID}, 1), (${ID}, 2)) INSERT OR IGNORE INTO kids SELECT * FROM rows`],
  ['', `WITH a AS (SELECT v FROM source) INSERT INTO kids WITH b AS (SELECT ${ID}, v FROM a) SELECT * FROM b`],
  ['', `${TWO_ROWS} ON CONFLICT (v) DO UPDATE SET parent = ?`, [5]],
  ['CREATE TRIGGER other AFTER DELETE ON kids BEGIN INSERT INTO source VALUES (0); END', TWO_ROWS],
  ['CREATE TEMP TABLE kids (parent, v)', TWO_ROWS],
])('refuses an insert whose later rows would get another id in plain SQLite: %s %s', async (before, insert, args) => {
  const withTrigger = `${before}; CREATE TEMP TRIGGER first AFTER INSERT ON kids BEGIN SELECT 1; END`
  expect(plainRows(before, insert, args)).not.toEqual(plainRows(withTrigger, insert, args))
  await expect(storedRows(before, insert, args)).rejects.toMatchObject(REFUSAL)
})

it.each([
  ['', `INSERT INTO kids VALUES (${ID}, 1)`],
  ['', `INSERT INTO kids VALUES (${ID}, 1), (7, 2)`],
  ['', `${TWO_ROWS} RETURNING v`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source WHERE v = 2`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source WHERE v = 0`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source ORDER BY v`],
  ['', `INSERT INTO kids SELECT (SELECT ${ID}), v + changes() FROM source`],
  ['', `INSERT INTO kids SELECT id, v FROM parents, source WHERE id = ${ID}`],
  ['', `INSERT INTO kids SELECT ${ID}, v FROM source WHERE v NOT IN (SELECT v FROM kids)`],
  ['', `WITH parent AS MATERIALIZED (SELECT ${ID} AS id) INSERT INTO kids SELECT id, column1 FROM parent, (VALUES (1), (2))`],
  ['', `INSERT INTO kids VALUES (7, 1), (8, 1) ON CONFLICT DO UPDATE SET parent = ${ID}`],
  ['', `INSERT INTO kids VALUES (${ID}, ?), (7, ?) ON CONFLICT DO UPDATE SET parent = ?`, [1, 1, 5]],
  ['', `INSERT INTO kids VALUES (${ID}, ?2), (7, ?2) ON CONFLICT DO UPDATE SET parent = ?1 + ?3`, [1, 2, 5]],
  ['', `INSERT INTO kids VALUES (${ID}, :v), (7, :v) ON CONFLICT DO UPDATE SET parent = :other`, { v: 1, other: 5 }],
  ['', `UPDATE source SET v = ${ID}`],
  ['CREATE TRIGGER own AFTER INSERT ON kids BEGIN SELECT 1; END', TWO_ROWS],
  ['DROP TABLE kids; CREATE TABLE kids (parent, v PRIMARY KEY) WITHOUT ROWID', TWO_ROWS],
  ['DROP TABLE kids; CREATE VIRTUAL TABLE kids USING fts5(parent, v)', TWO_ROWS],
  [`DROP TABLE kids; CREATE TABLE kids (parent DEFAULT (${ID}), v)`, 'INSERT INTO kids (v) VALUES (1), (2)'],
])('stores what plain SQLite stores: %s %s', async (before, insert, args) => {
  expect(await storedRows(before, insert, args)).toEqual(plainRows(before, insert, args))
})

it('accepts random values beside the id, and its check draws none of them', () => {
  const insert = `${PARENT}; INSERT INTO kids SELECT (SELECT ${ID}), hex(randomblob(8)) FROM source`
  const [checked, unchecked] = [7, 6].map((level) => {
    const machine = opened(SCHEMA)
    expect(machine.apply(insert, { level, seed: 'one seed' })).toBeUndefined()
    return machine.query('SELECT v FROM kids')
  })
  expect(checked).toHaveLength(3)
  expect(checked).toEqual(unchecked)
})

it('leaves the transaction open and the id as it was', async () => {
  await using sql = openTestSql()
  await sql.executeMultiple(SCHEMA)
  using tx = await sql.transaction()
  await tx.execute(PARENT)
  await expect(tx.execute(TWO_ROWS)).rejects.toMatchObject(REFUSAL)
  await tx.execute(`INSERT INTO kids VALUES (${ID}, 1)`)
  await tx.commit()
  expect((await sql.execute('SELECT * FROM kids')).rows).toEqual([{ parent: 100, v: 1 }])
})

it('lets the insert itself report an error of its query', () => {
  const insert = `INSERT INTO kids SELECT (SELECT ${ID}), json(iif(v = 2, '{', v)) FROM source`
  const outcome = opened(SCHEMA).run((db) => {
    db.exec(PARENT)
    expect(() => db.exec(insert)).toThrow('malformed JSON')
    return db.prepare(`SELECT changes() AS changes, ${ID} AS id`).get()
  })
  expect(outcome).toEqual({ changes: 0, id: 100 })
})

it('refuses it in a state machine too, but replays a command of level 6 as it was applied', () => {
  const machine = opened(SCHEMA)
  expect(machine.apply(`${PARENT}; ${TWO_ROWS}`, { level: 7 })).toMatchObject({ code: 'ERR_UNSUPPORTED' })
  expect(machine.apply(`${PARENT}; ${TWO_ROWS}`, { level: 6 })).toBeUndefined()
  expect(machine.query('SELECT parent FROM kids')).toEqual([100, 100])
})
