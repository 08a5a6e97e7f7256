import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { drawCollectionsPlan } from '../src/collections/plan/plan.ts'
import { KINDS } from '../src/collections/plan/types.ts'
import { runCollectionsSeed } from '../src/collections/run-seed.ts'
import type { CollectionInvariant } from '../src/collections/world/collections-sim.ts'
import { failureReport } from '../src/report.ts'

it('plays the same run twice for one seed', { tags: ['slow'], timeout: 60_000 * TIME_FACTOR }, async () => {
  for (const seed of ['1', '2', '3', 'words work too']) {
    const { hash, events, counts } = await runCollectionsSeed(seed)
    expect(await runCollectionsSeed(seed)).toMatchObject({ hash, events, counts })
  }
})

it('draws all kinds about as often as each other, on three to six nodes, with readers and latecomers', () => {
  const plans = Array.from({ length: 600 }, (_, seed) => drawCollectionsPlan(String(seed)))
  for (const kind of KINDS) {
    const count = plans.filter(({ groups }) => groups.some((group) => group.kind === kind)).length
    expect(count, kind).toBeGreaterThan(100)
    expect(count, kind).toBeLessThan(200)
  }
  expect(new Set(plans.map(({ nodes }) => nodes.length))).toEqual(new Set([3, 4, 5, 6]))
  expect(plans.some(({ nodes }) => nodes.some(({ preference }) => preference === 'observer'))).toBe(true)
  expect(plans.some(({ nodes }) => nodes.some(({ joinAtMs }) => joinAtMs > 1_500))).toBe(true)
})

it('reports the violation and the replay command', async () => {
  const picky: CollectionInvariant = {
    name: 'nobody-is-told',
    rule: 'silence is golden',
    watch: (_sim, fail) => ({ onChange: ({ run }, { type }) => fail(`${run.name} was told of a ${type}`) }),
  }
  const outcome = await runCollectionsSeed('7', { invariants: [picky] })
  expect(outcome.violation).toMatchObject({ invariant: 'nobody-is-told', rule: 'silence is golden' })
  expect(failureReport(outcome)).toContain('pnpm sim --world collections --seed 7 --verbose')
})
