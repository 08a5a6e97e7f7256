import { expect, test } from 'vitest'
import { DEFAULT_LIMITS } from '../../src/logic/options.ts'
import { isSnapshotDue } from '../../src/logic/snapshot/snapshot.ts'

const MIB = 1024 * 1024

test.each([
  { chunks: 0, isPending: false, entries: 8_192, bytes: 16 * MIB },
  { chunks: 4, isPending: false, entries: 8_704, bytes: 17 * MIB },
  { chunks: 16, isPending: false, entries: 32_768, bytes: 20 * MIB },
  { chunks: 64, isPending: false, entries: 229_376, bytes: 32 * MIB },
  { chunks: 512, isPending: false, entries: 2_064_384, bytes: 48 * MIB },
  { chunks: 16, isPending: true, entries: 81_920, bytes: 160 * MIB },
])('after $chunks chunks (pending: $isPending) a snapshot is due at $entries entries or $bytes bytes', ({ entries, bytes, ...last }) => {
  expect(isSnapshotDue(DEFAULT_LIMITS, last, entries - 1, bytes - 1)).toBe(false)
  expect(isSnapshotDue(DEFAULT_LIMITS, last, entries, 0)).toBe(true)
  expect(isSnapshotDue(DEFAULT_LIMITS, last, 1, bytes)).toBe(true)
})
