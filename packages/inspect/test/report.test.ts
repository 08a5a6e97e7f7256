import { canonical, decodeCanonical, randomId } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { peerIdOf, secretKey } from '@mosaik/core'
import { withRates } from '@mosaik/inspect'
import type { CallTraffic, FunctionReport, GroupReport, NodeReport, StreamReport } from '@mosaik/inspect'
import { describe, expect, test } from 'vitest'
import { linkTo } from '../src/driver/reporter.ts'
import { MAX_REPORT_BYTES } from '../src/wire/protocol.ts'
import { decodeReport, encodeReport } from '../src/wire/report.ts'

const PEER: PeerId = peerIdOf(secretKey('peer'))
const NOTHING = { items: 0, bytes: 0, dropped: 0 }

function stream(parts: Partial<StreamReport> = {}): StreamReport {
  const peer = { peerId: PEER, isConnected: true, total: NOTHING, rate: undefined, queued: 3 }
  return {
    id: randomId(), name: 'ticks', role: 'producer', isOnline: true, total: NOTHING, rate: undefined, bufferSize: 1024, peers: [peer],
    omittedPeers: 0, ...parts,
  } // prettier-ignore
}

function calls(served: number, failed = 0): CallTraffic {
  const durations = [{ upToMs: 0.5, count: served }, { upToMs: 1024, count: failed }] // prettier-ignore
  return { served, failed, refused: 0, errors: { ERR_TIMEOUT: failed }, durations }
}

function handler(parts: Partial<FunctionReport> = {}): FunctionReport {
  const { served, failed } = parts.total ?? calls(5, 1)
  return {
    id: randomId(), name: 'quote', version: 2, role: 'handler', isStreaming: true, isIdempotent: true, isOnline: true, concurrency: 8,
    inflight: 3, total: calls(5, 1), rate: undefined, peers: [{ peerId: PEER, total: { served, failed }, rate: undefined }], omittedPeers: 0,
    ...parts,
  } // prettier-ignore
}

function group(parts: Partial<GroupReport> = {}): GroupReport {
  return {
    id: randomId(), name: undefined, kind: 'map', role: 'leader', leader: PEER, term: 4, lineage: randomId(), committed: 7, applied: 7,
    members: [{ peerId: PEER, standing: 'voter', isReachable: true, lag: 0, silence: 12.5, zone: 'eu-1a', reason: 'has a disk' }], omittedMembers: 0,
    voters: { total: 1, up: 1, needed: 1 }, mayLose: 0, missing: undefined, isDurable: true, ...parts,
  } // prettier-ignore
}

function report(parts: Partial<NodeReport> = {}): NodeReport {
  return {
    at: 1000,
    node: {
      peerId: PEER, label: 'matcher@rack-7', version: undefined, mosaik: '0.1.0', startedAt: 1, platform: 'linux x64', addresses: [], isOnline: false,
    }, // prettier-ignore
    links: [
      { peerId: PEER, address: '/ip4/127.0.0.1/udp/1/quic-v1', transport: 'quic', relay: undefined, direction: 'inbound', rtt: 0.25 },
    ],
    streams: [stream()],
    functions: [handler()],
    groupList: [{ id: randomId(), name: 'prices', kind: 'map', role: 'member', state: 'waiting', reason: 'no leader', machine: 'memory' }],
    groups: [group()],
    collections: [
      {
        id: randomId(), name: 'prices', kind: 'map', group: randomId(), size: 3, version: { lineage: randomId(), index: 9 }, isCurrent: true,
        displaced: { count: 7, latest: [{ key: "'ETH'", kept: '2', value: '1' }, { key: undefined, kept: undefined, value: '3' }] },
        definition: { options: { version: 0, consensus: { preset: 'fast', maxVoters: 3 }, capacity: 5 }, hasSecret: false, validators: 0 },
      },
    ], // prettier-ignore
    warnings: [{ level: 'error', component: 'mosaik:raft', text: 'it broke', reason: 'no-leader', count: 3, lastAt: 5 }],
    disks: [{ path: '/data', groups: [randomId()], free: 10, size: 20 }],
    history: [
      { type: 'lost', age: 12.5, peerId: PEER, label: 'eve', startedAt: 1 },
      { type: 'elected', age: 3, group: randomId(), name: 'prices', lineage: randomId(), leader: PEER, label: undefined, term: 4 },
    ],
    omitted: {},
    ...parts,
  }
}

describe('a report on the wire', () => {
  test('survives a round trip', () => {
    const written = report()
    expect(decodeReport(encodeReport(written))).toEqual(written)
  })

  test('has at most 8 sides of a conflict, each with at most 64 members', () => {
    const side = (members: number) =>
      ({ lineage: randomId(), members: Array<PeerId>(members).fill(PEER), commands: 5, origin: 'restored', hasLeader: true }) as const
    const conflict = Array.from({ length: 9 }, () => side(20_000))
    const [read] = decodeReport(encodeReport(report({ groups: [group({ conflict })] }))).groups
    expect(read?.conflict).toEqual(conflict.slice(0, 8).map(({ lineage }) => ({ ...side(64), lineage })))
  })

  test('of an earlier release has no history and no functions, and events of unknown form are left out', () => {
    const { history, functions: _, ...earlier } = report()
    expect(decodeReport(encodeReport(earlier))).toStrictEqual(earlier)
    const odd = [{ type: 'eclipse' }, { age: -1 }, { age: 1e300 }].map((parts) => ({ ...history?.[0], ...parts }))
    expect(decodeReport(encodeReport({ ...earlier, history: odd as never })).history).toBeUndefined()
  })

  const reasonOf = (warning) => {
    const bytes = canonical({ ...(decodeCanonical(encodeReport(report())) as object), warnings: [warning] })
    return decodeReport(bytes).warnings[0].reason
  }

  test.each([
    ['no-peer', 'the bootstrap address shop:4001 cannot be reached; check the address, and that its node is running. It will be dialled again.'],
    ['no-peer', 'no other node of this network has been found for 10 s; all nodes need the same network name'],
    ['secret-mismatch', `no connection: ${PEER} has a different network secret; set the same secret on both nodes`],
    ['secret-mismatch', `no connection: ${PEER} requires a network secret, and this node has none; set the secret on this node`],
    ['no-leader', 'collection jobs waits: no leader for 10.0 s: 1 of 2 voters reachable'],
    ['no-leader', 'group book (17c56f61e2) waits: no leader for 10.0 s: 1 of 2 voters reachable'],
    ['no-leader', 'database shop: this client waits: no replica'],
    ['restored-volumes', `group sql: this member and ${PEER} have committed different entries up to index 9, as after volumes have returned from older copies.`],
    ['restored-volumes', 'group sql: the leader lacks entry 9. Some members have probably returned from older copies of their volumes'],
    ['other', 'collection jobs: a worker waits'],
  ])('of release 0.14 has the reason %s for "%s", which no later report gets from its text', (reason, text) => {
    expect([{ text }, { text, reason: 'other' }, { text, reason: 'eclipse' }].map(reasonOf)).toEqual([reason, 'other', 'other'])
  }) // prettier-ignore

  test('of a later version is read as far as it is known', () => {
    const later = decodeCanonical(encodeReport(report())) as Record<string, never>
    const bytes = canonical({
      ...later,
      weather: 'fine',
      streams: [...later['streams'] as never, { id: 'of another form' }, 7],
      node: { ...(later['node'] as unknown as object), mood: 3 },
      disks: 'none',
    } as never) // prettier-ignore
    const { streams, node, disks } = decodeReport(bytes)
    expect([streams.length, node.label, disks]).toEqual([1, 'matcher@rack-7', []])
  })

  test.each([
    ['nothing', new Uint8Array()],
    ['a list', canonical([1])],
    ['one without a node', canonical({ at: 1 })],
  ])('that is %s is refused', (_, bytes) => {
    expect(() => decodeReport(bytes)).toThrow(expect.objectContaining({ code: 'ERR_PROTOCOL' }) as Error)
  })

  test('cannot write more than one line anywhere, nor command a terminal', () => {
    const evil = 'a\u001b[2J\nb\u202e'
    const read = decodeReport(
      encodeReport(
        report({
          streams: [stream({ name: evil })],
          functions: [handler({ name: evil, total: { ...calls(1), errors: { [evil]: 1 } } })],
          groups: [group({ name: evil, missing: evil, members: [{ ...group().members[0]!, zone: evil, reason: evil }] })],
          warnings: [{ level: 'warning', component: evil, text: evil, count: 1, lastAt: 1 }],
        }),
      ),
    )
    expect(JSON.stringify(read)).not.toMatch(/\\u001b|\\n|\u202e/)
  })
})

test('the largest report fits into a message, and says what it leaves out', { tags: ['slow'] }, () => {
  const peers = Array.from({ length: 300 }, () => ({
    peerId: PEER,
    isConnected: true,
    total: { items: 1e15, bytes: 1e15, dropped: 1e15 },
    rate: undefined,
    queued: 1e6,
  }))
  const members = Array.from({ length: 300 }, (_, i) => ({
    peerId: PEER, standing: i === 299 ? 'voter' as const : 'observer' as const, isReachable: true, lag: 1e15, silence: 1e-7,
  })) // prettier-ignore
  const durations = Array.from({ length: 160 }, (_, i) => ({ upToMs: 2 ** (i / 4), count: 1e15 }))
  const callers = peers.map(() => ({ peerId: PEER, total: { served: 1e15, failed: 1e15 }, rate: undefined }))
  const long = 'ä'.repeat(500)
  const bytes = encodeReport(
    report({
      links: Array.from({ length: 900 }, () => ({ ...report().links[0]!, address: 'x'.repeat(500) })),
      streams: Array.from({ length: 900 }, () => stream({ name: long, peers })),
      functions: Array.from({ length: 900 }, () => handler({ name: long.repeat(2), total: { ...calls(1e15), durations }, peers: callers })),
      groups: Array.from({ length: 900 }, () => group({ name: long, missing: long, members })),
      collections: Array.from({ length: 900 }, () => ({ ...report().collections[0]!, name: long })),
      warnings: Array.from({ length: 900 }, () => ({ ...report().warnings[0]!, text: long })),
    }),
  )
  expect(bytes.length).toBeLessThanOrEqual(MAX_REPORT_BYTES)
  const cut = decodeReport(bytes)
  for (const list of ['links', 'streams', 'functions', 'groups', 'collections', 'warnings'] as const) {
    expect(cut[list]?.length).toBeGreaterThan(10)
    expect((cut[list]?.length ?? 0) + (cut.omitted[list] ?? 0)).toBe(900)
  }
  const [first] = cut.groups
  expect(first?.members[0]?.standing).toBe('voter')
  expect((first?.members.length ?? 0) + (first?.omittedMembers ?? 0)).toBe(300)
})

test('rates are differences by the clock of the node, also after a producer or consumer was recreated', () => {
  const id = randomId()
  const at = (ms: number, items: number): NodeReport =>
    report({ at: ms, streams: [stream({ id, total: { items, bytes: 10 * items, dropped: 0 } })] })
  expect(withRates(at(1000, 100), at(3000, 200)).streams[0]?.rate).toEqual({ items: 50, bytes: 500, dropped: 0 })
  expect(withRates(at(1000, 100), at(3000, 20)).streams[0]?.rate).toEqual({ items: 10, bytes: 100, dropped: 0 })
})

test('rates of calls cover only the time between two reports, and are unknown if the reports cannot be compared', () => {
  const id = randomId()
  const after = report({ at: 3000, functions: [handler({ id, total: calls(300, 10) })] })
  const since = (parts: Partial<NodeReport>): FunctionReport | undefined => withRates(report(parts), after).functions?.[0]
  expect(since({ functions: [handler({ id, total: calls(100, 10) })] })).toMatchObject({
    rate: { served: 100, failed: 0, durations: [{ upToMs: 0.5, count: 100 }] },
    peers: [{ rate: { served: 100, failed: 0 } }],
  })
  expect(since({ functions: [] })?.rate).toEqual(calls(150, 5))
  expect(since({ functions: [], omitted: { functions: 1 } })?.rate).toBeUndefined()
  expect(since({ functions: [handler({ id, total: calls(301) })] })?.rate).toBeUndefined()
  expect(since({ functions: [handler({ id, peers: [], omittedPeers: 1 })] })?.peers[0]?.rate).toBeUndefined()
})

test.each([
  ['/ip4/10.0.0.1/udp/4001/quic-v1', 'quic', undefined],
  ['/ip6/::1/tcp/4001', 'tcp', undefined],
  [`/ip4/10.0.0.1/udp/4001/quic-v1/p2p/${PEER}/p2p-circuit`, 'quic', PEER],
  ['/unix/%2Fx', 'other', undefined],
  [undefined, 'other', undefined],
])('the address %s is by %s', (address, transport, relay) => {
  const connection = address === undefined ? undefined : ({ address, direction: 'outbound' } as const)
  expect(linkTo(PEER, connection, 1)).toMatchObject({ transport, relay })
})
