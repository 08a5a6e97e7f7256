import { parse } from 'csv-parse/sync'
import { expect, it } from 'vitest'
import { csvRows, tableRows } from '../../src/data/sql/rows.ts'
import { parseScript } from '../../src/data/sql/script.ts'
import { simulate, sqlMember } from './simulated.ts'

const withDatabase = (test) =>
  simulate(async (scene, world) => {
    await sqlMember(scene, world)
    await test((text, ...flags) => scene.mosaik(['sql', text, '--group-secret', 'sesame', ...flags]))
  })

it('changes nothing without --write', { tags: ['slow'] }, () =>
  withDatabase(async (sql) => {
    for (const write of ['WITH a AS (SELECT 1) DELETE FROM t RETURNING v', 'PRAGMA user_version(3)', 'BEGIN; DROP TABLE t; COMMIT'])
      await expect(sql(`SELECT 1;\n${write}`)).rejects.toThrow(/^line 2: .*--write/)
    expect(await sql('BEGIN; SELECT * FROM t; PRAGMA user_version; ROLLBACK')).toEqual([{ v: 1 }, { user_version: 0 }])
    await expect(sql('SELECT 1', '--group-secret', 'other')).rejects.toThrow('no database of openSql has this key')
  }),
)

it('runs a script whole or not at all, and names the line that fails', { tags: ['slow'] }, () =>
  withDatabase(async (sql) => {
    for (const start of ['', 'PRAGMA foreign_keys=OFF;']) {
      const script = `${start}BEGIN;\r\n-- INSERT INTO t VALUES (1)\r\nINSERT INTO t\r\nVALUES (2);\r\nINSERT INTO t VALUES (1);\r\nCOMMIT;`
      await expect(sql(script, '--write')).rejects.toThrow(/^line 5: .*UNIQUE/)
    }
    await sql('BEGIN; DELETE FROM t; ROLLBACK', '--write')
    expect(await sql('INSERT INTO t VALUES (3), (4)', '--write')).toEqual([{ statements: 1, changes: 2 }])
    expect(await sql('BEGIN; DELETE FROM t WHERE v = 3; SELECT * FROM t; COMMIT', '--write')).toEqual([{ v: 1 }, { v: 4 }])
  }),
)

it('says how to load a dump whose child table comes first', { tags: ['slow'] }, () =>
  withDatabase(async (sql) => {
    const dump = 'CREATE TABLE a (b REFERENCES b); INSERT INTO a VALUES (1); CREATE TABLE b (id PRIMARY KEY); INSERT INTO b VALUES (1);'
    for (const script of [dump, `BEGIN; ${dump} COMMIT`, `BEGIN; ${dump} COMMIT; ANALYZE`])
      await expect(sql(script, '--write')).rejects.toThrow(
        /\)\. If the script fills a table before its parent, make PRAGMA foreign_keys = OFF;/,
      )
    await sql(`PRAGMA foreign_keys = OFF;\nBEGIN; ${dump} COMMIT`, '--write')
    expect(await sql('SELECT * FROM a')).toEqual([{ b: 1 }])
  }),
)

it('loses no column and no digit in JSON', () =>
  withDatabase(async (sql) => {
    expect(await sql("SELECT 9007199254740993 AS a, x'ff' AS a, NULL AS length, 0.5 AS '0'")).toEqual([
      { a: { $bigint: '9007199254740993' }, 'a:1': { $bytes: expect.any(String) }, length: null, 0: 0.5 },
    ])
  }))

it.each(['\n', '\r\n', '\r'])('reads joined files with the line end %j', (end) => {
  expect(parseScript(`\uFEFF-- one${end}SELECT ';';${end}\uFEFFSELECT 2${end}\x1a`)).toEqual([
    { sql: "SELECT ';'", line: 2 },
    { sql: 'SELECT 2', line: 3 },
  ])
})

it.each([
  ['-- nothing', 'there is no statement'],
  ['BEGIN; DELETE FROM t', 'has no COMMIT'],
  ['CREATE TABLE t (v\u00a0TEXT)', 'no-break space'],
  ['.mode csv\nSELECT 1', '".mode csv" is not SQL'],
])('refuses %j', (script, message) => expect(() => parseScript(script)).toThrow(message))

it('refuses a script whose statements cannot fit into a call, before it splits them', () => {
  expect(() => parseScript('END;'.repeat(500_000))).toThrow(/SQLITE_TOOBIG.*16 MiB.*--sql-restore/)
})

it('keeps values and names as text in terminals and spreadsheets', () => {
  const result = {
    columns: ['=a', 'b\x1b'],
    rows: [
      ['@x;=1', -(2n ** 60n)],
      ['a, b', null],
      ['\x1b[2J\n', ''],
    ],
  }
  expect(parse(csvRows(result).join('\n'))).toEqual([
    ['"=a"', '"b\\u001b"'],
    ['"@x\\u003b=1"', '-1152921504606846976'],
    ['a, b', ''],
    ['"\\u001b[2J\\n"', '""'],
  ])
  expect(tableRows(result, (_, text) => text).map((line) => line.split(/ {2,}/))).toEqual([
    ['=a', '"b\\u001b"'],
    ['@x;=1', '-1152921504606846976'],
    ['a, b', 'NULL'],
    ['"\\u001b[2J\\n"', '""'],
  ])
})
