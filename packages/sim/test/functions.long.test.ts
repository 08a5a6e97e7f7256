import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { FUNCTION_COUNTS } from '../src/functions/rules.ts'
import { runFunctionsSeed } from '../src/functions/run-seed.ts'
import { failureReport } from '../src/report.ts'

it('functions: seeds 1 to 20 pass, and reach every situation', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const missing = new Set<string>(FUNCTION_COUNTS)
  for (let seed = 1; seed <= 20; seed++) {
    const outcome = await runFunctionsSeed(String(seed))
    expect(outcome.violation, failureReport(outcome)).toBeUndefined()
    for (const [name, count] of Object.entries(outcome.counts)) if (count > 0) missing.delete(name)
  }
  expect([...missing]).toEqual([])
})

it('plays the same run for a seed, with and without logs', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const lines: string[] = []
  const { hash, events, counts } = await runFunctionsSeed('3', { nodes: 3 })
  expect(await runFunctionsSeed('3', { nodes: 3, onDetail: (line) => lines.push(line) })).toMatchObject({ hash, events, counts })
  expect(lines.join('\n')).toMatch(/call 0 of \S+ from n\S+ begins[^]*call 0 of \S+ from n\S+ ends/)
})

it('a close ends at once if its process has stood still past the timeout', async () => {
  const outcome = await runFunctionsSeed('456')
  expect(outcome.violation, failureReport(outcome)).toBeUndefined()
})
