import type { PeerId } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import type { Voter } from '../../src/logic/configuration.ts'
import { Cluster, LINEAGE } from './cluster.ts'
import type { NodeOptions } from './cluster.ts'

/**
 * Creates an existing group with one voter per letter. Capital letters are durable, and the first voter campaigns
 * first.
 */
function existing(names: string, options: NodeOptions = {}): Cluster {
  const cluster = new Cluster(`voters ${names}`)
  const voters = Array.from(names).map((name): Voter => ({ peerId: name as PeerId, incarnation: '1', durable: isDurable(name) }))
  const founder = { peerId: names[0] as PeerId, incarnation: '1' }
  const data = { kind: 'founding', lineage: LINEAGE, founder, configuration: { voters } } as const
  for (const name of names) {
    const hardState = { lineage: { id: LINEAGE }, term: 1, vote: undefined, commit: 1 }
    const disk = { hardState, snapshot: undefined, first: 1, entries: [{ index: 1, term: 1, data }] }
    cluster.add(name, { ...options, durable: isDurable(name) }, disk)
  }
  const [first = ''] = names
  while (cluster.node(first).core.state.role === 'follower') cluster.step(cluster.node(first), { type: 'tick', elapsed: 50 })
  cluster.stabilize()
  return cluster
}

const isDurable = (name: string): boolean => name === name.toUpperCase()

function votersOf(cluster: Cluster): string {
  const leader = cluster.leader()
  return `${leader?.name}: ${leader?.core.state.log.configuration.voters.map(({ peerId }) => peerId).join('')}`
}

describe('in a group that exists, voters that should not vote are removed one at a time', () => {
  it.each([
    ['Ab', 'A: A'],
    ['aB', 'B: B'],
    ['ABc', 'A: ABc'],
    ['Abc', 'A: Abc'],
    ['ABCde', 'A: ABC'],
    ['deABC', 'A: ABC'],
  ])('%s becomes %s', (names, expected) => {
    const cluster = existing(names)
    cluster.propose(names[0] as string, 'x')
    cluster.watch = ({ core: { state } }, { type }) => {
      if (type !== 'membership' || state.leading === undefined) return
      const { configuration, formerConfiguration, configurationIndex } = state.log
      const removed = configuration.isMixed === formerConfiguration.isMixed ? 1 : 0
      expect(formerConfiguration.voters.length - configuration.voters.length).toBe(removed)
      expect(state.log.describe(state.commit).configuration, `committed before ${configurationIndex}`).toBe(formerConfiguration)
    }
    cluster.tick(2_000)
    expect(votersOf(cluster)).toBe(expected)
    cluster.propose(expected[0] as string, 'y')
    cluster.tick(200)
    for (const { applied } of cluster.live) expect(applied.map(({ text }) => text)).toEqual(['x', 'y'])
  })
})

it('a client in memory that is killed does not block the group, and neither does its return', () => {
  const cluster = existing('Ab')
  cluster.tick(500)
  for (let life = 0; life < 3; life++) {
    cluster.crash('b')
    cluster.propose('A', `${life}`)
    cluster.tick(50)
    expect(cluster.node('A').applied).toHaveLength(life + 1)
    cluster.restart('b', { durable: false }, false)
    cluster.tick(2_000)
    expect(votersOf(cluster)).toBe('A: A')
  }
})

it('a newcomer votes after it has stayed, one that comes back to its place at once', () => {
  const timing = { newcomerDelay: 3_000 }
  const cluster = existing('ABC', { timing })
  cluster.add('D', { timing })
  cluster.add('E', { timing })
  cluster.tick(2_900)
  expect(votersOf(cluster)).toBe('A: ABC')
  cluster.tick(300)
  expect(votersOf(cluster)).toBe('A: ABCDE')
  cluster.restart('E', { timing }, false)
  cluster.tick(300)
  expect(cluster.leader()?.core.state.log.configuration.voters.at(-1)).toMatchObject({ peerId: 'E', incarnation: '2' })
})

it('three voters do not promote a learner that has just died, so they outlive the death of one of their own', () => {
  const timing = { newcomerDelay: 3_000 }
  const cluster = existing('ABC', { timing })
  for (const name of 'DE') cluster.add(name, { timing })
  cluster.tick(2_900)
  for (let ms = 0; ms < 300; ms += 50) {
    for (const name of 'ABE') cluster.step(cluster.node(name), { type: 'tick', elapsed: 50 })
    for (let round = 0; round < 10; round++) {
      for (const packet of cluster.discard(() => true)) if (!'CD'.includes(packet.to)) cluster.deliver(packet)
    }
  }
  expect(votersOf(cluster)).not.toContain('D')
  expect(cluster.leader()?.core.state.peers.get('D')?.isPromotionDue).toBe(true)
})

describe('a sole voter that replaces a voter', () => {
  const timing = { newcomerDelay: 10_000 }
  const inMemory = { durable: false, timing }

  /** Returns a group whose second voter has left, and in which one learner waits for a second newcomer. */
  function withVacancy(voters: string, learner: string): Cluster {
    const cluster = existing(voters, { timing })
    cluster.step(cluster.node(voters[1] as string), { type: 'close' })
    cluster.tick(500)
    cluster.crash(voters[1] as string)
    cluster.add(learner, inMemory)
    cluster.tick(1_000)
    expect(votersOf(cluster)).toBe(`${voters[0]}: ${voters[0]}`)
    return cluster
  }

  it('does not promote a learner that has just died, so it keeps writing', () => {
    const cluster = withVacancy('ab', 'c')
    cluster.blocked.add('a>c').add('c>a')
    cluster.add('d', inMemory)
    cluster.tick(100)
    cluster.propose('a', 'x')
    cluster.tick(3_000)
    expect(votersOf(cluster)).toMatch(/^a: ad?$/)
    expect(cluster.node('a').applied.map(({ text }) => text)).toEqual(['x'])
  })

  it('promotes learners that respond without waiting for the next heartbeat', () => {
    const cluster = withVacancy('ab', 'c')
    cluster.add('d', inMemory)
    cluster.stabilize()
    expect(votersOf(cluster)).toBe('a: acd')
  })

  it('keeps its second voter while the third member acknowledges later', () => {
    const cluster = withVacancy('AB', 'd')
    const seen: string[] = []
    cluster.add('c', inMemory)
    for (let ms = 0; ms < 5_000; ms += 50) {
      for (const node of cluster.live) cluster.pass(node, 50)
      for (let packets = cluster.discard(() => true); packets.length > 0; packets = cluster.discard(({ from }) => from !== 'd')) {
        for (const packet of packets) cluster.deliver(packet)
        if (seen.at(-1) !== votersOf(cluster)) seen.push(votersOf(cluster))
      }
    }
    expect(seen).toEqual(['A: A', 'A: Ac', 'A: Acd'])
  })
})

describe('a leader that leaves alone', () => {
  const timing = { newcomerDelay: 10_000 }

  it('hands over to a newcomer', () => {
    const cluster = existing('a', { timing })
    cluster.add('b', { durable: false, timing })
    cluster.propose('a', 'x')
    cluster.tick(100)
    cluster.step(cluster.node('a'), { type: 'close' })
    cluster.tick(300)
    expect(votersOf(cluster)).toBe('b: b')
    expect(cluster.node('b').core.state.lineage).toEqual({ id: LINEAGE })
    cluster.propose('b', 'y')
    cluster.tick(100)
    expect(cluster.node('b').applied.map(({ text }) => text)).toEqual(['x', 'y'])
  })

  it('does not hand a durable group to an in-memory member, which waits for the disk to return', () => {
    const cluster = existing('A', { timing: { recoveryTimeout: 2_000 } })
    cluster.add('b', { durable: false, timing: { recoveryTimeout: 2_000 } })
    cluster.tick(500)
    cluster.step(cluster.node('A'), { type: 'close' })
    cluster.tick(100)
    cluster.crash('A')
    cluster.tick(10_000)
    expect(cluster.leader()).toBeUndefined()
    cluster.restart('A', {}, true)
    cluster.tick(3_000)
    expect(votersOf(cluster)).toBe('A: A')
    expect(cluster.node('b').core.state).toMatchObject({ lineage: { id: LINEAGE }, leader: 'A' })
  })
})

it('a strong read is answered when a learner that has confirmed it becomes the voter that makes a majority', () => {
  const timing = { newcomerDelay: 600 }
  const cluster = existing('ab', { timing })
  const leader = cluster.node('a')
  const isAnswered = (): boolean => leader.events.some(({ type }) => type === 'read-ready')
  cluster.add('c', { timing })
  cluster.tick(200)
  cluster.blocked.add('b>a')
  cluster.step(leader, { type: 'read', id: 1 })
  cluster.tick(200)
  expect([votersOf(cluster), isAnswered()]).toEqual(['a: ab', false])
  cluster.tick(300)
  expect([votersOf(cluster), isAnswered()]).toEqual(['a: abc', true])
})

it('a voter that campaigned too early retries as soon as one with a shorter log campaigns', () => {
  const cluster = existing('abc')
  const [b, c] = [cluster.node('b'), cluster.node('c')]
  cluster.blocked.add('a>c')
  cluster.propose('a', 'x')
  cluster.stabilize()
  cluster.crash('a')
  for (const node of [b, c]) {
    while (node.core.state.role === 'follower') cluster.pass(node, 50)
    cluster.stabilize()
  }
  expect(cluster.leader()).toBe(b)
})
