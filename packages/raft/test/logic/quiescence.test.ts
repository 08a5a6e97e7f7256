import { beforeEach, expect, test } from 'vitest'
import type { PeerId } from '@mosaik/core'
import { appendOwn } from '../../src/logic/replication/append.ts'
import { onSighting } from '../../src/logic/lineage/merge.ts'
import { hasRecentAbsence } from '../../src/logic/membership/absence.ts'
import { canQuiesce } from '../../src/logic/quiescence.ts'
import { Cluster } from './cluster.ts'

let cluster: Cluster
let packets = 0

beforeEach(() => {
  cluster = new Cluster('idle')
  cluster.tellsHeard = true
  cluster.found(['a', 'b', 'c'])
  cluster.tick(5_000)
  const transmit = cluster.transmit.bind(cluster)
  packets = 0
  cluster.transmit = (packet) => {
    packets++
    transmit(packet)
  }
})

test('a group in which nothing happens sends nothing, and keeps its leader', () => {
  const leader = cluster.leader()
  cluster.tick(60_000)
  expect(packets).toBe(0)
  expect(cluster.leader()).toBe(leader)
  expect(cluster.live.map((node) => node.core.state.leader)).toEqual([leader?.name, leader?.name, leader?.name])
})

test('a command ends quiescence, and the group then quiesces again', () => {
  cluster.propose(cluster.leader()?.name ?? '', 'x')
  cluster.tick(1_000)
  for (const node of cluster.live) expect(node.applied.length).toBe(1)
  packets = 0
  cluster.tick(10_000)
  expect(packets).toBe(0)
})

test('acknowledged appends replace three of four heartbeats, and heartbeats resume one interval after the last', () => {
  const leader = cluster.leader()!
  const follower = cluster.live.find((node) => node !== leader)!
  const { heartbeatInterval } = leader.core.state.options.timing
  const transmit = cluster.transmit
  const beats: number[] = []
  cluster.transmit = (packet) => {
    const { to, message } = packet
    if (to === follower.name && message.type === 'heartbeat' && message.answer) beats.push(leader.core.state.now)
    transmit(packet)
  }
  const write = (intervals: number): number[] => {
    for (let ms = 0; ms < intervals * heartbeatInterval; ms += 50) {
      cluster.propose(leader.name, 'x')
      cluster.stabilize()
      cluster.tick(50)
    }
    return beats.splice(0)
  }
  expect(write(12)).toHaveLength(3)
  const silentSince = leader.core.state.now
  cluster.blocked.add(`${follower.name}>${leader.name}`)
  const resumed = write(4)
  expect(resumed).toHaveLength(4)
  expect(resumed[0]! - silentSince).toBeLessThanOrEqual(heartbeatInterval)
})

test('a read ends quiescence and is served', () => {
  const follower = cluster.live.find((node) => node.core.state.role === 'follower')
  cluster.step(follower ?? cluster.node('a'), { type: 'read', id: 7 })
  cluster.tick(1_000)
  expect(follower?.events.some((event) => event.type === 'read-ready' && event.id === 7)).toBe(true)
})

test('a leader that falls silent with its node is replaced within two election timeouts', () => {
  const former = cluster.leader()?.name ?? ''
  for (const name of ['a', 'b', 'c']) if (name !== former) cluster.blocked.add(`${former}>${name}`)
  cluster.tick(3_000)
  expect(cluster.live.filter((node) => node.core.state.role === 'leader' && node.name !== former).length).toBe(1)
})

test('a leader whose followers have fallen silent steps down', () => {
  const leader = cluster.leader()?.name ?? ''
  for (const name of ['a', 'b', 'c']) if (name !== leader) cluster.blocked.add(`${name}>${leader}`).add(`${leader}>${name}`)
  cluster.tick(1_500)
  expect(cluster.node(leader).core.state.leader).toBeUndefined()
})

test('a bond that ends and returns ends quiescence', () => {
  const leader = cluster.leader()?.name ?? ''
  const other = ['a', 'b', 'c'].find((name) => name !== leader) ?? ''
  cluster.unbond(leader, other)
  cluster.tick(500)
  cluster.bond(leader, other)
  cluster.tick(5_000)
  expect(cluster.node(other).core.state.leader).toBe(leader)
  packets = 0
  cluster.tick(10_000)
  expect(packets).toBe(0)
})

test('a follower does not take the next process on the node of its leader for the leader', () => {
  const leader = cluster.leader()?.name ?? ''
  const follower = cluster.live.find((node) => node.name !== leader) ?? cluster.node('a')
  cluster.unbond(leader, follower.name)
  const heard = new Map([[leader as PeerId, 0]])
  for (let passed = 0; passed < 1_100; passed += 50) cluster.step(follower, { type: 'tick', elapsed: 50, heard })
  expect(follower.core.state.leader).toBeUndefined()
})

test('a member may skip ticks while the bonds that it depends on are active and it has nothing pending', () => {
  const leader = cluster.leader() ?? cluster.node('a')
  const [one, other] = cluster.live.filter((node) => node !== leader) as [typeof leader, typeof leader]
  const heard = (...ages: [string, number][]): ReadonlyMap<PeerId, number> => new Map(ages as [PeerId, number][])
  expect(canQuiesce(leader.core.state, heard([one.name, 10], [other.name, 40]), 50)).toBe(true)
  expect(canQuiesce(leader.core.state, heard([one.name, 10], [other.name, 60]), 50)).toBe(false)
  expect(canQuiesce(leader.core.state, heard([one.name, 10]), 50)).toBe(false)
  expect(canQuiesce(one.core.state, heard([leader.name, 10]), 50)).toBe(true)
  expect(canQuiesce(one.core.state, heard([leader.name, 60], [other.name, 0]), 50)).toBe(false)
  cluster.step(one, { type: 'read', id: 7 })
  expect(canQuiesce(one.core.state, heard([leader.name, 10]), 50)).toBe(false)
  cluster.step(other, { type: 'close' })
  expect(canQuiesce(other.core.state, heard([leader.name, 10]), 50)).toBe(false)
})

test('a lineage that has yielded stays awake, since its members ask for the new state on ticks', () => {
  appendOwn(cluster.leader().core.state, { kind: 'yield', to: 'f'.repeat(64) })
  cluster.tick(1_500)
  expect(cluster.live.map(({ core: { state } }) => [state.ended !== undefined, state.isQuiescent])).toEqual(Array(3).fill([true, false]))
})

test('a quiescent member needs its ticks once it hears of another lineage', () => {
  const { state } = cluster.leader().core
  const heard = new Map([...state.peers.keys()].map((peerId) => [peerId, 0]))
  expect(canQuiesce(state, heard, 100)).toBe(true)
  onSighting(state, [...state.peers.values()][0], { other: 'f'.repeat(64) })
  expect(canQuiesce(state, heard, 100)).toBe(false)
})

test('a leader that loses its bonds skips no more ticks', () => {
  const leader = cluster.leader()!
  expect(leader.core.state.isQuiescent).toBe(true)
  for (const { name } of cluster.live) cluster.unbond(leader.name, name)
  expect(canQuiesce(leader.core.state, new Map(), 1_000)).toBe(false)
})

test('a missing voter keeps the leader awake until it can be removed, also if a peer has heard it later', () => {
  const { state } = cluster.leader()!.core
  const { memberGrace } = state.options.timing
  const absences = new Map([['c', { notedAt: 0, since: 400 }]])
  const isRecentAt = (now: number): boolean => hasRecentAbsence({ ...state, absences, now })
  expect([memberGrace, memberGrace + 400, memberGrace + 401].map(isRecentAt)).toEqual([true, true, false])
})
