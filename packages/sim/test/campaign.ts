import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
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
