import { MosaikError } from '@mosaik/core'
import { expect, it } from 'vitest'
import { needsRestart, nextLife, OPENING } from '../../src/logic/life.ts'

const errorOf = (code) =>
  code.startsWith('ERR_')
    ? new MosaikError(code, code)
    : new MosaikError('ERR_STORAGE', code, { cause: Object.assign(new Error(code), { code }) })
const opened = { type: 'opened' }
const closed = { type: 'closed', error: errorOf('ERR_CLOSED') }
const failed = (code, now = 0, mayReopen = true) => ({ type: 'failed', error: errorOf(code), now, mayReopen })
const notOpened = (code) => ({ type: 'open-failed', error: errorOf(code), now: 0 })
const sixTimes = (code) => [opened, failed(code), ...Array(5).fill(notOpened(code))]

it.each([
  ['a store opens', [opened], 'running', 0, false],
  ['a disk fails', [opened, failed('EIO')], 'reopening', 1_000, false],
  ['the failed store reports more errors', [opened, failed('EIO'), failed('EIO'), failed('ERR_CLOSED')], 'reopening', 1_000, false],
  ['it fails again soon', [opened, failed('EIO'), opened, failed('EIO', 119_999)], 'reopening', 2_000, false],
  ['it fails again much later', [opened, failed('EIO'), opened, failed('EIO', 120_000)], 'reopening', 1_000, false],
  ['it keeps failing', sixTimes('EIO'), 'reopening', 30_000, true],
  ['it stays full', sixTimes('ENOSPC'), 'reopening', 30_000, false],
  ['it returns read-only', [opened, failed('EIO'), notOpened('EROFS')], 'reopening', 2_000, false],
  ['it returns corrupt', [opened, failed('EIO'), notOpened('ERR_STORAGE')], 'ended', 1_000, false],
  ['it fails during a merge', [opened, failed('EIO', 0, false)], 'ended', 0, true],
  ['a disk is full at the start', [notOpened('ENOSPC')], 'reopening', 1_000, false],
  ['a permission is missing at the start', [notOpened('EACCES')], 'ended', 0, false],
  ['the machine throws', [opened, failed('ERR_GROUP_FAILED')], 'ended', 0, false],
  ['a member closes during a pause', [opened, failed('EIO'), closed, opened], 'ended', 1_000, false],
])('%s', (_, events, phase, pause, isRestarted) => {
  const life = events.reduce(nextLife, OPENING)
  expect([life.phase, life.pause, needsRestart(life, events.includes(opened))]).toEqual([phase, pause, isRestarted])
})
