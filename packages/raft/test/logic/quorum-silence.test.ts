import { expect, test } from 'vitest'
import { quorumSilenceOf } from '../../src/logic/membership/reachability.ts'
import { Cluster } from './cluster.ts'

const cluster = new Cluster('silence')
cluster.found(['a', 'b', 'c'], { quorum: 2 })
cluster.add('observer', { quorum: 2, preference: 'observer' })
cluster.tick(5_000)
const leader = cluster.leader()!.name
const [near, far] = ['a', 'b', 'c'].filter((name) => name !== leader)
const silence = (name, heard) => quorumSilenceOf(cluster.node(name).core.state, new Map(Object.entries(heard)))

test('a voter has heard a quorum when it has heard a majority, to which an observer does not count', () => {
  expect(silence(leader, { [near]: 300, [far]: 9_000, observer: 0 })).toBe(300)
  expect(silence(leader, { observer: 0 })).toBe(Infinity)
})

test('an observer also needs the leader, and allows for the time in which a leader steps down', () => {
  expect(silence('observer', { [leader]: 100, [near]: 200, [far]: 9_000 })).toBe(200 + 1_500)
  expect(silence('observer', { [leader]: 4_000, [near]: 200, [far]: 200 })).toBe(4_000 + 1_500)
})
