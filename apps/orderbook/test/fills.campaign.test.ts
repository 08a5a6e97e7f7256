import { afterEach, expect, it, vi } from 'vitest'
import type { Child, ChildEvent } from '../src/demo/child.ts'
import type { DemoCluster } from '../src/demo/cluster.ts'
import { number } from '../src/demo/summary.ts'
import type { Fill } from '../src/market/types.ts'
import { generated } from '../src/roles/source.ts'
import { SimpleEngine } from './simple-engine.ts'
import { createCluster, sameState, WITHIN } from './clusters.ts'
import { sameFills } from './twin.ts'

const PAIRS = ['APPLE/EUR', 'PEAR/EUR']
const [SEED, COUNT, RATE] = ['fill by fill', 5_000, 1_000] as const

let cluster: DemoCluster

afterEach(async () => {
  await cluster.kill()
  vi.unstubAllEnvs()
})

/** Creates a cluster, and collects every fill that the process named `observer` prints. */
function watchedCluster(): { readonly cluster: DemoCluster; readonly fills: readonly Fill[] } {
  vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS']} --conditions=@mosaik/source`)
  const fills: Fill[] = []
  let last: ChildEvent = {}
  const show = (children: readonly Child[]): void => {
    const told = children.find(({ name }) => name === 'observer')?.lastEvent('fills') ?? last
    if (told !== last && told['fills'] !== undefined) fills.push(...(told['fills'] as Fill[]))
    last = told
  }
  cluster = createCluster('orderbook-fills-test', show)
  return { cluster, fills }
}

async function fillsOfTheSimpleEngine(): Promise<readonly Fill[]> {
  const engine = new SimpleEngine()
  for await (const instruction of generated('ann', SEED, PAIRS, COUNT)) engine.take(instruction)
  return engine.fills
}

// With a single trader, the instructions can be taken in only one order.
it('processes make the fills of the simple engine when the leader is killed and a follower is paused', { timeout: WITHIN }, async () => {
  const expected = await fillsOfTheSimpleEngine()
  expect(expected.length).toBeGreaterThan(1_000)
  const { cluster, fills } = watchedCluster()
  await cluster.bootstrap()
  for (const i of [1, 2, 3]) cluster.start(`matcher-${i}`, 'matcher', '--check')
  const observer = cluster.start('observer', 'observer', '--fills')
  const status = (name: string): readonly number[] => cluster.matchers.map(({ lastEvent }) => number(lastEvent('status'), name))
  const isReady = (): boolean =>
    cluster.leader !== undefined && status('voters').every((count) => count === 3) && observer.lastEvent('status')['leader'] !== undefined
  await cluster.until('3 voters with a leader', isReady)

  const flow = ['--seed', SEED, '--count', String(COUNT), '--rate', String(RATE), '--hold-after', String(0.8 * COUNT)]
  const trader = cluster.start('trader', 'trader', '--name', 'ann', ...flow)
  const reach = (share: number): Promise<number> =>
    cluster.until(
      `${share * COUNT} instructions`,
      () => cluster.leader !== undefined && Math.max(...status('instructions')) >= share * COUNT,
    )
  await reach(0.1)
  const follower = cluster.matchers.find((matcher) => matcher !== cluster.leader) as Child
  follower.pause()
  await reach(0.3)
  follower.resume()
  await reach(0.4)
  await (cluster.leader as Child).kill()
  expect(trader.lastEvent('totals'), 'it was killed while orders came in').toEqual({})
  trader.release()

  await cluster.until('all fills', () => fills.length >= expected.length && number(trader.lastEvent('totals'), 'acknowledged') === COUNT)
  await sameState(cluster, COUNT)
  await cluster.leave()
  sameFills(fills, expected)
  expect(cluster.children.map(({ state }) => state).toSorted()).toEqual(['done', 'done', 'done', 'done', 'done', 'killed'])
})
