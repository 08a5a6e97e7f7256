import { expect, it } from 'vitest'
import { missedIn, PLAYING } from './seeds.ts'

it('network: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('network', [])).toEqual([])
})
