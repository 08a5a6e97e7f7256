/** The end of a backup waits for the check of its source, because a file that is complete carries a valid checksum. */
import { expect, it } from 'vitest'
import { whileVerified } from '../../src/driver/checkpoint/backup.ts'

const PIECES = [Uint8Array.of(1), Uint8Array.of(2)]

function* replaced() {
  yield* []
  throw new Error('replaced')
}

it.each([
  ['damaged', { items: () => [], verify: () => Promise.reject(new Error('damaged')) }],
  ['replaced', { items: replaced, verify: () => Promise.resolve() }],
])('the last piece is not sent if the source has been %s', async (reason, view) => {
  const file = whileVerified(view, PIECES)
  expect((await file.next()).value).toBe(PIECES[0])
  await expect(file.next()).rejects.toThrow(reason)
})
