import { uniqueId } from '@mosaik/node'
import type { StreamReport, Traffic } from '@mosaik/inspect'
import type { Overview } from '../../src/monitor/index.ts'
import { buildOverview } from '../../src/monitor/overview.ts'
import type { ObservedNode } from '../../src/monitor/observed-node.ts'
import { timelineOf } from '../../src/monitor/timeline.ts'
import { channel, collection, group, member, peer, observedNode, stream } from '../reports.ts'

const MATCHERS = ['matcher-1', 'matcher-2', 'matcher-3']
const TRADERS = ['trader-ann', 'trader-bob']
const VIEWS = ['orderbook.open', 'orderbook.positions', 'orderbook.prices']
const LEADER = 'matcher-2'
const MISSING_MS = 12_000
const RUNNING_MS = 760_000

/** Returns the traffic of `items` items per second, of 80 bytes each. */
const rate = (items: number): Traffic => ({ items, bytes: 80 * items, dropped: 0 })

function end(name: string, role: StreamReport['role'], peers: readonly string[], items: number): StreamReport {
  const each = { rate: rate(items), total: rate(items * 700) }
  return stream(name, role, { ...each, rate: rate(items * peers.length), peers: peers.map((to) => channel(to, each)) })
}

/** Returns the overview of `pnpm demo --ui` seconds after its leader was killed. `flow` scales the traffic. */
export function marketAt(now: number, flow = 1): Overview {
  const [orders, reports, fills] = [100 * flow, 88 * flow, 60 * flow]
  const members = MATCHERS.map((name) => member(name, { isReachable: name !== 'matcher-1', lag: name === LEADER ? undefined : 0 }))
  const groups = ['orderbook', ...VIEWS].map((name, i) =>
    group(name, { kind: ['group', 'map', 'map', 'cell'][i] ?? 'map', leader: peer(LEADER), term: 3, committed: 8_000, members }),
  )
  const collections = VIEWS.map((name, i) =>
    collection(name, [2, 4, 1][i] ?? 1, 900, { group: uniqueId(name), kind: i === 2 ? 'cell' : 'map' }),
  )
  const led = [
    end('orderbook.orders', 'consumer', TRADERS, orders),
    end('orderbook.reports', 'producer', TRADERS, reports),
    end('orderbook.fills', 'producer', ['observer'], fills),
  ]
  const node = (name: string, parts: Parameters<typeof observedNode>[1]): ObservedNode =>
    observedNode(name, { at: now, ...parts }, { startedAt: now - RUNNING_MS, rtt: 0.6 })
  const nodes = [
    node('bootstrap', {}),
    ...MATCHERS.map((name) => node(name, { groups, collections, streams: name === LEADER ? led : [] })),
    ...TRADERS.map((name) =>
      node(name, {
        streams: [end('orderbook.orders', 'producer', [LEADER], orders), end('orderbook.reports', 'consumer', [LEADER], reports)],
      }),
    ),
    node('observer', { streams: [end('orderbook.fills', 'consumer', [LEADER], fills)] }),
  ]
  const seen = nodes.map((each) => (each.label === 'matcher-1' ? { ...each, unreachableSince: now - MISSING_MS, report: undefined } : each))
  const lost = { type: 'lost', age: MISSING_MS, peerId: peer('matcher-1'), label: 'matcher-1', startedAt: 0 } as const
  const elections = groups.map(({ id, name, leader, term }) => {
    return { type: 'elected', age: MISSING_MS - 1_000, group: id, name, lineage: id, leader, label: LEADER, term } as const
  })
  const timeline = timelineOf([{ peerId: peer(LEADER), label: LEADER, receivedAt: now, history: [lost, ...elections] }])
  return buildOverview(uniqueId('market'), now, seen, { timeline })
}
