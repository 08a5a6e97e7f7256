import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { assertHeld } from '../process/held.ts'
import { ProcessGroup } from '../process/processes.ts'
import type { Fate, MemberProcess } from '../process/processes.ts'

it.each([
  { release: '0.1.0', what: 'a raw group', isCollection: false },
  { release: '0.2.0', what: 'a Vec', isCollection: true },
])(
  'processes of $release with $what are killed one by one under writes, and processes of this version continue from their logs',
  async ({ release, isCollection }) => {
    await using group = new ProcessGroup()
    for (let i = 0; i < 3; i++) await group.add({ release, isCollection })
    await Promise.all(group.members.map((member) => member.that(({ voters }) => voters === 3)))
    const fates = new Map<string, Fate>()
    let isOver = false
    const writers: Promise<void>[] = []
    const writeFrom = async (member: MemberProcess, name: string): Promise<void> => {
      for (let n = 0; !isOver && !member.isOver; n++) fates.set(`${name}.${n}`, await member.execute(`${name}.${n}`))
    }
    for (const [i, member] of group.members.entries()) writers.push(writeFrom(member, `old ${i}`))
    for (let i = 0; i < 3; i++) {
      await group.members[i]!.kill()
      const member = await group.launch(i, { isCollection })
      expect(await member.execute(`new ${i}`)).toBe('done')
      fates.set(`new ${i}`, 'done')
      writers.push(writeFrom(member, `new ${i}`))
    }
    isOver = true
    await Promise.all(writers)
    const states = await Promise.all(group.members.map(async (member) => (await member.state()).lines ?? []))
    assertHeld(states, fates)
    expect([...fates.values()].filter((fate) => fate === 'done').length).toBeGreaterThan(100)
    for (const { told } of group.members) expect(told.filter(({ surprise, ended }) => surprise ?? ended)).toEqual([])
  },
  120_000 * TIME_FACTOR,
)
