import { expect, it } from 'vitest'
import { DataFlow } from '../../src/transport/tls/data-flow.ts'

it.each([
  ['data has arrived until just now', [0, 1_000, 2_000], 2_500, true],
  ['the peer has been silent for 2 s', [0, 1_000, 2_000], 4_000, false],
  ['this process has just read what arrived during its pause', [0, 1_000, 2_000, 20_000], 20_001, false],
  ['data has arrived for 2 s since a pause', [0, 20_000, 21_000, 22_000], 22_001, true],
  ['nothing has arrived', [], 5_000, false],
])('%s', (_, reads, closedAt, isSteady) => {
  const flow = new DataFlow()
  for (const at of reads) flow.noteRead(at)
  expect(flow.isSteady(closedAt)).toBe(isSteady)
})
