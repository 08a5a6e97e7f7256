import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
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

it('operations: seeds 1 to 50 pass, and reach every situation', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const reached = new Set<string>()
  for (let seed = 1; seed <= 50; seed++) {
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
