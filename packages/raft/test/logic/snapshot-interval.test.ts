import { expect, test } from 'vitest'
import { DEFAULT_LIMITS } from '../../src/logic/options.ts'
import { isSnapshotDue } from '../../src/logic/snapshots.ts'

const MIB = 1024 * 1024

test.each([
  { chunks: 0, isPending: false, entries: 8_192, bytes: 16 * MIB },
  { chunks: 8, isPending: false, entries: 9_216, bytes: 18 * MIB },
  { chunks: 64, isPending: false, entries: 65_536, bytes: 32 * MIB },
  { chunks: 512, isPending: false, entries: 524_288, bytes: 144 * MIB },
  { chunks: 512, isPending: true, entries: 589_824, bytes: 1_152 * MIB },
])('after $chunks chunks (pending: $isPending) a snapshot is due at $entries entries or $bytes bytes', ({ entries, bytes, ...last }) => {
  expect(isSnapshotDue(DEFAULT_LIMITS, last, entries - 1, bytes - 1)).toBe(false)
  expect(isSnapshotDue(DEFAULT_LIMITS, last, entries, 0)).toBe(true)
  expect(isSnapshotDue(DEFAULT_LIMITS, last, 1, bytes)).toBe(true)
})
