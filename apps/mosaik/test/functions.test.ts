import type { CallTraffic, FunctionReport } from '@mosaik/inspect'
import { uniqueId } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { conduitsOf } from '../page/map/conduits.ts'
import { familiesOf } from '../page/map/families.ts'
import { flowsOf, layoutOf } from '../page/map/layout.ts'
import { linesOf } from '../page/map/lines.ts'
import { functionRows, headline, nodeRows } from '../src/commands/tables.ts'
import { listAlerts } from '../src/monitor/alerts.ts'
import type { Overview } from '../src/monitor/index.ts'
import type { ObservedNode } from '../src/monitor/observed-node.ts'
import { buildOverview } from '../src/monitor/overview.ts'
import { createFailureMemory } from '../src/monitor/recent-failures.ts'
import { pageStateOf } from '../src/ui/page-state.ts'
import { createTrends } from '../src/ui/trends.ts'
import { channel, NOW, observedNode, peer, stream, traffic, unreachable } from './reports.ts'

const look = (...nodes: readonly ObservedNode[]): Overview => buildOverview(uniqueId('test'), NOW, nodes)
const pageOf = (overview: Overview) => pageStateOf(overview, { network: 'test', canWrite: false, now: NOW, trends: createTrends() })

/** Builds the traffic of `served` results and of failures by code. `durations` maps ms to a number of calls. */
function calls(served: number, errors: Record<string, number> = {}, durations: Record<number, number> = {}): CallTraffic {
  const failed = Object.values(errors).reduce((a, b) => a + b, 0)
  return { served, failed, refused: 0, errors, durations: Object.entries(durations).map(([ms, count]) => ({ upToMs: Number(ms), count })) }
}

/** Builds a report whose total equals its rate. All its calls are with the node `other`. */
function end(name: string, role: FunctionReport['role'], rate: CallTraffic, other?: string): FunctionReport {
  return {
    id: uniqueId(name), name, version: undefined, role, isStreaming: false, isIdempotent: false, isOnline: true, concurrency: undefined,
    inflight: 0, total: rate, rate, peers: other === undefined ? [] : [{ peerId: peer(other), total: rate, rate }], omittedPeers: 0,
  } // prettier-ignore
}

const node = (name: string, ...functions: readonly FunctionReport[]): ObservedNode => observedNode(name, { functions })

const shop = look(
  node('api-1', end('quote', 'handler', calls(60, {}, { 1: 60 }), 'web')),
  node('api-2', end('quote', 'handler', calls(30, { ERR_TIMEOUT: 2 }, { 1: 32 }), 'web')),
  node('web', end('quote', 'caller', calls(90, { ERR_TIMEOUT: 2, ERR_BUSY: 8 }, { 2: 60, 8: 38, 500: 2 }))),
)

describe('a function in the overview', () => {
  it('counts each call once, with the latency and the failures that only callers see', () => {
    expect(shop.functions).toMatchObject([
      {
        handlers: [{ name: 'api-1', rate: { calls: 60 }, latency: { p99: 1 } }, { name: 'api-2', rate: { calls: 32, failed: 2 } }],
        rate: { calls: 100, failed: 10, errors: { ERR_TIMEOUT: 2, ERR_BUSY: 8 } },
        latency: { p50: 2, p99: 500 },
        edges: [{ from: peer('web'), to: peer('api-1'), rate: { calls: 60 } }, { to: peer('api-2'), rate: { calls: 32, failed: 2 } }],
      },
    ]) // prettier-ignore
    expect(functionRows(shop)).toEqual([
      ['quote', { text: 'api-1 and 1 more' }, 'web', '100', '2.0 ms', '500 ms', { text: '10', colour: 'red' }],
    ])
    expect(headline(shop, (_, text) => text)).toBe('3 nodes · 1 function failing')
    expect(nodeRows(shop).map((row) => row.at(-1))).toEqual(['serves quote', 'serves quote', ''])
  })

  it('comes from the catalog without a report, and leaves out unreachable nodes', () => {
    const silent = { ...node('api', end('quote', 'handler', calls(1))), report: undefined }
    const lost = unreachable(node('old', end('quote', 'handler', calls(1))))
    expect(look(silent, lost).functions).toMatchObject([{ name: undefined, handlers: [{ name: 'api' }], total: undefined }])
    expect(look(lost, node('web', end('quote', 'caller', calls(1), 'old'))).functions).toMatchObject([{ handlers: [], edges: [] }])
  })

  it('needs attention if calls fail or no node serves it, but not if calls are cancelled', () => {
    expect(listAlerts(shop, NOW)).toMatchObject([
      {
        severity: 'warning',
        title: '10 % of the calls of quote fail',
        text: expect.stringMatching(/^Add handlers.*they are full.*ERR_BUSY/),
      },
    ])
    const overview = look(
      node('web', end('search', 'handler', calls(1_000, { ABORTED: 500, ERR_TIMEOUT: 1 }), 'web'), end('tax', 'caller', calls(0))),
    )
    expect(listAlerts(overview, NOW)).toMatchObject([{ about: { kind: 'function', id: uniqueId('tax') }, title: 'No node serves tax' }])
    expect(overview.functions.map(({ name }) => name)).toEqual(['tax', 'search'])
    expect(overview.functions[1]?.edges).toMatchObject([{ rate: { calls: 1_501, failed: 1 } }])
  })
})

describe('a watched network', () => {
  /** Polls once a second, and returns the alerts of each round. */
  function watch(seconds: number, nodesAt: (second: number) => readonly ObservedNode[]) {
    const memory = createFailureMemory()
    return Array.from({ length: seconds }, (_, second) => {
      const overview = { ...look(...nodesAt(second)), at: NOW + second * 1_000 }
      memory.add(overview)
      return listAlerts(memory.annotate(overview), overview.at)
    })
  }
  const [failure, success, none] = [calls(0, { ERR_HANDLER_FAILED: 1 }), calls(1), calls(0)]
  const serving = (rate) => [node('api', end('quote', 'handler', rate))]

  it.each([5, 90])('has a steady alert for a function that is called every %d s, and always fails', (every) => {
    const rounds = watch(2 * every, (second) => serving(second % every === 0 ? failure : none))
    expect(new Set(rounds.map(([alert]) => `${alert?.severity}: ${alert?.title}`))).toEqual(
      new Set(['critical: 100 % of the calls of quote fail']),
    )
  })

  const told = (rounds) => rounds.map(([alert]) => alert && `${alert.severity}: ${alert.title}`)

  it('ends the alert after three successful calls, or after ten minutes without a call', () => {
    const lasts = (later, seconds) =>
      watch(seconds, (second) => serving(second === 0 ? failure : later)).findIndex((alerts) => alerts.length === 0)
    expect([lasts(success, 70), lasts(none, 610)]).toEqual([3, 601])
    const results = [failure, failure, failure, failure, success, success, success]
    const rounds = watch(20, (second) => serving(results[second] ?? none))
    expect(rounds.map((alerts) => alerts.length)).toEqual([...Array(6).fill(1), ...Array(14).fill(0)])
  })

  it.each([1, 5, 90])('has a steady alert for a function that is called every %d s, and fails every second call', (every) => {
    const resultOf = (call) => (call % 2 === 0 ? failure : success)
    const rounds = watch(Math.max(130, 8 * every), (second) => serving(second % every === 0 ? resultOf(second / every) : none))
    expect(new Set(rounds.map(([alert]) => alert?.severity))).toEqual(new Set(['critical']))
  })

  it('keeps the alert of a function that fails every tenth call, until 19 calls have succeeded', () => {
    const rounds = watch(130, (second) => serving(second % 10 === 0 && second <= 100 ? failure : success))
    expect(rounds.slice(10).map((alerts) => alerts.length)).toEqual([...Array(109).fill(1), ...Array(11).fill(0)])
  })

  it('is critical at once if a busy function begins to fail every call, and calm as soon as it works again', () => {
    const rounds = watch(72, (second) => serving(second >= 60 && second < 70 ? calls(0, { ERR_HANDLER_FAILED: 5 }) : calls(5)))
    expect(told(rounds).slice(59)).toEqual([
      undefined,
      ...Array(10).fill('critical: 100 % of the calls of quote fail'),
      undefined,
      undefined,
    ])
  })

  /** A producer and its consumers. The producer counts `dropped` items, but none for a consumer that it still lists. */
  const ticking = (consumers, dropped) => [
    observedNode('a', {
      streams: [stream('ticks', 'producer', { rate: traffic(50, dropped), peers: consumers.map((name) => channel(name)) })],
    }),
    ...consumers.map((name) => observedNode(name, { streams: [stream('ticks', 'consumer')] })),
  ]

  it.each([2, 3])('has no alert for an item that was dropped in second 2, if a consumer is gone in second %d', (goneAt) => {
    const rounds = watch(6, (second) => ticking(second < goneAt ? ['c1', 'c2'] : ['c1'], second === 2 ? 0.9 : 0))
    expect(rounds.flat()).toEqual([])
  })

  it('tells a past loss of a consumer that still runs as a count, and only warns of it after 15 s', () => {
    const rounds = told(watch(63, (second) => ticking(['c1', 'c2'], second === 2 ? 7 : 0)))
    expect([3, 16, 17, 61, 62].map((second) => rounds[second])).toEqual([
      ...Array(2).fill('critical: ticks has lost 7 items'),
      ...Array(2).fill('warning: ticks has lost 7 items'),
      undefined,
    ])
  })

  it('ends the alert about a slow consumer when that consumer leaves', () => {
    const rate = traffic(90, 20)
    const slow = [observedNode('a', { streams: [stream('ticks', 'producer', { rate, peers: [channel('c1'), channel('c2', { rate })] })] })]
    const rounds = watch(2, (second) => (second === 0 ? slow : ticking(['c1'], 0)))
    expect(told(rounds)).toEqual(['critical: ticks loses 20 items per second', undefined])
  })

  it('keeps the alert and the cause of a loss of items between bursts', () => {
    const rounds = watch(30, (second) => {
      const rate = traffic(90, second === 0 ? 20 : 0)
      const consumer = stream('ticks', 'consumer', { bufferSize: 100, peers: [channel('a', { queued: second === 0 ? 99 : 0 })] })
      return [
        observedNode('a', { streams: [stream('ticks', 'producer', { rate, peers: [channel('desk', { rate })] })] }),
        observedNode('desk', { streams: [consumer] }),
      ]
    })
    expect(rounds.map((alerts) => alerts.length)).toEqual(Array(30).fill(1))
    expect(rounds[29][0].text).toMatch(/^Consume on more nodes.* desk does not keep up.* The latest loss was 29 s ago/)
  })
})

describe('a function on the page', () => {
  it('is kept apart from a stream of the same name, on the map and in the trends', () => {
    const streams = [stream('quote', 'producer', { rate: traffic(5), peers: [channel('api', { rate: traffic(5) })] })]
    const overview = look(observedNode('web', { streams }), node('api', end('quote', 'handler', calls(6, { ERR_TIMEOUT: 1 }), 'web')))
    const page = pageOf(overview)
    const conduits = conduitsOf(page)
    const families = familiesOf(page.nodes, conduits)
    const layout = layoutOf(families, flowsOf(families, conduits, []), (text) => 7 * text.length, 800)
    expect(linesOf(layout, conduits)).toMatchObject([
      { conduits: [{ kind: 'function', items: 7, dropped: 1 }, { kind: 'stream', items: 5, dropped: 0 }] },
    ]) // prettier-ignore
    const trends = createTrends()
    trends.add(overview)
    expect([trends.recent(uniqueId('quote')), trends.calls.recent(uniqueId('quote'))]).toEqual([[5], [7]])
  })

  it('is left out beyond the limit, unless it is among the busiest', () => {
    const many = Array.from({ length: 4_096 }, (_, i) => end(`f${i}`, 'handler', calls(i === 4_000 ? 1 : 0)))
    const { functions, omitted } = pageOf(look(node('api', ...many)))
    expect([functions.length, omitted.functions, functions.at(-1)?.name]).toEqual([500, 3_596, 'f4000'])
  })
})
