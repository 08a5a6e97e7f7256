import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { MUTATIONS } from '../src/mutations/list.ts'
import { failureReport } from '../src/report.ts'
import type { WorldName } from '../src/outcome.ts'
import { WORLDS } from '../src/worlds.ts'

const CHUNK = 10

/**
 * Defines tests that play the seeds from `from` to `to`, ten per test. In each test, every count named in `reaches`
 * must be above zero for some seed.
 */
export function campaign(world: WorldName, from: number, to: number, reaches: readonly string[] = []): void {
  for (let first = from; first <= to; first += CHUNK) {
    const last = Math.min(to, first + CHUNK - 1)
    it(`${world}: seeds ${first} to ${last}`, { timeout: 120_000 * TIME_FACTOR }, async () => {
      const missing = new Set(reaches)
      for (let seed = first; seed <= last; seed++) {
        const outcome = await WORLDS[world](String(seed))
        expect(outcome.violation, failureReport(outcome)).toBeUndefined()
        for (const [name, count] of Object.entries(outcome.counts)) if (count > 0) missing.delete(name)
      }
      expect([...missing], 'what none of these seeds has reached').toEqual([])
    })
  }
}

/** Defines tests that play the first `count` seeds, and each later seed that is recorded as catching a mutation. */
export function firstSeeds(world: WorldName, count: number, reaches: readonly string[] = []): void {
  campaign(world, 1, count, reaches)
  const later = MUTATIONS.filter((mutation) => mutation.world === world && mutation.seed > count)
  for (const seed of new Set(later.map((mutation) => mutation.seed))) campaign(world, seed, seed)
}
