import { format } from 'node:util'
import { reportedWarning } from '@mosaik/core/internal'
import { expect, it, onTestFinished } from 'vitest'
import { statementMachine } from '../../src/sql/driver/machine.ts'
import { temporary } from '../support.ts'

it('logs a statement that takes over a second, shortened, without its arguments, and not for reports', () => {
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
  machine.query(['read', [[`SELECT '${'literal '.repeat(100)}'`, [], 1_000, 'read']]])
  expect(warnings.map(([template, ms, text]) => format(template, ms, String(text)))).toEqual([
    expect.stringMatching(/blocked this replica for 1001 ms.*: INSERT INTO t VALUES \(\?\)$/),
    expect.stringMatching(/: INSERT INTO t VALUES \(\?\)$/),
    expect.stringMatching(/: SELECT '(literal ){24}…$/),
  ])
  expect(warnings.map((parts) => reportedWarning(parts)).join()).not.toMatch(/INSERT|literal/)
})
