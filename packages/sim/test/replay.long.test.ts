import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { drawNetworkPlan, MAX_NODES } from '../src/network/plan/plan.ts'
import { NETWORK_FAULT_NAMES } from '../src/network/plan/types.ts'
import { failureReport } from '../src/report.ts'
import { runNetworkSeed } from '../src/network/run-seed.ts'
import type { NetworkInvariant } from '../src/network/world/network-sim.ts'

it('plays the same run twice for one seed, and different runs for different seeds', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const hashes = new Set<string>()
  for (const seed of ['1', 'words work too']) {
    const { violation, hash, events, counts } = await runNetworkSeed(seed, { nodes: 6 })
    expect(violation).toBeUndefined()
    expect(await runNetworkSeed(seed, { nodes: 6 })).toMatchObject({ hash, events, counts })
    hashes.add(hash)
  }
  expect(hashes.size).toBe(2)
})

it('draws plans that cover every fault and option', () => {
  const plans = Array.from({ length: 200 }, (_, seed) => drawNetworkPlan(String(seed)))
  expect(new Set(plans.flatMap(({ faults }) => faults))).toEqual(new Set(NETWORK_FAULT_NAMES))
  const producers = plans.flatMap(({ nodes }) => nodes.flatMap((node) => node.producers))
  expect(new Set(producers.map(({ lagging }) => lagging))).toEqual(new Set(['backpressure', 'disconnect', 'drop', 'wait']))
  expect(Math.max(...plans.map(({ nodes }) => nodes.length))).toBeGreaterThan(MAX_NODES - 3)
  expect(plans.some(({ nodes }) => nodes.some(({ network }) => network === 'other'))).toBe(true)
})

it('reports the violation, the broken promise and the replay command', async () => {
  const picky: NetworkInvariant = {
    name: 'nobody-sends',
    rule: 'silence is golden',
    watch: (_sim, fail) => ({ onSend: (run) => fail(`producer ${run.id} spoke`) }),
  }
  const outcome = await runNetworkSeed('7', { invariants: [picky], nodes: 5 })
  expect(outcome.violation).toMatchObject({ invariant: 'nobody-sends', rule: 'silence is golden' })
  const report = failureReport(outcome, 5)
  expect(report).toContain('pnpm sim --world network --seed 7 --nodes 5 --verbose')
  expect(report).toContain('silence is golden')
  expect(report).toMatch(/start n0 of network main/)
  expect(outcome.wire.length).toBeGreaterThan(0)
})

it('waits for a queue of 1 024 items that a consumer takes two at a time', async () => {
  expect((await runNetworkSeed('9046')).violation).toBeUndefined()
})
