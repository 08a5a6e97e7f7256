import { format } from 'node:util'
import { reportedWarning } from '@mosaik/core/internal'
import { expect, it, onTestFinished } from 'vitest'
import { withoutLiterals } from '../../src/logic/sql-text.ts'
import { statementMachine } from '../../src/sql/driver/machine.ts'
import { temporary } from '../support.ts'

it('logs a statement that takes over a second, shortened, without its arguments and literals, and not for reports', () => {
  const clock = { time: 0, step: 0, monotonic: () => (clock.time += clock.step) }
  const warnings = []
  const machine = statementMachine(clock, { warn: (...parts) => void warnings.push(parts) })
  machine.recover(temporary())
  onTestFinished(() => machine.close())
  let index = 0
  const write = (sql, args = []) => machine.apply(['write', ['a', ++index], [[sql, args, 1_000, `${index}`]]], { index })
  clock.step = 1_000
  write('CREATE TABLE t (v UNIQUE)')
  clock.step = 1_001
  write('INSERT INTO t\n  VALUES (?)', ['an argument'])
  expect(write('INSERT INTO t VALUES (?)', ['an argument']).failure).toBeDefined()
  machine.query(['read', [[`SELECT ${'v, '.repeat(100)}v FROM t`, [], 1_000, 'read']]])
  write("INSERT INTO t VALUES ('ann@example.com'), (4111111111111111)")
  expect(warnings.map(([template, ms, text]) => format(template, ms, String(text)))).toEqual([
    expect.stringMatching(/blocked this replica for 1001 ms.*: INSERT INTO t VALUES \(\?\)$/),
    expect.stringMatching(/: INSERT INTO t VALUES \(\?\)$/),
    expect.stringMatching(/: SELECT (v, ){64}v…$/),
    expect.stringMatching(/: INSERT INTO t VALUES \(\?\), \(\?\)$/),
  ])
  expect(warnings.map((parts) => reportedWarning(parts)).join()).not.toMatch(/INSERT|SELECT/)
})

it.each([
  ["SELECT 'O''Brien', x'00ff', ''", 'SELECT ?, x?, ?'],
  ['SELECT 7, -1.5, .5, 1e9, 0xff, 1_000 FROM t2 WHERE t2.größe1=3', 'SELECT ?, -?, ?, ?, ?, ? FROM t2 WHERE t2.größe1=?'],
  ["SELECT v /* ann's */ FROM t -- bob's\nWHERE v = '-- \"'", 'SELECT v ? FROM t ?\nWHERE v = ?'],
  ["SELECT \"it's 1\", [a 2], `b 3` FROM t WHERE v = 'ann'", 'SELECT "it\'s 1", [a 2], `b 3` FROM t WHERE v = ?'],
  ["SELECT ?1, :2, @v3, $a(it's), 'ann'", "SELECT ?1, :2, @v3, $a(it's), ?"],
])('keeps the names and parameters of %j, and none of its data', (sql, logged) => {
  expect(withoutLiterals(sql)).toBe(logged)
})
