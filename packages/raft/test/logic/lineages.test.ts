import { seededPrng } from '@mosaik/core'
import { expect, test } from 'vitest'
import type { PeerId } from '@mosaik/core'
import { explainUnavailable } from '../../src/driver/status/unavailable.ts'
import type { Voter } from '../../src/logic/configuration.ts'
import type { EntryData } from '../../src/logic/entry.ts'
import type { Disk } from './cluster-parts.ts'
import { Cluster, LINEAGE } from './cluster.ts'
import type { Node, NodeOptions } from './cluster.ts'

const IN_MEMORY: NodeOptions = { durable: false, timing: { recoveryTimeout: 5_000 } }

function lineagesOf(cluster: Cluster): Set<string | undefined> {
  return new Set(cluster.live.map((node) => node.core.state.lineage?.id))
}

function votersOf(node: Node): string[] {
  return node.core.state.log.configuration.voters.map((voter) => voter.peerId)
}

function textsOf(node: Node): string[] {
  return node.applied.map((each) => each.text)
}

function start(names: readonly string[], options: NodeOptions = IN_MEMORY): Cluster {
  const cluster = new Cluster(names.join(''))
  for (const name of names) cluster.add(name, options)
  return cluster
}

test.each([
  { count: 1, voters: 1 },
  { count: 2, voters: 2 },
  { count: 3, voters: 3 },
  { count: 4, voters: 3 },
  { count: 5, voters: 5 },
  { count: 7, voters: 5 },
])('$count nodes found one lineage with $voters voters, led by the lowest peer id', ({ count, voters }) => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, count)
  const cluster = start(names)
  cluster.tick(900)
  expect([...lineagesOf(cluster)]).toEqual([undefined])
  cluster.tick(2_000)
  expect(lineagesOf(cluster).size).toBe(1)
  expect(cluster.leader()?.name).toBe('a')
  expect(votersOf(cluster.node('a')).length).toBe(voters)
  cluster.propose(names.at(-1) ?? '', 'x')
  cluster.stabilize()
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x'])
})

test('seven nodes that bootstrap at different times over slow links soon share one lineage', { tags: ['slow'] }, () => {
  for (let seed = 1; seed <= 40; seed++) {
    const prng = seededPrng(`founding ${seed}`)
    const cluster = new Cluster(`founding ${seed}`)
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
    const joinAt = new Map(names.map((name) => [name, Math.floor(prng.float() * 20)]))
    // Packets take about 50 to 300 ms, and keep their order.
    const pass = (): void => {
      for (const node of cluster.live) cluster.pass(node, 50)
      const late = new Set<string>()
      for (const packet of cluster.packets.splice(0)) {
        const way = `${packet.from}>${packet.to}`
        if (late.has(way) || prng.float() < 0.6) {
          late.add(way)
          cluster.packets.push(packet)
        } else cluster.deliver(packet)
      }
    }
    for (let i = 0; i < 20; i++) {
      for (const name of names) if (joinAt.get(name) === i) cluster.add(name, { timing: { electionTimeout: 400, bootstrapDelay: 300 } })
      pass()
    }
    let rounds = 0
    while (cluster.live.some((node) => node.core.state.lineage === undefined) && rounds < 400) {
      pass()
      rounds++
    }
    expect(rounds, `seed ${seed}: ${rounds * 50} ms and nobody has founded`).toBeLessThan(200)
  }
})

test('a bootstrap waits for minMembers', () => {
  const cluster = start(['a', 'b'], { ...IN_MEMORY, minMembers: 3 })
  cluster.tick(10_000)
  expect([...lineagesOf(cluster)]).toEqual([undefined])
  cluster.add('c', { ...IN_MEMORY, minMembers: 3 })
  cluster.tick(5_000)
  expect(lineagesOf(cluster)).not.toContain(undefined)
  expect(lineagesOf(cluster).size).toBe(1)
})

test('observers never bootstrap, and reluctant members only when they are alone', () => {
  const cluster = new Cluster('preferences')
  cluster.add('a', { ...IN_MEMORY, preference: 'observer' })
  cluster.add('b', { ...IN_MEMORY, preference: { reluctant: 3 } })
  cluster.tick(2_500)
  expect([...lineagesOf(cluster)]).toEqual([undefined])
  cluster.add('c', IN_MEMORY)
  cluster.tick(3_000)
  expect(cluster.leader()?.name).toBe('c')
  expect(votersOf(cluster.node('c'))).toEqual(['b', 'c'])
})

test('a silent founder is passed over after 10 s', () => {
  const cluster = start(['a', 'b', 'c'])
  cluster.node('a').isUp = false
  cluster.tick(9_000)
  expect(cluster.node('b').core.state.lineage).toBeUndefined()
  cluster.tick(3_000)
  expect(cluster.node('b').core.state.lineage?.id).toBeDefined()
  expect(cluster.node('b').core.state.lineage?.id).toBe(cluster.node('c').core.state.lineage?.id)
})

test('survivors of an in-memory group continue as a child lineage after recoveryTimeout, not before', () => {
  const cluster = start(['a', 'b', 'c', 'd', 'e'])
  cluster.tick(3_000)
  cluster.propose('a', 'x')
  cluster.tick(500)
  const parent = cluster.node('e').core.state.lineage?.id
  for (const name of ['a', 'b', 'c']) cluster.crash(name)
  cluster.tick(4_000)
  expect(cluster.node('e').core.state.lineage?.id).toBe(parent)
  expect(cluster.leader()).toBeUndefined()
  cluster.tick(8_000)
  const { lineage } = cluster.node('e').core.state
  expect(lineage?.parent).toBe(parent)
  expect(lineagesOf(cluster).size).toBe(1)
  cluster.propose('e', 'y')
  cluster.tick(500)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x', 'y'])
})

test('a missing durable voter is waited for', () => {
  const cluster = start(['a', 'b', 'c'], { timing: { recoveryTimeout: 2_000 } })
  cluster.tick(3_000)
  const parent = cluster.node('a').core.state.lineage?.id
  cluster.crash('b')
  cluster.crash('c')
  cluster.tick(60_000)
  expect(cluster.node('a').core.state.lineage?.id).toBe(parent)
  expect(cluster.leader()).toBeUndefined()
  cluster.restart('b', {}, true)
  cluster.tick(3_000)
  expect(cluster.leader()).toBeDefined()
  expect(cluster.node('a').core.state.lineage?.id).toBe(parent)
})

test('a voter learns the newest voters from an observer, the only member that knows them', () => {
  const cluster = new Cluster('newest voters')
  const [a, b, c] = ['a', 'b', 'c'].map((name) => ({ peerId: name as PeerId, incarnation: '1', durable: false })) as [Voter, Voter, Voter]
  const founding = { kind: 'founding', lineage: LINEAGE, founder: a, configuration: { voters: [a, b] } } as const
  const addition = { kind: 'configuration', configuration: { voters: [a, b, c] } } as const
  const diskWith = (...entries: EntryData[]): Disk => ({
    hardState: { lineage: { id: LINEAGE }, term: 1, vote: undefined, commit: 1 },
    snapshot: undefined,
    first: 1,
    entries: entries.map((data, i) => ({ index: i + 1, term: 1, data })),
  })
  cluster.add('b', IN_MEMORY, diskWith(founding))
  cluster.add('c', IN_MEMORY, diskWith(founding))
  cluster.add('o', { ...IN_MEMORY, preference: 'observer' }, diskWith(founding, addition))
  cluster.add('a', IN_MEMORY, undefined, '2')
  cluster.tick(15_000)
  expect(cluster.live.map((node) => node.core.state.leader)).toEqual(Array(4).fill(cluster.leader()?.name))
  expect(cluster.leader()).toBeDefined()
})

test('recovery is immediate when every missing voter is known to be gone', () => {
  const cluster = start(['a', 'b'], { durable: false, timing: { recoveryTimeout: Infinity } })
  cluster.tick(3_000)
  cluster.propose('a', 'x')
  cluster.tick(500)
  const parent = cluster.node('b').core.state.lineage?.id
  cluster.restart('a', { durable: false }, false)
  cluster.tick(6_000)
  expect(cluster.node('b').core.state.lineage?.parent).toBe(parent)
  expect(votersOf(cluster.node('b'))).toEqual(['a', 'b'])
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x'])
})

test('a writer that restarts while only readers remember gets their state', () => {
  const cluster = new Cluster('readers')
  cluster.add('w', IN_MEMORY)
  cluster.add('r', { ...IN_MEMORY, preference: 'observer' })
  cluster.add('s', { ...IN_MEMORY, preference: 'observer' })
  cluster.tick(3_000)
  cluster.propose('w', 'x')
  cluster.tick(500)
  cluster.restart('w', IN_MEMORY, false)
  cluster.tick(6_000)
  expect(cluster.leader()?.name).toBe('w')
  cluster.propose('r', 'y')
  cluster.tick(500)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x', 'y'])
})

test('a recovery continues the most advanced log among the survivors', () => {
  const cluster = start(['a', 'b', 'c', 'd', 'e'])
  cluster.tick(3_000)
  // d is behind, e has everything; then the others die.
  cluster.blocked.add('a>d')
  for (let i = 0; i < 5; i++) cluster.propose('a', `x${i}`)
  cluster.stabilize()
  for (const name of ['a', 'b', 'c']) cluster.crash(name)
  cluster.blocked.clear()
  cluster.tick(12_000)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x0', 'x1', 'x2', 'x3', 'x4'])
})

function meet(cluster: Cluster, ms = 10_000): void {
  cluster.isConnected = () => true
  for (const a of cluster.live) for (const b of cluster.live) if (a.name < b.name) cluster.bond(a.name, b.name)
  cluster.tick(ms)
}

/** Ends all bonds between the two sides, and keeps them apart when members change lineage. */
function part(cluster: Cluster, side: readonly string[]): void {
  const isApart = (a: string, b: string): boolean => side.includes(a) !== side.includes(b)
  cluster.isConnected = (a, b) => !isApart(a, b)
  for (const a of cluster.live) for (const b of cluster.live) if (a.name < b.name && isApart(a.name, b.name)) cluster.unbond(a.name, b.name)
}

/** Creates two pairs of nodes, each with its own lineage. */
function rivals(seed: string, options: NodeOptions = IN_MEMORY, others: NodeOptions = options): Cluster {
  const cluster = new Cluster(seed)
  for (const name of ['a', 'b', 'c', 'd']) {
    cluster.add(name, name < 'c' ? options : others)
    part(cluster, ['c', 'd'])
  }
  cluster.tick(4_000)
  expect(lineagesOf(cluster).size).toBe(2)
  return cluster
}

test('of two lineages the one with fewer commands yields, and its commands arrive in the other, each once', () => {
  const cluster = rivals('rivals')
  const winner = cluster.node('c').core.state.lineage?.id
  cluster.propose('a', 'x')
  cluster.propose('c', 'y1', 'y2')
  cluster.tick(500)
  meet(cluster)
  expect([...lineagesOf(cluster)]).toEqual([winner])
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['y1', 'y2', 'x'])
  expect(votersOf(cluster.leader() as Node).length).toBe(3)
})

test('a lineage with commands comes before an empty one, and one on disk before one in memory', () => {
  const cluster = rivals('empty', IN_MEMORY, { timing: { recoveryTimeout: 5_000 } })
  const [memory, disk] = ['a', 'c'].map((name) => cluster.node(name).core.state.lineage?.id)
  cluster.propose('a', 'x')
  cluster.tick(500)
  meet(cluster)
  expect([...lineagesOf(cluster)]).toEqual([memory])
  const again = rivals('durable', IN_MEMORY, { timing: { recoveryTimeout: 5_000 } })
  const durable = again.node('c').core.state.lineage?.id
  again.propose('a', 'x1', 'x2', 'x3')
  again.propose('c', 'y')
  again.tick(500)
  meet(again)
  expect([...lineagesOf(again)]).toEqual([durable])
  for (const node of again.live) expect(textsOf(node)).toEqual(['y', 'x1', 'x2', 'x3'])
  expect(disk).not.toBe(memory)
})

test('leaders that cannot reach each other merge through a follower that reaches both', () => {
  const cluster = rivals('firewall')
  cluster.propose('a', 'x')
  cluster.propose('c', 'y')
  cluster.tick(500)
  const [one, other] = ['a', 'c'].map((name) => cluster.node(name).core.state.leader as string)
  const isCut = (a: string, b: string): boolean => [a, b].includes(one as string) && [a, b].includes(other as string)
  cluster.isConnected = (a, b) => !isCut(a, b)
  for (const a of cluster.live) for (const b of cluster.live) if (a.name < b.name && !isCut(a.name, b.name)) cluster.bond(a.name, b.name)
  cluster.tick(30_000)
  expect(lineagesOf(cluster).size).toBe(1)
  for (const node of cluster.live) expect(textsOf(node).toSorted()).toEqual(['x', 'y'])
})

test('of two children of one parent both keep the inherited commands, once each, and the commands that either wrote', () => {
  const cluster = start(['a', 'b', 'c'])
  cluster.tick(3_000)
  cluster.propose('a', 'inherited')
  cluster.tick(500)
  cluster.crash('c')
  part(cluster, ['b'])
  cluster.tick(10_000)
  expect(lineagesOf(cluster).size).toBe(2)
  expect(new Set(['a', 'b'].map((name) => cluster.node(name).core.state.lineage?.parent)).size).toBe(1)
  cluster.propose('a', 'x1', 'x2')
  cluster.propose('b', 'y')
  cluster.tick(500)
  meet(cluster)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['inherited', 'x1', 'x2', 'y'])
})

test('a parent that still has its quorum wins over its child, whatever the child wrote', { tags: ['slow'] }, () => {
  const cluster = start(['a', 'b', 'c', 'd', 'e'])
  cluster.tick(3_000)
  const parent = cluster.node('a').core.state.lineage?.id
  part(cluster, ['d', 'e'])
  cluster.tick(10_000)
  expect(cluster.node('d').core.state.lineage?.parent).toBe(parent)
  cluster.propose('a', 'x')
  cluster.propose('d', 'y1', 'y2', 'y3')
  cluster.tick(500)
  meet(cluster)
  expect([...lineagesOf(cluster)]).toEqual([parent])
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x', 'y1', 'y2', 'y3'])
})

test('a member without a majority keeps its state and waits, even if another lineage has a leader', () => {
  const cluster = new Cluster('waits')
  const durable: NodeOptions = { timing: { recoveryTimeout: 2_000 } }
  for (const name of ['a', 'b', 'c']) cluster.add(name, durable)
  cluster.tick(3_000)
  cluster.propose('a', 'x')
  cluster.tick(500)
  for (const name of ['a', 'b', 'c']) cluster.crash(name)
  cluster.add('d', IN_MEMORY)
  cluster.tick(3_000)
  cluster.propose('d', 'y')
  cluster.restart('a', durable, true)
  cluster.tick(30_000)
  expect(cluster.node('a').disk.entries.filter(({ data }) => data.kind === 'commands')).toHaveLength(1)
  expect(lineagesOf(cluster).size).toBe(2)
  cluster.restart('b', durable, true)
  cluster.tick(10_000)
  expect(lineagesOf(cluster).size).toBe(1)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x', 'y'])
})

test('an ended lineage whose successor vanishes before it has sent its state recovers as a child of itself', () => {
  const cluster = rivals('vanishes')
  cluster.propose('a', 'x')
  cluster.propose('c', 'y1', 'y2')
  cluster.tick(500)
  for (const name of ['a', 'b']) cluster.node(name).isLazy = true
  const hasEnded = (): boolean => cluster.node('a').core.state.ended !== undefined && cluster.node('b').core.state.ended !== undefined
  cluster.isConnected = () => true
  for (const a of ['a', 'b']) for (const b of ['c', 'd']) cluster.bond(a, b)
  for (let i = 0; i < 200 && !hasEnded(); i++) {
    for (const node of cluster.live) cluster.pass(node, 50)
    for (const packet of cluster.packets.splice(0)) if (packet.message.type !== 'state-request') cluster.deliver(packet)
    for (const name of ['a', 'b']) cluster.storeAll(cluster.node(name))
  }
  expect(hasEnded()).toBe(true)
  expect(explainUnavailable(cluster.node('a').core.state, 0)).toContain('has ended in a merge')
  for (const name of ['c', 'd']) cluster.crash(name)
  for (const name of ['a', 'b']) cluster.node(name).isLazy = false
  for (const name of ['a', 'b']) cluster.storeAll(cluster.node(name))
  cluster.tick(10_000)
  cluster.propose('b', 'z')
  cluster.tick(500)
  expect(lineagesOf(cluster).size).toBe(1)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['x', 'z'])
})

test('the operator can say that a missing member with a disk will not return', () => {
  const cluster = start(['a', 'b'], { timing: { recoveryTimeout: 2_000 } })
  cluster.tick(3_000)
  cluster.propose('a', 'x')
  cluster.tick(500)
  cluster.crash('a')
  cluster.tick(30_000)
  expect(cluster.leader()).toBeUndefined()
  cluster.step(cluster.node('b'), { type: 'recover' })
  cluster.tick(3_000)
  cluster.propose('b', 'y')
  cluster.tick(500)
  expect(textsOf(cluster.node('b'))).toEqual(['x', 'y'])
})

test('a graceful leave hands over leadership and removes the voter, and the others continue at once', () => {
  const cluster = start(['a', 'b', 'c'])
  cluster.tick(3_000)
  cluster.step(cluster.node('a'), { type: 'close' })
  cluster.tick(500)
  expect(cluster.node('a').events.some((event) => event.type === 'departed')).toBe(true)
  cluster.crash('a')
  expect(cluster.leader()).toBeDefined()
  expect(votersOf(cluster.leader() as Node)).toEqual(['b', 'c'])
})

test('a member that closes without a leader does not announce that with every tick', () => {
  const cluster = new Cluster('reminders')
  cluster.found(['a', 'b', 'c'])
  cluster.stabilize()
  const node = cluster.node('a')
  cluster.step(node, { type: 'close' })
  cluster.packets.length = 0
  for (let i = 0; i < 30; i++) cluster.pass(node, 1)
  expect(cluster.packets.filter(({ message }) => message.type === 'departure')).toHaveLength(4)
})
