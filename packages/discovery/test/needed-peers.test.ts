import { type PeerId, uniqueId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import type { DiscoveryContext } from '../src/driver/context.ts'
import { NeededPeers } from '../src/driver/dial/needed-peers.ts'

it('peers that do not dial leave their places to new ones, and take turns', async () => {
  await using world = simWorld({ seed: 1, traceLines: 0 })
  let asked: ReadonlySet<string> = new Set()
  const state = {
    store: { entryOf: () => ({ startedAt: 0, updatedAt: 0 }), isReachable: () => true },
    changeOwn: (change: (own: object) => void) => change({ setAskedToDial: (ids: Set<string>) => (asked = ids) }),
  }
  const scope = { add: () => {}, signal: new AbortController().signal }
  const node = { endpoint: await world.endpoint('plant'), state, scope, metrics: { undialable: { set: () => {} } } }
  const needed: PeerId[] = []
  const need = (count: number): Set<string> => {
    const added = Array.from({ length: count }, (_, i) => `peer ${needed.length + i}` as PeerId)
    needed.push(...added)
    return new Set(added.map((peerId) => uniqueId(peerId)))
  }
  new NeededPeers(node as unknown as DiscoveryContext).add('producer', () => needed)
  const silent = need(150)
  await world.run(120_000)
  const late = need(20)
  await world.run(16_000)
  expect([asked.size, late.difference(asked).size]).toEqual([64, 0])
  await world.run(30_000)
  for (let minute = 0; minute < 3; minute++) {
    for (const id of asked) silent.delete(id)
    await world.run(60_000)
  }
  expect(silent.size).toBe(0)
})
