import { expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import type { Node, NodeOptions } from './cluster.ts'

const IN_MEMORY: NodeOptions = { durable: false, timing: { recoveryTimeout: 5_000 } }

function textsOf(node: Node): string[] {
  return node.applied.map(({ text }) => text)
}

test('an observer that is the last member of its lineage hands over entries that it does not know to be committed, and does not apply them there', () => {
  const cluster = new Cluster('last observer')
  cluster.isConnected = (a, b) => a !== 'x' && b !== 'x'
  for (const name of ['a', 'b', 'o', 'x']) {
    cluster.add(name, name === 'o' ? { ...IN_MEMORY, preference: 'observer' } : IN_MEMORY)
    for (const other of ['a', 'b', 'o']) if (name === 'x') cluster.unbond(other, name)
  }
  cluster.tick(4_000)
  const leader = cluster.node('a').core.state.leader!
  cluster.propose(leader, 'early')
  cluster.propose('x', 'other')
  cluster.tick(500)
  cluster.blocked.add(leader === 'a' ? 'a>b' : 'b>a')
  cluster.propose(leader, 'late')
  cluster.stabilize()
  const parent = cluster.node('o').core.state.lineage?.id
  expect(cluster.node('o').core.state.log.lastIndex).toBeGreaterThan(cluster.node('o').core.state.commit)
  for (const name of ['a', 'b']) cluster.crash(name)
  cluster.blocked.clear()
  cluster.isConnected = () => true
  cluster.bond('o', 'x')
  while (cluster.node('o').core.state.lineage?.id === parent) {
    expect(textsOf(cluster.node('o'))).toEqual(['early'])
    cluster.tick(100)
  }
  cluster.tick(1_000)
  for (const node of cluster.live) expect(textsOf(node)).toEqual(['other', 'early', 'late'])
})
