import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { OPERATIONS_FAULTS } from '../src/mutations/operations.ts'
import { runOperationsSeed } from '../src/operations/run-seed.ts'
import { failureReport } from '../src/report.ts'

const SITUATIONS = [
  'timed writes',
  'bursts',
  'calls gathered',
  'forks',
  'lineage changes',
  'displaced values',
  'snapshots installed',
  'kills during a merge',
  'closes during a merge',
  'recoveries by hand',
]

/** Seeds 38 to 53 play the fixed scenarios. */
const FIRST = Array.from({ length: 53 }, (_, i) => i + 1).filter((seed) => seed <= 20 || seed >= 38)
const SEEDS = new Set([...FIRST, ...OPERATIONS_FAULTS.map(({ seed }) => seed)])

it('operations: 20 drawn plans and the fixed scenarios pass, and reach every situation', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const reached = new Set<string>()
  for (const seed of SEEDS) {
    const outcome = await runOperationsSeed(String(seed))
    expect(outcome.violation, failureReport(outcome)).toBeUndefined()
    for (const [name, count] of Object.entries(outcome.counts)) if (count > 0) reached.add(name)
  }
  expect(SITUATIONS.filter((name) => !reached.has(name))).toEqual([])
})

it('plays the same run for a seed, with and without logs', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const lines: string[] = []
  const { hash, events, counts } = await runOperationsSeed('3')
  expect(await runOperationsSeed('3', { onDetail: (line) => lines.push(line) })).toMatchObject({ hash, events, counts })
  expect(lines.join('\n')).toMatch(/w1\w* debug: [^]*: leader w[^]*: acknowledged/)
})
