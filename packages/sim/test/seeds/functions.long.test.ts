import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { FUNCTION_COUNTS } from '../../src/functions/rules.ts'
import { missedIn, PLAYING } from './seeds.ts'

it('functions: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('functions', sized([], FUNCTION_COUNTS))).toEqual([])
})
