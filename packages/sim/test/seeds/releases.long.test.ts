import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { CHANGE_COUNTS } from '../../src/releases/changes/run.ts'
import { FLEET_COUNTS } from '../../src/releases/fleets/run.ts'
import { ISSUER_COUNTS } from '../../src/releases/issuers/run.ts'
import { missedIn, PLAYING } from './seeds.ts'

const RELEASES = [
  'in place',
  'surge',
  'blue/green',
  'drain',
  'outage',
  'rollbacks',
  'second faults',
  'refused disk writes',
  'failed syncs',
  'busy files',
  'restarts by the liveness probe',
  ...CHANGE_COUNTS,
  ...ISSUER_COUNTS,
  ...FLEET_COUNTS.filter((name) => name !== 'writes that no survivor had' && name !== 'recoveries by hand'),
]

it('releases: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('releases', sized([], RELEASES))).toEqual([])
})
