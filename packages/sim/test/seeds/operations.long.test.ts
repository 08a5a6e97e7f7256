import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { missedIn, PLAYING } from './seeds.ts'

const OPERATIONS = [
  'timed writes',
  'bursts',
  'calls gathered',
  'forks',
  'lineage changes',
  'displaced values',
  'snapshots installed',
  'kills during a merge',
  'closes during a merge',
  'recoveries by hand',
]

it('operations: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('operations', sized([], OPERATIONS))).toEqual([])
})
