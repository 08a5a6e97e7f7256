import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { ForwardedCalls } from '../../src/driver/calls/forwarded-calls.ts'
import { PendingReads } from '../../src/driver/calls/pending-reads.ts'
import { stubContext } from './context.ts'

it.each(['restart', 'snapshot'])('the rest of a burst waits for a new read index after a %s', async (cause) => {
  await using world = simWorld({ seed: 1 })
  let spent = 0
  const clock = { monotonic: () => spent, after: (ms, task) => world.clock.after(ms, task) }
  const state = {}
  const asked = []
  const incarnation = { runner: { submit: ({ id }) => asked.push(id) } }
  const reads = new PendingReads(stubContext({ clock, machine: { profile: { isOwn: true } }, afterCalls() {} }, { state, incarnation }))
  const burst = Promise.all([1, 2].map(() => reads.read(() => (spent += 10), { timeout: 1_000 })))
  reads.leaderChanged(true)
  reads.ready(asked.pop())
  if (cause === 'restart') reads.restart()
  else state.installing = {}
  await world.run(100)
  expect(spent).toBe(10)
  reads.leaderChanged(true)
  reads.ready(asked.pop())
  expect(await world.run(burst)).toEqual([10, 20])
})

it('a session moves only to a later link', () => {
  const calls = new ForwardedCalls({})
  const links = [{}, {}, {}]
  for (const link of links) calls.clients.add(link)
  calls.session(links[1], 0, 'session')
  expect(links.map((link) => calls.hasMovedFrom(link, 'session'))).toEqual([true, false, false])
})
