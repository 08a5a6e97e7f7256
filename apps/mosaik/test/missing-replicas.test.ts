import { sleep } from '@mosaik/core'
import { inspect, withRates } from '@mosaik/inspect'
import { defineMap, fileLog, uniqueId } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'
import { groupAdvice } from '../src/monitor/advice.ts'
import { createMonitor, VISITOR } from '../src/monitor/index.ts'
import { buildOverview } from '../src/monitor/overview.ts'
import { createRoster } from '../src/monitor/roster.ts'
import { timelineOf } from '../src/monitor/timeline.ts'
import { pageStateOf } from '../src/ui/page-state.ts'
import { createTrends } from '../src/ui/trends.ts'
import { group, member, NOW, observedNode, peer, stream, unreachable } from './reports.ts'

const pageOf = (overview, now) => pageStateOf(overview, { network: 'net', canWrite: false, now, trends: createTrends() })

it.each([
  ['close', 'on disk'],
  ['crash', 'on disk'],
  ['close', 'in memory'],
])('names a replica six minutes after its %s %s, and dates its absence like the timeline', { tags: ['slow'] }, async (end, place) => {
  await using world = simWorld({ seed: 1, lan: true })
  const me = await world.node('net', { discovery: { tags: VISITOR } })
  const isDurable = place === 'on disk'
  const shops = []
  for (const label of ['shop-1', 'shop-2', 'shop-3']) {
    const storage = (id) => fileLog(`/data/${id}`, { disk: world.disk(label).mount({ clock: world.clock }) })
    shops.push(await world.node('net', { replicas: 3, discovery: { about: { label } }, ...(isDurable && { groups: { storage } }) }))
  }
  const monitorOf = (isWatched) => createMonitor(me, { ask: inspect, compare: withRates, isWatched })
  using early = monitorOf(true)
  await world.run(async () => {
    await Promise.all(shops.map((shop) => shop.database('shop').writer(defineMap('prices')).insert('a', 1)))
    await sleep(world.clock, 15_000)
    await early.refresh()
    await (end === 'close' ? shops[1].close() : world.crash(shops[1]))
    await sleep(world.clock, 380_000)
  })
  const step = /^Start shop-2 again \(missing for 6 min/
  // A group in memory drops the voter, so only a monitor that has seen it can name it.
  using late = monitorOf(true)
  for (const monitor of isDurable ? [early, late] : [early]) {
    const { nodes, groups, notices, timeline } = pageOf(await world.run(monitor.refresh()), world.clock.now())
    const { at } = timeline.find(({ type }) => type === 'left' || type === 'lost')
    expect(nodes).toMatchObject([{ status: 'up' }, { name: 'shop-2', unreachableSince: at }, { status: 'up' }])
    expect(groups[0].members.find(({ name }) => name === 'shop-2').missingSince).toBe(at)
    expect(notices[0].text).toMatch(step)
  }
  using once = monitorOf(false)
  const { groups, nodes } = await world.run(once.refresh())
  expect([step.test(groupAdvice(groups[0], world.clock.now())[0]), nodes.length]).toEqual([isDurable, 2])
})

describe('a group whose voters have all stopped', () => {
  const NAMES = ['a', 'b', 'c']
  const serving = (names, facts = {}) => {
    const report = group('book', { leader: peer(names[0]), members: names.map((name) => member(name)), ...facts })
    return names.map((name) => observedNode(name, { groups: [report] }))
  }
  /** Shows a roster each catalog at its second, and returns what the page says of the last one. */
  function after(...catalogs) {
    const roster = createRoster()
    const pages = catalogs.map(([second, catalog]) => {
      const now = NOW + second * 1_000
      const overview = buildOverview(uniqueId('net'), now, roster.complete(catalog, [], now))
      roster.keepOnly(overview.nodes)
      return pageOf(overview, now)
    })
    return pages.at(-1).notices.map(({ title, text }) => `${title}. ${text}`)
  }
  const restarted = (name, facts = {}) => observedNode(name, {}, { startedAt: NOW + 5_000, ...facts })

  it('stays stopped, although the catalog has dropped them', () => {
    const closing = NAMES.map((name) => observedNode(name))
    expect(after([0, serving(NAMES)], [1, closing], [2, []], [3_600, [observedNode('bootstrap')]])).toEqual([
      expect.stringMatching(/^book cannot be written to. Start a, b, c again \(missing for 59 min 58 s\)/),
    ])
  })

  it.each([
    ['have not been polled', { report: undefined, isNew: true }],
    ['have not opened it', {}],
  ])('is not healthy while they have restarted, and %s', (_, facts) => {
    expect(after([0, serving(NAMES)], [1, []], [6, NAMES.map((name) => restarted(name, facts))])).toEqual([
      'book has no leader yet. Wait for a, b, c to open it and report on it.',
    ])
  })

  it('does not take a voter that returns for the replacement of another', () => {
    const shops = ['shop-1', 'shop-2', 'shop-3']
    expect(after([0, serving(shops)], [1, []], [6, [restarted('shop-1')]], [7, []])).toEqual([
      expect.stringMatching(/Start shop-1, shop-2, shop-3 again \(missing for up to 6 s\)/),
    ])
  })

  it('does not ask for a voter that was replaced before they stopped', () => {
    const producing = (names) =>
      serving(names, { isDurable: true }).map((node) => ({ ...node, streams: new Set([stream('ticks', 'producer').id]) }))
    const killed = unreachable(producing(NAMES)[2], 0)
    const [a, b, successor] = producing(['a', 'b', 'd'])
    const whole = [a, b, { ...successor, startedAt: NOW + 5_000 }, killed]
    expect(after([0, producing(NAMES)], [30, whole])).toEqual([])
    expect(after([0, producing(NAMES)], [30, whole], [87, [killed]], [90, [killed]])).toEqual([
      'book cannot be written to. Start a, b, d again (missing for 3 s). No running node is a member of it.',
    ])
  })

  it('does not promise that a start brings back data that was only in memory', () => {
    const [inMemory, onDisk] = [false, true].map(
      (isDurable) => after([0, serving(NAMES, { isDurable })], [1, []], [60, [restarted('other')]])[0],
    )
    expect(inMemory).toMatch(
      /or restart mosaik ui if you have retired this service. Its data was only in memory.* only a backup brings it back/,
    )
    expect(onDisk).toMatch(/Start a, b, c again \(missing for 59 s\)\. No running node/)
  })

  it('is stopped as soon as no poll can connect, and waits for a voter that is starting', () => {
    const dead = serving(NAMES).map((node) => ({ ...node, report: undefined, problem: { code: 'ERR_UNREACHABLE', message: '' } }))
    expect(after([0, dead])).toEqual([expect.stringMatching(/ cannot be written to. Start a, b, c again/)])
    const running = serving(['a', 'b'], { members: [member('a'), member('b'), member('c', { isReachable: false })] })
    expect(after([0, [...running, restarted('c', { report: undefined, isNew: true })]])).toEqual([
      expect.stringMatching(/ Wait for c to finish starting.$/),
    ])
  })

  it('is forgotten if they run without it, if others replace them, or if it was in the memory of one process', () => {
    const without = NAMES.map((name) => restarted(name))
    const others = NAMES.map((name) => restarted(`new ${name}`, { label: name }))
    expect(after([0, serving(NAMES)], [1, []], [6, without], [37, without])).toEqual([])
    expect(after([0, serving(NAMES)], [1, NAMES.map((name) => observedNode(name))])).toEqual([])
    expect(after([0, serving(NAMES)], [1, []], [6, others], [7, []])).toEqual([])
    expect(after([0, serving(['a'])], [1, []])).toEqual([])
    expect(after([0, serving(['a'], { isDurable: true })], [1, []])).toHaveLength(1)
  })
})

describe('the timeline', () => {
  const event = (type, name, age, startedAt = 1) => ({ type, age, peerId: peer(name), label: name, startedAt })
  const logOf = (name, ...history) => ({ peerId: peer(name), label: name, receivedAt: NOW, history })
  const told = (...logs) =>
    timelineOf(logs)
      .map(({ type, nodes }) => `${type} ${nodes.map(({ name }) => name)}`)
      .toReversed()

  it('puts the loss of a process before the start of the next one, although a witness notices it later', () => {
    const restart = logOf('b', event('joined', 'b', 5_000, 2))
    expect(told(restart, logOf('a', event('lost', 'b', 4_000)))).toEqual(['lost b', 'joined b'])
    expect(
      told(restart, logOf('a', event('lost', 'b', 90_000), event('returned', 'b', 4_500)), logOf('c', event('lost', 'b', 4_000))),
    ).toEqual(['lost b', 'joined b'])
  })

  it('does not combine a return with one that came before its loss', () => {
    expect(told(logOf('a', event('returned', 'b', 3_000), event('lost', 'c', 2_000), event('returned', 'c', 1_000)))).toEqual([
      'returned b',
      'lost c',
      'returned c',
    ])
  })
})
