import { setTimeout as pause } from 'node:timers/promises'
import type { Child } from './child.ts'
import type { Stage } from './cluster.ts'

export interface OpenMarketOptions {
  /** Instructions per second of each of the two traders. */
  readonly rate: number
  readonly seed: string
  readonly signal: AbortSignal
}

/** More than anybody waits for. */
const ENDLESS = 1_000_000_000
const MATCHERS = 3
/** From one loss to the next, and until another matcher takes the place of the lost one, ms. */
const CALM_MS = 40_000
const MISSING_MS = 20_000

/**
 * A market with its live page that goes on until it is interrupted: now and then the leader is killed, and another matcher joins. Whoever tries it may kill
 * processes, too. Rejects when the signal aborts.
 */
export async function openMarket(stage: Stage, { rate, seed, signal }: OpenMarketOptions): Promise<void> {
  await stage.bootstrap()
  for (let i = 1; i <= MATCHERS; i++) stage.start(`matcher-${i}`, 'matcher')
  stage.start('observer', 'observer')
  const flags = ['--count', String(ENDLESS), '--rate', String(rate), '--seed', seed]
  for (const name of ['ann', 'bob']) stage.start(`trader ${name}`, 'trader', '--name', name, ...flags)
  stage.say(`the market is open at ${await stage.servePage()}`)
  for (let last = MATCHERS; ;) {
    await pause(CALM_MS, undefined, { signal })
    const { leader } = stage
    // Never the second of two: that would end the market.
    if (leader !== undefined && isWhole(leader)) {
      await leader.kill()
      stage.say(`killed ${leader.name}, the leader; another matcher joins in ${MISSING_MS / 1000} s`)
      await pause(MISSING_MS, undefined, { signal })
    }
    const running = stage.matchers.filter(({ state }) => state === 'running').length
    for (let missing = MATCHERS - running; missing > 0; missing--) stage.start(`matcher-${++last}`, 'matcher')
  }
}

/** Nobody is a member who is no longer there. */
function isWhole({ said }: Child): boolean {
  const { voters, members } = said('status')
  return voters === MATCHERS && members === MATCHERS + 1 // the observer
}
