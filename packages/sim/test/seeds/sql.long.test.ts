import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { SQL_COUNTS } from '../../src/sql/run.ts'
import { missedIn, PLAYING } from './seeds.ts'

it('sql: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('sql', sized(['restores that succeed', 'restores behind an open transaction'], SQL_COUNTS))).toEqual([])
})
