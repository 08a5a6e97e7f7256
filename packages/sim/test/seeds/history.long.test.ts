import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { HISTORY_COUNTS } from '../../src/history/run.ts'
import { missedIn, PLAYING } from './seeds.ts'

it('history: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('history', sized(['moments checked', 'restores of a moment', 'risen levels'], HISTORY_COUNTS))).toEqual([])
})
