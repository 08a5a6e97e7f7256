import { sleep } from '@mosaik/core'
import { MOSAIK_VERSION } from '@mosaik/core/internal'
import { inspect, withRates } from '@mosaik/inspect'
import { defineMap, MosaikError, type Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { withMonitor } from '../src/connect.ts'
import { saveCollections } from '../src/data/backup/save.ts'
import { diagnose } from '../src/monitor/diagnose.ts'
import { createMonitor, type FetchReport, type MonitorOptions, VISITOR } from '../src/monitor/index.ts'
import { observedNode } from './reports.ts'

const compare: MonitorOptions['compare'] = (before, after) => ({ ...after, at: after.at - before.at })

it('polls all nodes concurrently with a timeout each, and skips visitors', async () => {
  await using world = simWorld({ seed: 1 })
  const me = await world.node('net', { discovery: { tags: VISITOR } })
  const join = (tags: readonly string[] = []): Promise<Network> => world.node('net', { discovery: { bootstrap: me.local.addresses, tags } })
  const [good, slow, old, visitor] = [await join(), await join(), await join(), await join([VISITOR])]
  await world.run(me.discovery.catalog.until(({ size }) => size === 4))

  const asked: string[] = []
  const ask: FetchReport = async (_, peer, { signal }) => {
    asked.push(peer)
    if (peer === slow.local.id) return new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error)))
    if (peer === old.local.id) throw new MosaikError('ERR_NOT_SERVED', 'its version is older')
    const { report } = observedNode('x')
    return { ...report, node: { ...report.node, mosaik: MOSAIK_VERSION }, at: 100 * asked.length }
  }
  using monitor = createMonitor(me, { ask, compare })
  const begun = world.now
  const { nodes } = await world.run(monitor.refresh())
  const stateOf = (node: Network): object | undefined => nodes.find(({ peerId }) => peerId === node.local.id)
  expect(world.now - begun).toBeLessThan(3_500)
  expect(asked.toSorted()).toEqual([good, slow, old].map(({ local }) => local.id).toSorted())
  expect(stateOf(good)).toMatchObject({ status: 'up', rtt: expect.any(Number) })
  expect(stateOf(slow)).toMatchObject({ status: 'silent', problem: { code: 'ERR_TIMEOUT' } })
  expect(stateOf(old)).toMatchObject({ status: 'silent', problem: { code: 'ERR_NOT_SERVED' } })
  expect(stateOf(visitor)).toMatchObject({ isVisitor: true })

  const again = await world.run(monitor.refresh({ only: ({ peerId }) => peerId === good.local.id }))
  expect(again.nodes.find(({ peerId }) => peerId === good.local.id)?.report?.at, 'compared with the round before').toBeLessThan(1_000)
  expect(again.nodes.find(({ peerId }) => peerId === old.local.id)?.problem, 'was not asked').toBeUndefined()

  const fewer = monitor.overview.until((overview) => overview.nodes.length === 3)
  await world.run(good.close())
  await world.run(fewer)
})

it('reads no report of a release before the previous one, so doctor and backup fail', async () => {
  await using world = simWorld({ seed: 1, lan: true })
  const me = await world.node('net', { discovery: { tags: VISITOR } })
  const old = await world.node('net')
  await world.run(old.database('shop').writer(defineMap('prices')).set('hat', 7))
  const ask = async (...args) => {
    const report = await inspect(...args)
    return { ...report, node: { ...report.node, mosaik: '0.13.0' } }
  }
  using monitor = createMonitor(me, { ask, compare })
  const nodes = diagnose(await world.run(monitor.refresh()), world.clock.now()).find(({ check }) => check === 'nodes')
  expect(nodes).toMatchObject({ verdict: 'problem', help: expect.stringMatching(/runs Mosaik 0\.13\.0.*upgrade the node/) })
  using client = withMonitor(me)
  const options = { signal: new AbortController().signal, secrets: [], only: [], exclude: [], onProgress() {}, onCopied() {} }
  const backup = await world.run(saveCollections({ ...client, monitor }, options))
  expect(backup.missing).toMatchObject([{ title: expect.stringContaining('shop') }])
})

it('measures the writes of each database and collection, and finds the node that is nearest to its memory limit', async () => {
  await using world = simWorld({ seed: 1, lan: true })
  const me = await world.node('net', { discovery: { tags: VISITOR } })
  const join = (label: string, memoryLimit: number) =>
    world.node('net', { memoryLimit, discovery: { bootstrap: me.local.addresses, about: { label } } })
  const [ann, bob] = [await join('ann', 2 ** 30), await join('bob', 2 ** 24)]
  const db = ann.database('shop')
  const [a, b, c] = [db.writer(defineMap('a')), db.writer(defineMap('b')), ann.collections.writer(defineMap('c'))]
  using monitor = createMonitor(me, { ask: inspect, compare: withRates })
  const { databases, collections } = await world.run(async () => {
    await Promise.all([bob.database('shop').ready(), ...[a, b, c].map((map) => map.insert(0, 0))])
    await sleep(world.clock, 1_000)
    await monitor.refresh()
    await Promise.all([sleep(world.clock, 1_000), ...[a, a, a, b, c, c].map((map, i) => map.insert(i, i))])
    return monitor.refresh()
  })
  expect(
    [...databases, ...collections].map(({ name, writeRate, memory }) => [name, Math.round(writeRate!), memory?.node, memory?.limit]),
  ).toEqual([
    ['shop', 4, 'bob', 2 ** 24],
    ['a', 3, 'bob', 2 ** 24],
    ['b', 1, 'bob', 2 ** 24],
    ['c', 2, 'ann', 2 ** 30],
  ])
})
