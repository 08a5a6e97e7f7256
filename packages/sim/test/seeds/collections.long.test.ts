import { expect, it } from 'vitest'
import { GATHERED, missedIn, PLAYING } from './seeds.ts'

it('collections: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('collections', GATHERED)).toEqual([])
})
