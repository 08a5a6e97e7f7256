/** Versions of SQLite store a whole REAL differently. A column without a type keeps both forms on every version. */
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, it } from 'vitest'
import { CellSum } from '../../src/driver/cell-sum.ts'
import { PageReader } from '../../src/logic/page-reader.ts'
import { saved } from '../support.ts'
import { foreignFile, risen, rowsOf, started, sumsIn, upTo } from './files.ts'

const EDGES = [7, 15, 23, 31, 47].flatMap((bits) => [2 ** bits - 1, -(2 ** bits), ...(bits < 47 ? [2 ** bits, -(2 ** bits) - 1] : [])])

/** Returns the row sum after the commands, each of which has its own checkpoint. */
async function rowSumAfter(schema, ...commands) {
  const member = await risen(await started(dirname(foreignFile(`CREATE TABLE t ${schema}`, { pageSize: 512 }))))
  for (const sql of commands) {
    expect(member.run(sql)).not.toBeInstanceOf(Error)
    member.save()
  }
  return sumsIn(saved(member.source())).rows
}

it.each(['', 'WITHOUT ROWID'])('whole reals count as integers, wherever the row is split: %s', async (kind) => {
  const sumWith = (type) => {
    const rows = [0, 1, -1, 2, ...EDGES].map((value) => `(CAST(${value} AS ${type}))`)
    const insert = `${upTo(1_100)}, v (x) AS (VALUES ${rows})
      INSERT INTO t SELECT row_number() OVER (ORDER BY i, x), x, 0.5, zeroblob(i), x FROM n, v WHERE i < 700 OR x = 2`
    return rowSumAfter(`(id INTEGER PRIMARY KEY, a, b, c, d) ${kind}`, insert)
  }
  expect(await sumWith('REAL')).toBe(await sumWith('INTEGER'))
})

it('so they do behind a header that is longer than a page', async () => {
  const schema = `(${Array.from({ length: 600 }, (_, i) => `c${i}`)})`
  const sumWith = (value) => rowSumAfter(schema, `INSERT INTO t (c599) VALUES (${value})`)
  expect(await sumWith('3.0')).toBe(await sumWith('3'))
})

it('so they do in the end of a large row', async () => {
  const sumWith = (value) => rowSumAfter('(a, b)', `${upTo(20)} INSERT INTO t SELECT printf('%.*c', 600 + i, 'a'), ${value} FROM n`)
  expect(await sumWith('3.0')).toBe(await sumWith('3'))
})

it('other numbers differ', async () => {
  const values = ['1', '1.5', '2.0', '-2.0', '140737488355328.0', '140737488355328', '1e999']
  const sums = new Set()
  for (const value of values) sums.add(await rowSumAfter('(a)', `INSERT INTO t VALUES (${value})`))
  expect(sums.size).toBe(values.length)
})

it('a real that stops being whole in place leaves the sum of a fresh row', async () => {
  const insert = (value) => `INSERT INTO t VALUES (${value}, zeroblob(5000))`
  expect(await rowSumAfter('(a, b)', insert('2.0'), 'UPDATE t SET a = 2.5')).toBe(await rowSumAfter('(a, b)', insert('2.5')))
})

it('a real that becomes whole in place does too', async () => {
  const insert = (value) => `INSERT INTO t VALUES (${value}, zeroblob(5000))`
  expect(await rowSumAfter('(a, b)', insert('2.5'), 'UPDATE t SET a = 2.0')).toBe(await rowSumAfter('(a, b)', insert('2')))
})

it('so does a change in place before a real in the end of a large row', async () => {
  const insert = (text) => `INSERT INTO t VALUES ('${text}', zeroblob(5000), 3.0)`
  expect(await rowSumAfter('(a, b, c)', insert('old'), "UPDATE t SET a = 'new'")).toBe(await rowSumAfter('(a, b, c)', insert('new')))
})

it('the unchanged large rows of a changed page are not read', () => {
  const path = foreignFile('CREATE TABLE t (a, b); INSERT INTO t VALUES (zeroblob(408600), 0.5)', { autoVacuum: 2 })
  const [[root]] = rowsOf(path, 'SELECT rootpage FROM sqlite_schema')
  const file = readFileSync(path)
  const read = new Set()
  const image = {
    pageSize: 4_096,
    pages: file.length / 4_096,
    read: (page, bytes) => read.add(page) && file.copy(bytes, 0, (page - 1) * 4_096, page * 4_096),
  }
  const [before, after] = [0, 1].map(() => new CellSum(new PageReader(image), new Map([[root, false]])))
  const changed = new Set([root])
  expect(after.of(root, changed) - before.of(root, changed) + after.ofPostponed(before) - before.ofPostponed(after)).toBe(0)
  expect([...read].toSorted((a, b) => a - b)).toEqual([1, 2, root])
})

it('members that have stored a REAL differently differ once ALTER COLUMN shows that, from level 6 on', async () => {
  const digestAfter = async (value, type, level) => {
    const schema = `CREATE TABLE t (x BLOB); INSERT INTO t VALUES (${value}), (0.5);
      PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'CREATE TABLE t (x REAL)'`
    const member = await started(dirname(foreignFile(schema)))
    if (level === 6) await risen(member)
    expect(member.run(`ALTER TABLE t ALTER COLUMN x TO x ${type}`, { level })).not.toBeInstanceOf(Error)
    return member.hexDigest()
  }
  const differ = async (type, level) => (await digestAfter('5', type, level)) !== (await digestAfter('5.0', type, level))
  expect([await differ('INTEGER', 6), await differ('REAL NOT NULL', 6), await differ('INTEGER', 5)]).toEqual([true, false, false])
})
