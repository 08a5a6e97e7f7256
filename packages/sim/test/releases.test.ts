import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { RELEASES_FAULTS } from '../src/mutations/releases.ts'
import { runReleasesSeed } from '../src/releases/run-seed.ts'
import { failureReport } from '../src/report.ts'

const SITUATIONS = [
  'in place',
  'surge',
  'blue/green',
  'drain',
  'outage',
  'rollbacks',
  'second faults',
  'refused disk writes',
  'failed syncs',
  'busy files',
  'restarts by the liveness probe',
]
/** Seeds that once found a bug. */
const REGRESSIONS = [115, 120, 182]
/** The seed in which a long disk failure makes the liveness probe restart a pod. */
const RESTARTED = 108
const RECORDED = RELEASES_FAULTS.map(({ seed }) => seed)
const SEEDS = new Set([1, 2, 3, 4, 5, 6, RESTARTED, ...REGRESSIONS, ...RECORDED])

it('releases: the seeds pass, and reach every situation', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const reached = new Set<string>()
  for (const seed of SEEDS) {
    const outcome = await runReleasesSeed(String(seed))
    expect(outcome.violation, failureReport(outcome)).toBeUndefined()
    for (const [name, count] of Object.entries(outcome.counts)) if (count > 0) reached.add(name)
  }
  expect(SITUATIONS.filter((name) => !reached.has(name))).toEqual([])
})

it('plays the same release for a seed, with and without logs', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const { hash, events, counts } = await runReleasesSeed('3')
  expect(await runReleasesSeed('3', { onDetail: () => {} })).toMatchObject({ hash, events, counts })
})
