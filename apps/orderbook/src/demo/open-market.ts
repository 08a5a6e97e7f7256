import { setTimeout as pause } from 'node:timers/promises'
import type { Child } from './child.ts'
import type { DemoCluster } from './cluster.ts'

export interface OpenMarketOptions {
  /** Instructions per second of each of the two traders. */
  readonly rate: number
  readonly seed: string
  readonly signal: AbortSignal
}

/** A number of instructions so large that the traders never finish. */
const ENDLESS = 1_000_000_000
const MATCHERS = 3
/** Time between kills of the leader (`CALM_MS`), and until a new matcher replaces the killed one (`MISSING_MS`), ms. */
const CALM_MS = 40_000
const MISSING_MS = 20_000

/**
 * Runs a market with its live page. Periodically, the leader is killed and a new matcher joins. The user may kill
 * processes too. Runs until the signal aborts, and then rejects.
 */
export async function openMarket(cluster: DemoCluster, { rate, seed, signal }: OpenMarketOptions): Promise<void> {
  await cluster.bootstrap()
  for (let i = 1; i <= MATCHERS; i++) cluster.start(`matcher-${i}`, 'matcher')
  cluster.start('observer', 'observer')
  const flags = ['--count', String(ENDLESS), '--rate', String(rate), '--seed', seed]
  for (const name of ['ann', 'bob']) cluster.start(`trader ${name}`, 'trader', '--name', name, ...flags)
  cluster.say(`the market is open at ${await cluster.servePage()}`)
  for (let last = MATCHERS; ;) {
    await pause(CALM_MS, undefined, { signal })
    const { leader } = cluster
    // Only a complete group loses its leader. Killing one of two matchers would stop the market.
    if (leader !== undefined && isWhole(leader)) {
      await leader.kill()
      cluster.say(`killed ${leader.name}, the leader; another matcher joins in ${MISSING_MS / 1000} s`)
      await pause(MISSING_MS, undefined, { signal })
    }
    const running = cluster.matchers.filter(({ state }) => state === 'running').length
    for (let missing = MATCHERS - running; missing > 0; missing--) cluster.start(`matcher-${++last}`, 'matcher')
  }
}

/** Returns whether the group has all its voters and no stale members. */
function isWhole({ lastEvent }: Child): boolean {
  const { voters, members } = lastEvent('status')
  return voters === MATCHERS && members === MATCHERS + 1 // the extra member is the observer
}
