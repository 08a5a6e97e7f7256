import { expect } from 'vitest'
import { current, journal, map, MixedGroup, released } from './mixed.ts'
import type { Ending, Join, Storage } from './mixed.ts'
import type { Release } from './released.ts'
import { Writers } from './writers.ts'

const MEMBERS = 5

interface Scene {
  readonly seed: string
  readonly storage: Storage
  readonly join: Join
  readonly how: Ending
  readonly readers?: number
  readonly from?: Release
  /** The first release gets an empty disk: it can't read what the current version has written. */
  readonly to?: Release
}

/**
 * Heartbeat 100 ms, election timeout 400 to 500 ms. A leader that says goodbye is missed by nobody, a killed one once. Released leaders
 * sometimes write an entry of their own after they have told their successor to stand, which then loses its first election.
 */
const LONGEST = { closed: 250, killed: 1_000, closedReleased: 1_000 }

export const FIRST_RELEASE: readonly (Pick<Scene, 'storage' | 'join' | 'readers'> & { readonly what: string })[] = [
  { what: 'in memory', storage: 'memory', join: journal },
  { what: 'on disk', storage: 'disk', join: journal },
  { what: 'a Map with two readers', storage: 'memory', join: map, readers: 2 },
]

/** Replaces the programs of a group one by one, under writes, and checks that nothing is lost or doubled and that no pause is long. */
export async function roll({ seed, storage, join, how, readers = 0, from = released, to = current }: Scene): Promise<void> {
  await using group = new MixedGroup(seed, storage, join)
  await group.world.run(async () => {
    for (let i = 0; i < MEMBERS + readers; i++) await group.add(from, i >= MEMBERS)
    await group.settled()
    const writers = new Writers(group)
    await group.roll(group.places, to, how, to === released)
    await writers.finish()
    expect(writers.acknowledged.size).toBeGreaterThan(100)
    expect(writers.gap).toBeLessThan(LONGEST[how === 'closed' && from === released ? 'closedReleased' : how])
  })
}
