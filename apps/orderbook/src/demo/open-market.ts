import { setTimeout as pause } from 'node:timers/promises'
import type { Child } from './child.ts'
import type { DemoCluster } from './cluster.ts'

export interface OpenMarketOptions {
  /** Number of instructions (orders and cancels) that each of the two traders sends per second. */
  readonly rate: number
  readonly seed: string
  readonly signal: AbortSignal
}

/** A number of instructions so large that the traders never finish. */
const ENDLESS = 1_000_000_000
const MATCHERS = 3
/**
 * Delays in ms. `CALM_MS` is the wait before the demo kills the leader again. `MISSING_MS` is the wait before a new
 * matcher process replaces the killed one.
 */
const CALM_MS = 40_000
const MISSING_MS = 20_000

/**
 * Runs a market and its live web page until the signal aborts, and then rejects. Periodically, the demo kills the
 * leader and starts a new matcher process in its place. The user may kill processes too.
 */
export async function openMarket(cluster: DemoCluster, { rate, seed, signal }: OpenMarketOptions): Promise<void> {
  await cluster.bootstrap()
  for (let i = 1; i <= MATCHERS; i++) cluster.startMatcher(i)
  cluster.start('observer', 'observer')
  const flags = ['--count', String(ENDLESS), '--rate', String(rate), '--seed', seed]
  for (const name of ['ann', 'bob']) cluster.start(`trader ${name}`, 'trader', '--name', name, ...flags)
  cluster.say(`the market is open at ${await cluster.servePage()}`)
  for (let last = MATCHERS; ;) {
    await pause(CALM_MS, undefined, { signal })
    const { leader } = cluster
    // Kill the leader only if the group has all three voters (`isWhole`). With only two, killing one would lose the
    // majority and stop the market.
    if (leader !== undefined && isWhole(leader)) {
      await leader.kill()
      cluster.say(`killed ${leader.name}, the leader; another matcher joins in ${MISSING_MS / 1000} s`)
      await pause(MISSING_MS, undefined, { signal })
    }
    const running = cluster.matchers.filter(({ state }) => state === 'running').length
    for (let missing = MATCHERS - running; missing > 0; missing--) cluster.startMatcher(++last)
  }
}

/** Returns whether the group has all its voters and no stale members. */
function isWhole({ lastEvent }: Child): boolean {
  const { voters, members } = lastEvent('status')
  return voters === MATCHERS && members === MATCHERS + 1 // `+ 1` is the observer, the only member that does not vote
}
