/** What the replaced functions cost on a real node, counted in calls from SQLite into JavaScript. */
import { DatabaseSync } from 'node:sqlite'
import { createNetwork, groupKey } from '@mosaik/node'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openSql } from '../../src/index.ts'
import { temporary } from '../support.ts'
import { column } from './pods.ts'

const ROWS = 500
const FILL = `CREATE TABLE events AS WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) SELECT '2014-' || i AS at FROM n`

/** Opens a database, and returns what its functions have returned since the last look. */
async function open() {
  const results = []
  const define = DatabaseSync.prototype.function
  const spy = vi.spyOn(DatabaseSync.prototype, 'function').mockImplementation(function (name, ...rest) {
    const body = rest.pop()
    if (name.startsWith('_mosaik')) return define.call(this, name, ...rest, body)
    return define.call(this, name, ...rest, (...values) => results[results.push(body(...values)) - 1])
  })
  onTestFinished(() => spy.mockRestore())
  const dataDir = temporary()
  const network = await createNetwork('events', { listen: [], dataDir })
  onTestFinished(() => network.close())
  const sql = openSql(network, { key: groupKey('events') })
  await sql.execute(FILL)
  return { sql, returned: () => results.splice(0) }
}

it('a read with the current time calls into JavaScript for no row, also in a schema with default times', { tags: ['slow'] }, async () => {
  const { sql, returned } = await open()
  const count = async (now) => expect(await column(sql, `SELECT count(*) FROM events WHERE at < ${now}`)).toEqual([ROWS])
  const times = ['CURRENT_TIMESTAMP', 'current_date', "datetime('now')"]
  for (const now of [...times, "coalesce(date(at), date('now'))"]) await count(now)
  expect(returned()).toEqual([])

  await sql.executeMultiple(
    "CREATE TABLE notes (a DEFAULT CURRENT_TIMESTAMP, b DEFAULT CURRENT_DATE, c DEFAULT (datetime('now'))); INSERT INTO notes DEFAULT VALUES",
  )
  returned()
  for (const now of times) await count(now)
  expect(returned()).toHaveLength(times.length)

  // The word may also give a column its name, or be one.
  const { columns, rows } = await sql.execute('SELECT CURRENT_DATE, a <= current_timestamp AS past FROM notes')
  expect([columns, rows[0].past]).toEqual([['CURRENT_DATE', 'past'], 1])
  expect(await column(sql, 'SELECT t.current_date FROM (SELECT 7 AS current_date) AS t')).toEqual([7])
})

it('a backfill of random tokens gives SQLite no new object for each row', async () => {
  const { sql, returned } = await open()
  await sql.execute('UPDATE events SET at = hex(randomblob(4)) || hex(randomblob(16))')
  expect(new Set(returned()).size).toBeLessThanOrEqual(3)
  expect(
    await column(sql, 'SELECT count(DISTINCT substr(at, 9)) FROM events WHERE length(at) = 40 AND substr(at, 1, 8) != substr(at, 9, 8)'),
  ).toEqual([ROWS])
})
