import { uniqueId } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { groupStatus } from '../../page/health.ts'
import { isAiling, noticesOf } from '../../page/notices.ts'
import { urgentAdvice } from '../../src/monitor/advice.ts'
import { listAlerts } from '../../src/monitor/alerts.ts'
import { buildOverview } from '../../src/monitor/overview.ts'
import type { ObservedNode } from '../../src/monitor/observed-node.ts'
import { pageStateOf } from '../../src/ui/page-state.ts'
import { createTrends } from '../../src/ui/trends.ts'
import { channel, group, member, NOW, peer, observedNode, stream, traffic, unreachable } from '../reports.ts'

const look = (...nodes: readonly ObservedNode[]) => buildOverview(uniqueId('test'), NOW, nodes)
const notices = (...nodes: readonly ObservedNode[]) => listAlerts(look(...nodes), NOW)

/**
 * Builds a group report as its leader, the first of `names`, would send it. The members in `missing` are unreachable.
 */
function led(name: string, names: readonly string[], missing: readonly string[] = []) {
  const members = names.map((each) => member(each, { isReachable: !missing.includes(each) }))
  return group(name, { role: 'leader', leader: peer(names[0] as string), members })
}

describe('what needs attention', () => {
  it('is nothing where all is well', () => {
    expect(notices(observedNode('a', { groups: [led('book', ['a', 'b', 'c'])] }), observedNode('b'), observedNode('c'))).toEqual([])
  })

  it('includes a node that hangs, and a stream without a running producer', () => {
    const titles = (...nodes) =>
      noticesOf(pageStateOf(look(...nodes), { network: 'test', canWrite: false, now: NOW, trends: createTrends() })).map(
        ({ title }) => title,
      )
    const desk = observedNode('desk', { streams: [stream('ticks', 'consumer')] })
    const feed = observedNode('feed', { streams: [stream('ticks', 'producer')] })
    const hanging = { ...feed, report: undefined, problem: { code: 'ERR_TIMEOUT', message: 'no answer' } }
    expect(titles(desk, feed)).toEqual([])
    expect(titles(desk, hanging)).toEqual(['feed does not answer', 'ticks has no producers'])
    expect(titles(desk, unreachable(feed))).toEqual(['feed is missing', 'ticks has no producers'])
    expect(titles(desk)).toEqual(['ticks has no producers'])
  })

  it('names who is missing in a group that cannot afford to lose another member, once for all groups', () => {
    const groups = ['book', 'prices', 'open'].map((name) => led(name, ['a', 'b', 'c'], ['b']))
    expect(
      notices(observedNode('a', { groups }), unreachable(observedNode('b', {}, { groups: new Set(groups.map(({ id }) => id)) }), 12_000)),
    ).toEqual([
      {
        severity: 'warning',
        about: { kind: 'group', id: uniqueId('book') },
        title: 'book and 2 other groups cannot afford to lose another member',
        text: expect.stringContaining('Start b again (missing for 12 s).'),
      },
    ])
  })

  it('says how many more may fail where somebody is missing and the group still has enough', () => {
    const five = led('book', ['a', 'b', 'c', 'd', 'e'], ['b'])
    expect(notices(observedNode('a', { groups: [five] }), unreachable(observedNode('b'), 12_000))).toMatchObject([
      {
        about: { kind: 'node', id: peer('b') },
        title: 'b is missing',
        text: 'Start b again, or check its host. It has been unreachable for 12 s. book may lose 1 more.',
      },
    ])
  })

  it('has groups that have stopped and streams that lose items first', () => {
    const stopped = group('book', { members: [member('a'), member('b', { isReachable: false }), member('c', { isReachable: false })] })
    const rate = traffic(90, 20)
    const slow = [stream('ticks', 'consumer', { bufferSize: 100, peers: [channel('a', { queued: 99 })] })]
    const found = notices(
      observedNode('a', {
        groups: [led('fine', ['a', 'd'])],
        streams: [stream('ticks', 'producer', { rate, peers: [channel('desk', { rate })] })],
      }),
      observedNode('d', { groups: [stopped] }),
      observedNode('desk', { streams: slow }),
      unreachable(observedNode('zoe')),
    )
    expect(found.map(({ severity, title }) => [severity, title])).toEqual([
      ['critical', 'book cannot be written to'],
      ['critical', 'ticks loses 20 items per second'],
      ['warning', 'fine cannot afford to lose another member'],
      ['warning', 'zoe is missing'],
    ])
    expect(found[1]?.text).toContain('desk does not keep up: 99 items wait there')
  })

  it('does not blame the connection for items that a consumer skips', () => {
    const found = notices(
      observedNode('a', { streams: [stream('ticks', 'producer', { rate: traffic(90), peers: [channel('desk', { rate: traffic(90) })] })] }),
      observedNode('desk', { streams: [stream('ticks', 'consumer', { rate: traffic(70, 20), peers: [channel('a')] })] }),
    )
    expect(found).toMatchObject([
      { title: 'ticks loses 20 items per second', text: expect.stringContaining('are not valid for its schema') },
    ])
  })

  it('begins with what to do if a majority is missing, and names the group in the command that recovers it', () => {
    const members = [member('a'), member('b', { isReachable: false }), member('c', { isReachable: false })]
    const missing = '1 of 3 voters reachable (2 needed), waiting for 12D3…abcdef; 1 of 2 members (quorum) reachable'
    const nodes = (name) => [
      observedNode('a', { groups: [group(name, { members, missing })] }),
      unreachable(observedNode('b')),
      unreachable(observedNode('c')),
    ]
    expect(notices(...nodes('book'))).toMatchObject([
      { text: 'Start b, c again. Writes wait: only 1 of 3 voters is up, and 2 are needed.' },
    ])
    const advice = (name) => urgentAdvice(look(...nodes(name)).groups[0], NOW).join(' ')
    expect(advice('book')).toContain('mosaik group book recover')
    expect(advice('a; b')).toContain(`mosaik group ${uniqueId('a; b').slice(0, 10)} recover`)
  })

  it('stays while the only node that shows its cause does not report, and ends with the cause', () => {
    const full = observedNode('a', { disks: [{ path: '/data', free: 0, size: 100, room: 'full' }] })
    const silent = { ...full, report: undefined, problem: { code: 'ERR_TIMEOUT', message: 'no answer' } }
    const before = notices(full)
    expect(before).toMatchObject([{ title: 'A disk of a is full', text: expect.stringMatching(/^Remove data/) }])
    expect([full, silent, observedNode('a')].map((node) => listAlerts(look(node), NOW, before))).toEqual([before, before, []])
  })

  it.each([
    ['healthy', {}, false],
    ['incomplete', { isReachable: false }, true],
    ['lagging', { lag: 50_000 }, true],
  ])('calls a group of five %s, and shows green only if all is well', (text, facts, expected) => {
    const members = [...['a', 'b', 'c', 'd'].map((name) => member(name)), member('e', facts)]
    const overview = look(observedNode('a', { groups: [group('book', { role: 'leader', leader: peer('a'), members })] }))
    const page = pageStateOf(overview, { network: 'test', canWrite: false, now: NOW, trends: createTrends() })
    expect([groupStatus(page.groups[0]).text, isAiling(page)]).toEqual([text, expected])
  })

  it('counts nodes where many are missing', () => {
    const gone = Array.from({ length: 5 }, (_, i) => unreachable(observedNode(`n-${i}`), 1_000 * (i + 1)))
    expect(notices(...gone)).toMatchObject([
      { title: '5 nodes are missing', text: 'Start them again, or check their hosts. n-4 has been unreachable for 5 s.' },
    ])
  })
})

describe('the page state', () => {
  const setting = { network: 'test', canWrite: false, now: NOW, trends: createTrends() }

  it('contains neither reports nor visitors', () => {
    const picture = pageStateOf(look(observedNode('a'), observedNode('me', {}, { isVisitor: true })), setting)
    expect(picture.nodes).toEqual([expect.not.objectContaining({ report: expect.anything() })])
  })

  it('counts a group as stopped if all its members are unreachable', () => {
    const dead = ['a', 'b', 'c'].map((name) => unreachable(observedNode(name, {}, { groups: new Set([uniqueId('book')]) })))
    expect(pageStateOf(look(...dead), setting)).toMatchObject({
      groups: [{ health: 'stopped' }],
      notices: [{ severity: 'critical', title: expect.stringContaining('cannot be written to') }],
    })
  })

  it('prefers edges that lose items, then the busiest ones, and counts the omitted edges', () => {
    const peers = Array.from({ length: 4_500 }, (_, i) => channel(`c${i % 9}`, { rate: traffic(i, i === 3 ? 1 : 0) }))
    const ends = Array.from({ length: 500 }, (_, i) =>
      observedNode(`p${i}`, { streams: [stream('ticks', 'producer', { peers: peers.slice(9 * i, 9 * i + 9) })] }),
    )
    const { streams, omitted } = pageStateOf(look(...ends), setting)
    expect(omitted.edges).toBe(500)
    const kept = streams[0]?.edges.map(({ rate }) => rate?.items ?? 0) ?? []
    expect([kept.length, kept.includes(3), Math.min(...kept.filter((items) => items !== 3))]).toEqual([4_000, true, 501])
  })
})

describe('trends', () => {
  const flowing = (at: number, items: number | undefined) => {
    const rate = items === undefined ? undefined : traffic(items)
    return { ...look(observedNode('a', { streams: [stream('ticks', 'producer', { rate })] })), at }
  }

  it('keep ten minutes, a sample for every two seconds, and fall to zero when nobody sends', () => {
    const trends = createTrends()
    const steady = flowing(0, 5)
    for (let at = 0; at <= 1_200_000; at += 1_000) trends.add({ ...steady, at })
    const samples = trends.samples(uniqueId('ticks') as never)
    expect([samples.length, samples[0]?.at, samples.at(-1)?.at]).toEqual([301, 600_000, 1_200_000])
    expect(trends.samples()).toEqual(samples)
    const other = { ...look(observedNode('b', { streams: [stream('other', 'producer', { rate: traffic(1) })] })) }
    const silent = flowing(0, undefined)
    trends.add({ ...other, streams: [...other.streams, ...silent.streams], at: 1_202_000 })
    expect(trends.recent(uniqueId('ticks') as never).slice(-2)).toEqual([5, 0])
  })

  it('count every polling round, by its length', () => {
    const trends = createTrends()
    // Three items arrive in every other round.
    for (let round = 0; round <= 8; round++) trends.add(flowing(round * 1_000, round % 2 === 0 ? 0 : 3))
    // This round has waited 3 s for a dead node.
    trends.add(flowing(12_000, 10), 9_000)
    trends.add(flowing(13_000, 0))
    expect(trends.recent()).toEqual([0, 1.5, 1.5, 1.5, 1.5, 2])
  })

  it('fall to zero when the last producer of all streams is gone', () => {
    const trends = createTrends()
    trends.add(flowing(0, 5))
    trends.add(flowing(2_000, undefined))
    expect([trends.recent(), trends.recent(uniqueId('ticks') as never)]).toEqual([[5, 0], [5, 0]]) // prettier-ignore
  })
})
