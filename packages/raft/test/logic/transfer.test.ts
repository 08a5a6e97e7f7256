import { beforeEach, expect, test } from 'vitest'
import { Cluster, LINEAGE, type Node } from './cluster.ts'

let cluster: Cluster
let leader: Node
let target: Node
let third: Node

beforeEach(() => {
  cluster = new Cluster('transfer')
  cluster.found(['a', 'b', 'c'], { timing: { newcomerDelay: 10_000 } })
  cluster.tick(5_000)
  leader = cluster.leader() as Node
  ;[target, third] = cluster.live.filter((node) => node !== leader) as [Node, Node]
})

/** Transfers the leadership, and delivers packets until the target is a candidate. */
function transfer(): void {
  cluster.step(leader, { type: 'transfer', to: target.member.peerId })
  while (target.core.state.role !== 'candidate') cluster.deliver(cluster.packets.shift()!)
}

test('the target of a transfer gets the vote of a member that bonds later, and still trusts the former leader', () => {
  cluster.unbond(target.name, third.name)
  transfer()
  cluster.crash(leader.name)
  cluster.bond(target.name, third.name)
  cluster.stabilize()
  expect(cluster.leader()?.name).toBe(target.name)
})

test('the departure of a candidate does not overtake a vote request that waits for the disk', () => {
  target.isLazy = true
  transfer()
  cluster.step(target, { type: 'close', force: false })
  cluster.storeAll(target)
  const types = cluster.packets.flatMap(({ from, to, message }) => (from === target.name && to === leader.name ? [message.type] : []))
  expect(types.filter((type) => type === 'vote' || type === 'departure')).toEqual(['vote', 'departure'])
})

test('closing voters hand the group to a learner that their closing leader does not know', () => {
  const learner = cluster.add('d', { timing: { newcomerDelay: 10_000 } })
  cluster.unbond(learner.name, target.name)
  cluster.stabilize()
  transfer()
  for (const node of [leader, third, target]) {
    cluster.stabilize()
    cluster.step(node, { type: 'close' })
  }
  cluster.tick(2_000)
  expect([cluster.leader()?.name, learner.core.state.lineage?.id]).toEqual([learner.name, LINEAGE])
})
