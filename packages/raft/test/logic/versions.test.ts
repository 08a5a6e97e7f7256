import type { PeerId } from '@mosaik/core'
import { expect, test } from 'vitest'
import type { Message } from '../../src/logic/messages.ts'
import { Cluster, LINEAGE } from './cluster.ts'

test('a member that receives an entry of a later version halts, and keeps its log', () => {
  const cluster = new Cluster('outgrown')
  cluster.found(['a', 'b', 'c'])
  cluster.tick(5_000)
  const leader = cluster.leader()!
  cluster.propose(leader.name, 'x')
  cluster.tick(500)
  const follower = cluster.live.find((node) => node !== leader)!
  const { last, base } = follower.core.state.log
  const { length } = follower.disk.entries
  const envelope = { lineage: LINEAGE, term: leader.core.state.term, incarnation: leader.member.incarnation }
  const known = { index: last.index + 1, term: last.term, data: { kind: 'no-op' } } as const
  const message: Message = { type: 'append', ...envelope, previous: last, entries: [known], commit: last.index + 2, unknown: 77 }
  cluster.step(follower, { type: 'message', from: leader.name as PeerId, message })
  expect(follower.events.at(-1)).toEqual({ type: 'fatal', reason: expect.stringContaining('upgrade this member') })
  expect(follower.core.state.log.base).toEqual(base)
  expect(follower.disk.entries.length).toBe(length + 1)
  cluster.propose(leader.name, 'y')
  cluster.tick(1_000)
  expect(leader.applied.map(({ text }) => text)).toEqual(['x', 'y'])
})
