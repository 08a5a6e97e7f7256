import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { play, PLAYING } from './seeds.ts'

it('map, locks, jobs and topic: the seeds pass, and reach their situations', PLAYING, async () => {
  const totals = await play('map', 'locks', 'jobs', 'topic')
  expect(sized([], [...totals.keys()]).filter((name) => !totals.get(name))).toEqual([])
})
