import { setTimeout as pass } from 'node:timers/promises'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { assertHeld } from './held.ts'
import { ProcessGroup } from './processes.ts'
import { ROUNDS, seededBelow } from './rounds.ts'

vi.setConfig({ testTimeout: (60_000 + ROUNDS * 15_000) * TIME_FACTOR })

const PATIENCE = { timeout: 60_000 * TIME_FACTOR }
/** Number of commands that each member keeps in flight. */
const WRITERS = 6
/** Longest delay before a killed member is restarted, ms. */
const DOWNTIME_MS = sized(300, 3_000)

it.each([
  ['three, two or one', 'quic'],
  ...sized([], [['the leader', 'tls']]), // crash.process.test.ts kills the leader too
])('members are killed under load, %s, over %s: all that was acknowledged is there, once', async (whom, transport) => {
  // No member may bootstrap a lineage of its own. On a busy machine, the default 300 ms is too short to find the others.
  const consensus = { preset: 'fast', minMembers: 2, bootstrapDelay: '3s' }
  const group = new ProcessGroup({ listen: LOOPBACK[transport], retention: 64, timeout: '10s', consensus })
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(group.members.map((member) => member.child.recentOutput()).join('\n\n')))
  const members = await group.start(3)
  const [below, fates, processes, ending] = [seededBelow('kills'), new Map(), [...members], new AbortController()]
  onTestFinished(() => ending.abort())
  const writers = Array.from({ length: 3 * WRITERS }, async (_, w) => {
    for (; !ending.signal.aborted; await pass(20)) {
      if (members[w % 3].isOver) continue
      const line = String(fates.size)
      fates.set(line, 'under way')
      fates.set(line, await members[w % 3].execute(line))
    }
  })
  /** Waits until five commands that were issued after this call are acknowledged. */
  const progress = (from = fates.size) =>
    vi.waitUntil(() => [...fates.values()].slice(from).filter((fate) => fate === 'done').length >= 5, PATIENCE)
  // With fewer than three voters, the group would wait for the leader's restart instead of electing another one.
  const leaderOfAll = () => members.find(({ id }) => id && members.every(({ voters, leader }) => voters === 3 && leader?.id === id))

  await progress()
  for (let round = 0; round < ROUNDS; round++) {
    await pass(below(sized(100, 500)))
    const first = below(3)
    if (round % 4 === 3) {
      members[first].child.stop() // for longer than an election and a bond's timeout take
      await Promise.all([progress(), pass(600 + below(2_000)).then(() => members[first].child.resume())])
      continue
    }
    const some = [...members, ...members].slice(first, first + 3 - (round % 4))
    const victims = whom === 'the leader' ? [await vi.waitUntil(leaderOfAll, PATIENCE)] : some
    await Promise.all(victims.map((member) => member.kill()))
    const restarts = victims.map((member) => pass(below(DOWNTIME_MS)).then(() => processes.push(group.spawn(members.indexOf(member)))))
    await Promise.all([progress(), ...restarts])
  }
  ending.abort()
  await Promise.all(writers)

  expect(await members[0].execute('the end')).toBe('done')
  assertHeld(await group.lines(), fates.set('the end', 'done'))
  expect(processes.flatMap(({ told }) => told).filter(({ ended, surprise }) => ended ?? surprise)).toEqual([])
  await Promise.all(members.map((member) => member.kill()))
  for (const { child } of processes) expect(await child.over).toBeUndefined() // no process has ended by itself
})
