import { setTimeout as pass } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ProcessGroup } from './processes.ts'
import type { MemberProcess } from './processes.ts'

it('a follower is stopped for ten seconds and goes on: the same leader, nothing lost', async () => {
  // A long election timeout, so that a busy machine is not mistaken for a dead leader.
  await using group = new ProcessGroup({ consensus: { electionTimeout: '3s' } })
  const members = await group.start(3)
  const leader = await group.leaderOf(members)
  const { term } = await leader.state()
  const sleeper = members.find((member) => member !== leader) as MemberProcess
  sleeper.child.stop()
  try {
    for (let i = 0; i < 10; i++) {
      expect(await leader.execute(`line ${i}`)).toBe('done')
      await pass(1_000) // a real delay, since the pause is what this test is about
    }
  } finally {
    sleeper.child.resume()
  }
  const { lines, term: termAfter } = await sleeper.state()
  expect(lines).toEqual(Array.from({ length: 10 }, (_, i) => `line ${i}`))
  expect(termAfter).toBe(term)
  expect(await group.leaderOf(members)).toBe(leader)
})
