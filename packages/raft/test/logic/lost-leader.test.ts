import { beforeEach, expect, test } from 'vitest'
import { isSilent } from '../../src/logic/membership/follower-health.ts'
import { Cluster } from './cluster.ts'
import type { Node } from './cluster.ts'

let cluster: Cluster
let leader: Node
let others: Node[]
let wanted: Map<string, number>

beforeEach(() => {
  cluster = new Cluster('lost leader')
  cluster.areBroken = true
  cluster.found(['a', 'b', 'c', 'd', 'e'])
  cluster.tick(5_000)
  leader = cluster.leader() as Node
  others = cluster.live.filter((node) => node !== leader)
  wanted = new Map()
  cluster.watch = ({ name }, effect) => {
    if (effect.type === 'tick-in') wanted.set(name, Math.ceil(effect.ms))
  }
})

/**
 * Delivers the early ticks that members request, in order, until none is requested. Packets arrive at once. Returns the
 * elapsed time and the number of requests.
 */
function pass(): { readonly ms: number; readonly times: number } {
  let ms = 0
  let times = 0
  for (; wanted.size > 0; times++) {
    const least = Math.min(...wanted.values())
    ms += least
    const due = [...wanted].filter(([, each]) => each === least).map(([name]) => name)
    wanted = new Map([...wanted].filter(([name]) => !due.includes(name)).map(([name, each]) => [name, each - least]))
    for (const node of cluster.live) cluster.step(node, { type: 'tick', elapsed: least })
    cluster.stabilize()
  }
  return { ms, times }
}

test('when the connections of a leader break, another one leads within milliseconds', () => {
  cluster.crash(leader.name)
  expect(pass().ms).toBeLessThan(50)
  expect(cluster.leader()?.name).not.toBe(leader.name)
  expect(cluster.leader()).toBeDefined()
})

test('a follower that alone loses its connection asks a few times, changes nothing, and then waits as usual', () => {
  const [alone] = others as [Node]
  const { term } = leader.core.state
  cluster.unbond(leader.name, alone.name)
  const { times } = pass()
  expect(times).toBeGreaterThan(1)
  expect(times).toBeLessThan(10)
  expect(cluster.live.map((node) => node.core.state.term)).toEqual([term, term, term, term, term])
  expect(leader.core.state.role).toBe('leader')
  expect(alone.core.state.randomizedElectionTimeout).toBeGreaterThanOrEqual(alone.options.timing.electionTimeout)
})

test('a candidate waits for votes for the full timeout, since disks may be slow', () => {
  for (const node of others) node.isLazy = true
  cluster.crash(leader.name)
  pass()
  const { term } = leader.core.state
  const candidates = others.filter((node) => node.core.state.role === 'candidate')
  expect(candidates.map((node) => node.core.state.term)).toEqual([term + 1])
  for (const node of others) expect(node.core.state.randomizedElectionTimeout).toBeGreaterThanOrEqual(node.options.timing.electionTimeout)
  for (const node of others) node.isLazy = false
  for (let i = 0; i < 5; i++) {
    for (const node of others) cluster.storeAll(node)
    cluster.stabilize()
  }
  expect(cluster.leader()).toBe(candidates[0])
})

test.each([
  [0, true],
  [0.5, false],
])('a new leader subtracts a round trip of %d election timeouts from the silence of a bond', (share, expected) => {
  const { electionTimeout } = leader.options.timing
  const far = others.at(-1) as Node
  for (const { name } of others) cluster.blocked.add(`${far.name}>${name}`)
  cluster.crash(leader.name)
  pass()
  const next = cluster.leader() as Node
  cluster.step(next, { type: 'round-trips', trips: [{ peerId: far.name, ms: share * electionTimeout }] })
  cluster.step(next, { type: 'tick', elapsed: 1, heard: new Map([[far.name, electionTimeout]]) })
  const { state } = next.core
  expect(isSilent(state, state.peers.get(far.name))).toBe(expected)
})
