import { createMetrics, silentLogger } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { watchNetworkChanges } from '../../src/connection/network-change.ts'
import { networkMetrics } from '../../src/metrics.ts'
import type { PeerConnection } from '../../src/connection/peer-connection.ts'

/** A connection that refuses a probe after `answerMs`, or never. */
function conn(
  world: ReturnType<typeof simWorld>,
  answerMs: number | undefined,
): { readonly it: PeerConnection; probes: number; ended: boolean } {
  const state = { it: {} as PeerConnection, probes: 0, ended: false }
  const newStream = (_protocol: string, { signal }: { readonly signal: AbortSignal }): Promise<never> => {
    state.probes += 1
    return new Promise((_resolve, reject) => {
      if (answerMs !== undefined) world.clock.after(answerMs, () => reject(new Error('not served')))
      signal.addEventListener('abort', () => reject(signal.reason))
    })
  }
  state.it = { peer: 'a peer', usable: true, connection: { newStream }, abort: () => (state.ended = true) } as unknown as PeerConnection
  return state
}

it('a machine that has lost an address, or slept, ends the connections that do not answer, and no others', async () => {
  await using world = simWorld({ seed: 1 })
  let hosts = new Set(['10.0.0.1', '10.0.0.2'])
  let slept = 0
  const clock = { ...bound(world.clock), now: () => world.clock.now() + slept }
  const [good, dead] = [conn(world, 1400), conn(world, undefined)]
  const metrics = networkMetrics(createMetrics(), { network: 'n' })
  const stop = watchNetworkChanges({ clock, logger: silentLogger, metrics, conns: () => [good.it, dead.it] }, () => hosts)
  await world.run('10s')
  hosts = new Set([...hosts, '10.0.0.3'])
  await world.run('10s')
  expect([good.probes, dead.probes]).toEqual([0, 0])

  hosts = new Set(['10.0.0.1', '10.0.0.3'])
  await world.run('2600ms')
  expect([good.probes, good.ended, dead.probes, dead.ended]).toEqual([1, false, 1, true])

  slept = 60_000
  await world.run('10s')
  expect([good.probes, good.ended]).toEqual([2, false])
  stop()
  hosts = new Set()
  await world.run('10s')
  expect(good.probes).toBe(2)
})

it.each([
  { now: ['10.0.0.2', '10.0.0.9'], route: '10.0.0.9', ends: true },
  { now: ['10.0.0.2'], route: undefined, ends: false },
  { now: ['10.0.0.1', '10.0.0.9'], route: '10.0.0.9', ends: false },
])('a connection ends before its probe only when its own address is replaced: %o', async ({ now, route, ends }) => {
  await using world = simWorld({ seed: 1 })
  let hosts = new Set(['10.0.0.1', '10.0.0.2'])
  const one = conn(world, 1400)
  Object.assign(one.it, { source: Promise.resolve('10.0.0.1') })
  const metrics = networkMetrics(createMetrics(), { network: 'n' })
  const stop = watchNetworkChanges(
    { clock: world.clock, logger: silentLogger, metrics, conns: () => [one.it] },
    () => hosts,
    async () => (world.clock.monotonic() > 600 ? route : undefined),
  )
  hosts = new Set(now)
  await world.run('1100ms')
  expect(one.ended).toBe(ends)
  stop()
})

function bound(clock: ReturnType<typeof simWorld>['clock']): typeof clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    after: (ms, task) => clock.after(ms, task),
    turn: (task) => clock.turn(task),
  }
}
