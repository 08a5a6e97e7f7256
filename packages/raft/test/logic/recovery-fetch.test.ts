import { describe, expect, test } from 'vitest'
import { Cluster, type NodeOptions } from './cluster.ts'
import { History, LoneMember } from './lone-member.ts'

const IN_MEMORY: NodeOptions = { durable: false, timing: { recoveryTimeout: 20_000 }, limits: { snapshotEntries: 4, tailEntries: 2 } }

function controlsOf(cluster: Cluster) {
  /** Delivers packets one by one, and lets time pass only for `awake`. */
  const until = (holds: () => boolean, awake: string[]): void => {
    for (let step = 0; !holds(); step++) {
      expect(step).toBeLessThan(5_000)
      const packet = cluster.packets.shift()
      if (packet !== undefined) cluster.deliver(packet)
      else for (const name of awake) cluster.pass(cluster.node(name), 50)
    }
  }
  const stateOf = (name: string) => cluster.node(name).core.state
  return { until, stateOf, textsOf: (name: string): string[] => cluster.node(name).applied.map(({ text }) => text) }
}

test('a survivor whose log contradicts what others keep only as a snapshot takes the snapshot', { tags: ['slow'] }, () => {
  const cluster = new Cluster('fetch')
  for (const name of ['a', 'b', 'c']) cluster.add(name, IN_MEMORY)
  cluster.add('o', { ...IN_MEMORY, preference: 'observer' })
  cluster.tick(3_000)
  expect(cluster.leader()?.name).toBe('a')
  // The old leader appends many entries that no other node receives. The others continue, and prune the start of their
  // new entries.
  for (const name of ['b', 'c', 'o']) cluster.unbond('a', name)
  for (let i = 0; i < 60; i++) cluster.propose('a', `lost ${i}`)
  cluster.tick(4_000)
  const kept = Array.from({ length: 20 }, (_, i) => `kept ${i}`)
  for (const text of kept) {
    cluster.propose('b', text)
    cluster.tick(100)
  }
  const observer = cluster.node('o').core.state.log
  expect(observer.base.index).toBeGreaterThan(10)
  expect(observer.base.index).toBeLessThan(cluster.node('a').core.state.log.lastIndex)
  for (const name of ['b', 'c']) cluster.crash(name)
  cluster.bond('a', 'o')
  cluster.tick(30_000)
  cluster.propose('a', 'later')
  cluster.tick(500)
  for (const name of ['a', 'o']) expect(cluster.node(name).applied.map(({ text }) => text)).toEqual([...kept, 'later'])
})

test("a voter that fetches a leaver's older entries is no longer counted for those that it had acknowledged", () => {
  const cluster = new Cluster('1')
  const limits = { frameEntries: 2 }
  cluster.found(['a', 'b', 'c'], { limits })
  cluster.add('o', { preference: 'observer', limits })
  cluster.tick(4_000)
  const { stateOf, until, textsOf } = controlsOf(cluster)
  const leader = cluster.leader()!.name
  const [rival, voter] = ['a', 'b', 'c'].filter((name) => name !== leader) as [string, string]

  // The leader writes alone. The rival wins the next term, and its entries reach only the observer.
  for (const name of [rival, voter, 'o']) cluster.unbond(leader, name)
  for (let i = 0; i < 6; i++) cluster.propose(leader, `kept ${i}`)
  until(() => stateOf(voter).leader === undefined && stateOf(leader).leading === undefined, [leader, voter, 'o'])
  until(() => stateOf(rival).leading !== undefined, [rival])
  cluster.unbond(rival, voter)
  for (const text of ['lost 0', 'lost 1']) cluster.propose(rival, text)
  cluster.stabilize()
  cluster.unbond(rival, 'o')

  // The leader is elected again. The voter acknowledges one frame, and then receives nothing until the observer has
  // left.
  cluster.bond(leader, voter)
  until(() => stateOf(leader).leading !== undefined, [leader])
  until(() => (stateOf(leader).peers.get(voter as never)?.progress?.match ?? 0) >= stateOf(leader).commit + 2, [leader])
  cluster.blocked.add(`${leader}>${voter}`)
  const delayed = cluster.discard(({ from, to }) => from === leader && to === voter)
  cluster.bond(leader, rival)
  cluster.tick(1_600)
  cluster.step(cluster.node('o'), { type: 'close' })
  cluster.stabilize()
  cluster.blocked.clear()
  cluster.packets.push(...delayed)
  cluster.tick(5_000)

  expect(textsOf(voter)).toEqual(Array.from({ length: 6 }, (_, i) => `kept ${i}`))
  expect(textsOf(leader)).toEqual(textsOf(voter))
})

test("a leaver's late response does not cut what a leader has committed since the request", () => {
  const cluster = new Cluster('1')
  cluster.found(['a', 'b', 'c'])
  cluster.add('o', { preference: 'observer' })
  cluster.tick(4_000)
  const { stateOf, until, textsOf } = controlsOf(cluster)
  const deposed = cluster.leader()!.name
  const [next, voter] = ['a', 'b', 'c'].filter((name) => name !== deposed) as [string, string]

  // The leader loses one voter after the other, and its last entries reach only the observer.
  cluster.unbond(deposed, voter)
  cluster.propose(deposed, 'early')
  cluster.stabilize()
  cluster.unbond(deposed, next)
  for (const text of ['lost 0', 'lost 1']) cluster.propose(deposed, text)
  cluster.stabilize()
  cluster.unbond(next, 'o')
  until(() => [deposed, voter, 'o'].every((name) => stateOf(name).leader === undefined), [deposed, voter, 'o'])
  until(() => stateOf(next).role === 'candidate', [next])

  // The voter asks the leaving observer for these entries. Before the response and its next tick, a new leader commits and is killed.
  const votes = cluster.packets.splice(0)
  cluster.step(cluster.node('o'), { type: 'close' })
  until(() => cluster.packets.some(({ message }) => message.type === 'fetched'), [])
  const late = cluster.discard(({ message }) => message.type === 'fetched')
  cluster.packets.push(...votes)
  until(() => stateOf(next).leading !== undefined, [])
  cluster.propose(next, 'acknowledged')
  until(() => textsOf(next).includes('acknowledged'), [])
  cluster.packets.length = 0
  cluster.step(cluster.node(voter), { type: 'bond-down', peerId: next as never, broken: true })
  cluster.unbond(next, voter)
  for (const packet of late) cluster.deliver(packet)

  cluster.bond(deposed, voter)
  until(() => [deposed, voter].some((name) => stateOf(name).leading !== undefined), [deposed, voter])
  cluster.stabilize()
  expect(textsOf(voter)).toEqual(['early', 'acknowledged'])
})

test.each([1_500, 20_000])('a recovery gets all entries although each frame of them takes %d ms', { tags: ['slow'] }, (frameMs) => {
  const cluster = new Cluster('narrow')
  const options = { durable: false, timing: { recoveryTimeout: 2_000 } }
  cluster.add('a', options)
  cluster.add('o', { ...options, preference: 'observer' })
  cluster.tick(3_000)
  cluster.propose('a', 'kept')
  cluster.tick(500)
  cluster.crash('a')
  const newcomer = cluster.add('n', options)
  // A frame of entries occupies the observer's link for longer than an election timeout, and everything else waits behind it.
  const link: { at: number; packet: (typeof cluster.packets)[number] }[] = []
  for (let now = 0; now < 40 * frameMs; now += 50) {
    for (const node of cluster.live) cluster.pass(node, 50)
    for (const packet of cluster.packets.splice(0)) {
      const ms = packet.message.type === 'fetched' && packet.message.entries.length > 0 ? frameMs : 0
      if (packet.from === 'o') link.push({ at: Math.max(now, link.at(-1)?.at ?? 0) + ms, packet })
      else cluster.deliver(packet)
    }
    while (link[0] !== undefined && link[0].at <= now) cluster.deliver(link.shift()!.packet)
  }
  expect(newcomer.applied.map(({ text }) => text)).toEqual(['kept'])
})

test('a recovery asks a member again whose bond was replaced before it answered', () => {
  const cluster = new Cluster('replaced')
  const options = { durable: false, timing: { recoveryTimeout: 2_000 } }
  const { until } = controlsOf(cluster)
  cluster.add('a', options)
  for (const name of ['n', 'o']) cluster.add(name, { ...options, preference: 'observer' })
  cluster.tick(3_000)
  cluster.unbond('a', 'n')
  cluster.propose('a', 'kept')
  cluster.tick(500)
  cluster.crash('a')
  cluster.step(cluster.node('n'), { type: 'preference', preference: 'normal' })
  cluster.bond('n', 'o')
  until(() => cluster.packets.some(({ message }) => message.type === 'founding'), ['n', 'o'])
  cluster.unbond('n', 'o')
  cluster.bond('n', 'o')
  cluster.tick(5_000)
  expect(cluster.node('n').applied.map(({ text }) => text)).toEqual(['kept'])
})

test('a frame that was not asked for last is appended if it is new, and its copy requests nothing', () => {
  const cluster = new Cluster('twice')
  cluster.found(['a', 'b', 'c'])
  cluster.stabilize()
  const { state } = cluster.node('b').core
  const previous = state.log.last
  const entries = [{ index: previous.index + 1, term: previous.term, data: { kind: 'session-open', session: 's' } }]
  const envelope = { lineage: state.lineage.id, term: state.term, incarnation: state.peers.get('a').id.incarnation }
  state.recovery.fetching = { peerId: 'a', previous: { ...previous, index: 9 }, at: state.now }
  for (let i = 0; i < 2; i++) cluster.deliver({ from: 'a', to: 'b', message: { type: 'fetched', previous, entries, ...envelope } })
  expect([state.log.lastIndex, cluster.packets.filter(({ message }) => message.type === 'fetch').length]).toEqual([previous.index + 1, 1])
})

test("neither a tick nor the response to an earlier request ends the copy of a leaver's log", () => {
  const cluster = new Cluster('leaver')
  cluster.found(['a', 'b', 'c'])
  cluster.stabilize()
  cluster.step(cluster.node('a'), { type: 'close' })
  cluster.stabilize()
  const { state } = cluster.node('b').core
  const envelope = { lineage: state.lineage.id, term: state.term, incarnation: state.peers.get('a').id.incarnation }
  state.recovery.fetching = { peerId: 'a', previous: state.log.last, at: state.now }
  cluster.pass(cluster.node('b'), 10)
  cluster.deliver({ from: 'a', to: 'b', message: { type: 'fetched', previous: { term: 1, index: 9 }, entries: [], ...envelope } })
  expect(state.recovery.fetching?.peerId).toBe('a')
})

test('a candidate gives up when it fetches an entry of its own term', () => {
  const cluster = new Cluster('candidate')
  cluster.found(['a', 'b', 'c'])
  const { until, stateOf } = controlsOf(cluster)
  const state = stateOf('b')
  until(() => state.role === 'candidate', ['b'])
  const {
    term,
    log: { last: previous },
  } = state
  const entries = [{ index: previous.index + 1, term, data: { kind: 'session-open', session: 's' } }]
  const envelope = { lineage: state.lineage.id, term, incarnation: state.peers.get('a').id.incarnation }
  state.recovery.fetching = { peerId: 'a', previous, at: state.now }
  cluster.deliver({ from: 'a', to: 'b', message: { type: 'fetched', previous, entries, ...envelope } })
  expect(state.role).toBe('follower')
})

test('leavers that do not respond to a fetch take turns, which grow longer', () => {
  const cluster = new Cluster('turns')
  cluster.found(['a', 'b', 'c'])
  cluster.stabilize()
  const { state } = cluster.node('b').core
  for (const peer of state.peers.values())
    Object.assign(peer, { leavingSince: state.now, introduction: { ...peer.introduction, last: { term: 1, index: 9 } } })
  state.recovery.fetching = { peerId: 'a', previous: state.log.last, at: state.now }
  for (const end = state.now + 1.75 * state.options.timing.electionTimeout; state.now < end;) cluster.pass(cluster.node('b'), 50)
  expect(cluster.packets.flatMap(({ to, message }) => (message.type === 'fetch' ? [to] : []))).toEqual(['c', 'a'])
})

describe('an empty member copies the log of a peer', () => {
  const history = History.founded('waiting', 'PXY').commands(2)

  test.for([
    ['that is in no conflict', true, {}],
    ['that is in conflict', false, { refuses: [History.founded('serving', 'B').id] }],
    ['whose whole hello has not arrived', false, { contents: undefined, roundTrips: undefined }],
  ])('%s: %s', ([, copies, hello]) => {
    const peer = new LoneMember('P', history)
    const member = new LoneMember('A', new History(history.lineage, undefined, []), { replicas: 3 }).hears(peer, hello)
    member.tick(3_000)
    expect(member.sent('fetch', peer) !== undefined).toBe(copies)
  })
})
