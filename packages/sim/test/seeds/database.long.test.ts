import { expect, it } from 'vitest'
import { missedIn, PLAYING } from './seeds.ts'

it('database: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(
    await missedIn('database', [
      'transfers',
      'completions',
      'drops',
      'early reads that threw',
      'reads after a start',
      'checks of derived state',
    ]),
  ).toEqual([])
})
