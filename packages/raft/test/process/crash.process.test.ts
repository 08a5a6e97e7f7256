import { expect, it, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { assertHeld } from './held.ts'
import { ProcessGroup } from './processes.ts'
import type { MemberProcess } from './processes.ts'

// The timeouts are long because each process loads all sources, and the machine may be busy.
vi.setConfig({ testTimeout: 120_000 * TIME_FACTOR, hookTimeout: 60_000 * TIME_FACTOR })

it('the leader is killed right after execute has returned; then all at once, in the midst of writing, and started again', async () => {
  await using group = new ProcessGroup()
  const members = await group.start(3)
  const leader = await group.leaderOf(members)
  expect(await leader.execute('first')).toBe('done')
  await leader.kill()
  const rest = members.filter((member) => member !== leader)
  for (const member of rest) expect((await member.state()).lines).toEqual(['first'])
  await group.launch(members.indexOf(leader))

  const fates = new Map<string, string>([['first', 'done']])
  const writers: readonly MemberProcess[] = [...group.members]
  const written = writers.map((member, i) =>
    Array.from({ length: 100 }, async (_, n) => void fates.set(`${i}.${n}`, await member.execute(`${i}.${n}`))),
  )
  await Promise.all(written.map((each) => Promise.any(each)))
  await Promise.all(writers.map((member) => member.kill()))
  await Promise.all(written.flat())

  await Promise.all([0, 1, 2].map((i) => group.launch(i)))
  fates.set('after', await (group.members[0] as MemberProcess).execute('after'))
  expect(fates.get('after')).toBe('done')
  expect([...fates.values()].filter((fate) => fate === 'done').length).toBeGreaterThan(3)
  assertHeld(await group.lines(), fates)
})
