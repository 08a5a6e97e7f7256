import { expect, it } from 'vitest'
import { KINDS } from './kinds.ts'
import { current, journal, previous } from './mixed.ts'
import { diverge, play } from './upgrade.ts'
import { Writers } from './writers.ts'

/** Longest pause between two writes, ms. A killed leader costs one election, and a closed one none. */
const LONGEST = { closed: 250, killed: 1_000 }

it.each([
  ['a raw group of the previous release', 'memory', 'closed', journal],
  ['a Vec of the previous release', 'memory', 'killed', KINDS.Vec],
  ['a Map of the previous release', 'disk', 'closed', KINDS.Map],
] as const)('%s is upgraded, rolled back and upgraded under writes: %s, %s', { tags: ['slow'] }, (what, storage, how, join) =>
  play(what, storage, join, async (group) => {
    await group.begin(previous)
    await group.add(previous, true)
    const writers = new Writers(group)
    for (const program of [current, previous, current]) {
      await group.roll(group.places, program, how)
      await group.pastSnapshot((await group.settled()).group.position.value.index)
    }
    await writers.finish([...group.expected])
    expect(writers.acknowledged.size).toBeGreaterThan(100)
    expect(writers.gap).toBeLessThan(LONGEST[how])
  }),
)

it.each([
  ['the parent', current, previous],
  ['the child', previous, current],
])('the sides of a fork merge their states when only %s is upgraded', { tags: ['slow'] }, (what, parent, child) =>
  play(what, 'disk', KINDS.Vec, async (group) => {
    const [a, , c] = await group.begin(parent)
    await group.replace(c, child, 'closed')
    const heal = await group.fork([c])
    await diverge(group, [c, a])
    heal()
    await group.merged()
  }),
)
