import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { failureReport } from '../src/report.ts'
import { WORLDS } from '../src/worlds.ts'

const SEEDS = 20

it('map, locks, jobs and topic: 20 seeds of each pass, and reach every situation', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const totals = new Map<string, number>()
  for (const world of ['map', 'locks', 'jobs', 'topic'] as const) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const outcome = await WORLDS[world](String(seed))
      expect(outcome.violation, failureReport(outcome)).toBeUndefined()
      for (const [name, count] of Object.entries(outcome.counts)) totals.set(name, (totals.get(name) ?? 0) + count)
    }
  }
  expect([...totals.keys()].filter((name) => totals.get(name) === 0)).toEqual([])
})

it('plays the same run for a seed, with and without logs', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const lines: string[] = []
  const { hash, events, counts } = await WORLDS.jobs('13', { nodes: 2 })
  expect(await WORLDS.jobs('13', { nodes: 2, onDetail: (line) => lines.push(line) })).toMatchObject({ hash, events, counts })
  expect(lines.join('\n')).toMatch(/starts attempt 1 of job 0/)
})
