import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { PRESSURE_COUNTS } from '../../src/pressure/run.ts'
import { missedIn, PLAYING } from './seeds.ts'

it('pressure: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('pressure', sized([], PRESSURE_COUNTS))).toEqual([])
})
