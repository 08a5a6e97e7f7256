import { describe, expect, it } from 'vitest'
import { current, journal, map, MixedGroup, released } from './mixed.ts'
import type { Join, Storage } from './mixed.ts'
import type { Release } from './released.ts'
import { Writers } from './writers.ts'

const MEMBERS = 5

interface Scene {
  readonly seed: string
  readonly storage: Storage
  readonly join: Join
  /** How each program ends. */
  readonly how: 'closed' | 'killed'
  readonly readers?: number
  readonly from?: Release
  /** The released version gets an empty disk: it can't read what the current one has written. */
  readonly to?: Release
}

/** Replaces the programs of a group one by one, under writes, and checks that nothing is lost or doubled. */
async function roll({ seed, storage, join, how, readers = 0, from = released, to = current }: Scene): Promise<Writers> {
  await using group = new MixedGroup(seed, storage, join)
  const work = async (): Promise<Writers> => {
    for (let i = 0; i < MEMBERS + readers; i++) await group.add(from, i >= MEMBERS)
    await group.settled()
    const writers = new Writers(group)
    const order = group.places.map((place) => ({ place, at: group.world.prng.float() })).sort((a, b) => a.at - b.at)
    for (const { place } of order) {
      await group.world.run(220)
      await group.replace(place, to, how, to === released)
      await group.settled()
    }
    await writers.stop()
    const lines = (await group.settled()).lines()
    expect(new Set(lines).size, 'something was applied twice').toBe(lines.length)
    expect(writers.doubled).toEqual([])
    const kept = new Set(lines)
    expect([...writers.acknowledged].filter((line) => !kept.has(line))).toEqual([])
    expect(lines.filter((line) => !writers.given.has(line))).toEqual([])
    for (const run of group.runs) {
      expect(run.lines()).toEqual(lines)
      expect(run.events.map(({ type }) => type).filter((type) => type === 'diverged' || type === 'superseded')).toEqual([])
    }
    return writers
  }
  return await group.world.run(work, { within: '10m' })
}

/**
 * Heartbeat 100 ms, election timeout 400 to 500 ms. A leader that says goodbye is missed by nobody, a killed one once. Released leaders
 * sometimes write an entry of their own after they have told their successor to stand, which then loses its first election.
 */
const LONGEST = { closed: 250, killed: 1_000, closedReleased: 1_000 }

describe.each([
  { what: 'in memory', storage: 'memory', join: journal },
  { what: 'on disk', storage: 'disk', join: journal },
  { what: 'a Map with two readers', storage: 'memory', join: map, readers: 2 },
] as const)('members of the last release are replaced by current ones: $what', ({ what, ...scene }) => {
  it.each([
    [1, 'closed'],
    [2, 'killed'],
    [3, 'closed'],
    [4, 'killed'],
  ] as const)('seed %i, programs are %s', async (seed, how) => {
    const { acknowledged, gap } = await roll({ ...scene, how, seed: `${what} ${seed}` })
    expect(acknowledged.size).toBeGreaterThan(100)
    expect(gap).toBeLessThan(how === 'closed' ? LONGEST.closedReleased : LONGEST.killed)
  })
})

it.each([
  { what: 'by current ones, in memory', storage: 'memory', to: current },
  { what: 'by current ones, on disk', storage: 'disk', to: current },
  { what: 'by those of the last release, in memory', storage: 'memory', to: released },
  { what: 'by those of the last release, which begin with an empty disk', storage: 'disk', to: released },
] as const)('current members are replaced $what', async ({ what, ...scene }) => {
  const { acknowledged, gap } = await roll({ ...scene, seed: what, join: journal, how: 'closed', from: current })
  expect(acknowledged.size).toBeGreaterThan(100)
  expect(gap).toBeLessThan(LONGEST.closed)
})
