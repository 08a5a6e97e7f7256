import { expect, it } from 'vitest'
import { missedIn, PLAYING } from './seeds.ts'

it('bullmq: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('bullmq', ['flows', 'completions', 'killed leaders', 'scheduled jobs', 'merges'])).toEqual([])
})
