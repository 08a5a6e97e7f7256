import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import type { DemoCluster } from '../src/demo/cluster.ts'
import { createCluster, sameState, WITHIN } from './clusters.ts'

const MATCHERS = [1, 2, 3]

let room: string
const stages: DemoCluster[] = []

afterEach(async () => {
  for (const cluster of stages.splice(0)) await cluster.kill()
  vi.unstubAllEnvs()
  await rm(room, { recursive: true })
})

/**
 * Starts three matchers on their stores, and a trader that sends `count` instructions. Returns the trader's totals and
 * the state.
 */
async function market(count: number) {
  const cluster = createCluster('orderbook-store-test')
  stages.push(cluster)
  await cluster.bootstrap()
  for (const i of MATCHERS)
    cluster.start(`matcher-${i}`, 'matcher', '--check', '--secret', `matcher ${i}`, '--store', join(room, String(i)))
  const trader = cluster.start('trader', 'trader', '--count', String(count))
  await cluster.until('the end of the trader', () => trader.lastEvent('totals')['sent'] !== undefined)
  return { cluster, totals: trader.lastEvent('totals'), state: await sameState(cluster, count) }
}

it.each(sized(['SIGKILL'], ['SIGTERM', 'SIGKILL']))(
  'the stored book survives when all matchers end by %s',
  { timeout: 2 * WITHIN },
  async (signal) => {
    vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS']} --conditions=@mosaik/source`)
    room = await mkdtemp(join(tmpdir(), 'orderbook-'))
    const first = await market(600)
    expect(first.totals).toMatchObject({ sent: 600, takenBefore: 0 })
    await (signal === 'SIGTERM' ? first.cluster.leave() : first.cluster.kill())
    const second = await market(900)
    expect(second.totals).toMatchObject({ sent: 300, acknowledged: 300, takenBefore: 600 })
    expect(second.state).toMatchObject({ broken: [], instructions: 900 })
  },
)
