import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { drawGroupsPlan } from '../src/groups/plan/plan.ts'
import { FAULTS } from '../src/groups/plan/types.ts'
import { runGroupsSeed } from '../src/groups/run-seed.ts'
import type { RegisterInvariant } from '../src/groups/world/groups-sim.ts'
import { failureReport } from '../src/report.ts'

it(
  'plays the same run twice for one seed, and different runs for different seeds',
  { tags: ['slow'], timeout: 60_000 * TIME_FACTOR },
  async () => {
    const hashes = new Set<string>()
    for (const seed of ['1', 'words work too']) {
      const { hash, events, counts } = await runGroupsSeed(seed)
      expect(await runGroupsSeed(seed)).toMatchObject({ hash, events, counts })
      hashes.add(hash)
    }
    expect(hashes.size).toBe(2)
  },
)

it('draws plans that cover every fault and option', () => {
  const plans = Array.from({ length: 200 }, (_, seed) => drawGroupsPlan(String(seed)))
  expect(new Set(plans.flatMap(({ faults }) => faults))).toEqual(new Set(FAULTS))
  expect(new Set(plans.map(({ storage }) => storage))).toEqual(new Set(['memory', 'durable', 'mixed']))
  expect(plans.some(({ nodes }) => nodes.some(({ preference }) => preference === 'observer'))).toBe(true)
  expect(plans.some(({ groups }) => groups.length > 1)).toBe(true)
  expect(plans.some(({ world }) => world.loss > 0.2)).toBe(true)
})

it('reports the violation, the broken promise and the replay command', { tags: ['slow'] }, async () => {
  const picky: RegisterInvariant = {
    name: 'nobody-writes',
    rule: 'silence is golden',
    watch: (_sim, fail) => ({ onApply: (run) => fail(`${run.name} has applied something`) }),
  }
  const outcome = await runGroupsSeed('7', { invariants: [picky] })
  expect(outcome.violation).toMatchObject({ invariant: 'nobody-writes', rule: 'silence is golden' })
  const report = failureReport(outcome)
  expect(report).toContain('pnpm sim --seed 7 --verbose')
  expect(report).toContain('silence is golden')
  expect(report).toMatch(/start n0/)
})
