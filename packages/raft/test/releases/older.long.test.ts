import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { KINDS } from './kinds.ts'
import { current, discarding, levelOne, levelTwo, previous, released, ungathered, unpromising, unstamped, withClients } from './mixed.ts'
import { release } from './released.ts'
import { diverge, MANY, play, running } from './upgrade.ts'

const ADVICE = /runs a release of Mosaik before 0\.6; upgrade it one release at a time/

async function restartAll(group, how) {
  await Promise.all(group.places.map((place) => group.stop(place, how)))
  for (const place of group.places) await group.start(place, current)
}

async function forkAndMerge(group, side, other) {
  const heal = await group.fork([side])
  await diverge(group, [side, other])
  heal()
  await group.merged()
}

describe.each([
  ['0.1.0', released],
  ['0.2.0', unstamped],
  ['0.4.0', ungathered],
])('a group of %s', (version, old) => {
  it.each(sized(['disk'], ['memory', 'disk']))('keeps working beside a member of this release, which says what to do: %s', (storage) =>
    play(`${version} beside`, storage, KINDS.Map, async (group) => {
      const [a, b, c] = await group.begin(old)
      const run = await group.replace(c, current, 'closed')
      await expect(run.write('refused')).rejects.toThrow(ADVICE)
      expect(run.group.leader).toBeUndefined()
      expect(c.warnings.filter((text) => ADVICE.test(text) && text.includes('lines: the member'))).toHaveLength(2)
      await group.write(a, 'meanwhile', 1)
      for (const program of [levelOne, levelTwo, withClients, release('0.9.0'), unpromising, discarding, previous, current]) {
        for (const place of [c, b, a]) {
          await group.replace(place, program, 'closed')
          await group.settled()
        }
      }
      await group.merged()
    }),
  )

  it('gets nothing from a group of this release, and does not disturb it', () =>
    play(`${version} late`, 'memory', KINDS.Map, async (group) => {
      const places = await group.begin(current)
      const late = await group.add(old)
      await group.until('refused', () => places.every(({ warnings }) => warnings.some((text) => ADVICE.test(text))))
      await group.replace(places[0], current, 'killed')
      await group.merged(places)
      expect(running(late).lines()).toEqual([])
    }))

  it.each(sized(['killed'], ['closed', 'killed']))('is %s as a whole, starts with this release, and can then merge', (how) =>
    play(`${version} whole`, 'disk', KINDS.Map, async (group) => {
      const [a, , c] = await group.begin(old)
      await restartAll(group, how)
      await group.merged()
      await forkAndMerge(group, c, a)
    }),
  )
})

it('a member whose entry names release 0.5.1 gets nothing from a group of this release, and does not disturb it', () =>
  play('0.5.1 late', 'memory', KINDS.Map, async (group) => {
    const places = await group.begin(current)
    const late = await group.place()
    Object.assign(late.endpoint, { program: { mosaik: '0.5.1' } })
    await group.start(late, levelOne)
    await group.until('refused', () => places.every(({ warnings }) => warnings.some((text) => ADVICE.test(text))))
    await group.write(places[0], 'meanwhile', 1)
    await group.merged(places)
    expect(running(late).lines()).toEqual([])
  }))

it('lineages that forked under 0.2.0 merge when all members start with this release', () =>
  play('forked', 'disk', KINDS.Vec, async (group) => {
    const [a, , c] = await group.begin(unstamped)
    const heal = await group.fork([c])
    await group.write(a, 'parent', MANY)
    await group.write(c, 'child', MANY)
    await restartAll(group, 'killed')
    heal()
    await group.merged()
  }))

it.each(['leads', 'follows'])('a member whose store alone lacks stamps takes part in a merge, if it %s', (role) =>
  play(role, 'disk', KINDS.Vec, async (group) => {
    const [a, b, c] = await group.begin(levelOne)
    await group.replace(b, unstamped, 'closed')
    await group.write(a, 'mixed', MANY)
    await group.pastSnapshot(MANY + 16)
    await restartAll(group, 'killed')
    await (await group.settled()).group.transferLeadership((role === 'leads' ? b : a).endpoint.id)
    await group.merged()
    await forkAndMerge(group, c, a)
  }),
)
