import { expect, it } from 'vitest'
import { GATHERED, missedIn, PLAYING } from './seeds.ts'

const DISK_FAULTS = ['power cuts before an install', 'power cuts after a checkpoint', 'slow views']
const BAD_DAYS = ['failed migrations', 'verdicts of a later leader', 'damaged states', 'rejected entries']
const CONFLICTS = ['conflicts that the operator has ended', 'acknowledged changes in removed directories']

it('groups: the seeds pass, and reach their situations', PLAYING, async () => {
  expect(await missedIn('groups', [...GATHERED, 'answers to clients', ...DISK_FAULTS, ...BAD_DAYS, ...CONFLICTS])).toEqual([])
})
