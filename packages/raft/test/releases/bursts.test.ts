import { describe, expect, it } from 'vitest'
import type { JournalGroup } from '../group/world.ts'
import { KINDS } from './kinds.ts'
import { current, journal, previous } from './mixed.ts'
import type { Part, Place } from './mixed.ts'
import { diverge, play, running } from './upgrade.ts'

const BURST = 150

const linesOf = ({ name }: Place, round: string): string[] => Array.from({ length: BURST }, (_, i) => `${name} ${round} ${i}`)

/** Makes a burst of calls in one event-loop iteration, and then a burst of strong queries. Returns the index of each call. */
async function burst(place: Place, round: string): Promise<number[]> {
  const [run, lines] = [running(place), linesOf(place, round)]
  const group = run.group as JournalGroup
  const answers = await Promise.all(lines.map((line) => group.execute(line)))
  const positions = answers.map(({ reply }) => reply)
  const applied = run.lines()
  expect(positions.map((position) => applied[position - 1])).toEqual(lines)
  expect(positions).toEqual(positions.toSorted((a, b) => a - b))
  const sizes = await Promise.all(lines.slice(0, 5).map(() => group.query('size')))
  for (const { result } of sizes) expect(result).toBeGreaterThanOrEqual(applied.length)
  return answers.map(({ index }) => index)
}

describe.each([
  ['the previous release', previous, current],
  ['this version, beside the previous release,', current, previous],
])('a member of %s leads members of both versions', (what, leading, other) => {
  it('each call of a burst has its own index and reply, also if the leader is killed', { tags: ['slow'] }, () =>
    play<Part>(what, 'disk', journal, async (group) => {
      const [leader, ...followers] = [
        await group.add(leading),
        await group.add(other),
        await group.add(other),
        await group.add(leading, true),
      ]
      await (await group.settled()).group.transferLeadership(leader.endpoint.id)
      const indexes = await Promise.all(group.places.map((place) => burst(place, 'calm')))
      const cut = Promise.all(followers.map((place) => burst(place, 'cut')))
      await group.world.run(5)
      // The other version opens the store that the leader leaves.
      await group.stop(leader, 'killed')
      await group.start(leader, other)
      indexes.push(...(await cut))
      expect(new Set(indexes.flat()).size).toBe(7 * BURST)
      for (const line of group.places.flatMap((place) => linesOf(place, 'calm'))) group.expected.add(line)
      for (const line of followers.flatMap((place) => linesOf(place, 'cut'))) group.expected.add(line)
      await group.merged()
    }),
  )

  it.each(['Map', 'PriorityQueue'] as const)(
    'a %s reaches a newcomer by snapshot after a burst, and merges after a fork',
    { tags: ['slow'] },
    (kind) =>
      play(`${what} ${kind}`, 'memory', KINDS[kind], async (group) => {
        const [first, , last] = await group.begin(leading)
        const lines = linesOf(first, 'burst')
        await Promise.all(lines.map((line) => running(first).write(line)))
        for (const line of lines) group.expected.add(line)
        await group.replace(last, other, 'closed')
        await group.merged()
        const heal = await group.fork([last])
        await diverge(group, [first, last])
        heal()
        await group.merged()
      }),
  )
})

it('members of the previous release apply a trim like this version, and continue in the trimmed session', { tags: ['slow'] }, () =>
  play<Part>('trim', 'disk', journal, async (group) => {
    const [leader, client] = [await group.add(current), await group.add(previous), await group.add(previous)]
    await (await group.settled()).group.transferLeadership(leader.endpoint.id)
    const lines = Array.from({ length: 640 }, (_, i) => `line ${i}`)
    await Promise.all(lines.slice(0, 600).map((line) => running(client).write(line)))
    await group.world.run('5s')
    const { committed } = running(leader).group
    const before = committed.value
    await group.world.run('45s')
    expect(committed.value).toBeGreaterThan(before)
    // These writes cause a snapshot, at which a member with other sessions would fail.
    for (const line of lines.slice(600)) expect(await running(client).write(line)).toBe(true)
    for (const line of lines) group.expected.add(line)
    await group.merged()
    expect(group.places.flatMap(({ warnings }) => warnings)).toEqual([])
  }),
)
