import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@mosaik/core'
import { expect, it } from 'vitest'
import { ApplyTrace } from '../../src/driver/checkpoint/apply-trace.ts'

const lineage = 'a'.repeat(64)

it.each([
  ['has the applied entry', [1, 1, 2, 2, 2], lineage, 4],
  ['ends before it, in its term', [1, 1, 2], lineage, 3],
  ["has another leader's entry there", [1, 1, 1, 1], lineage, 1],
  ['belongs to another lineage', [1, 1, 2, 2, 2], 'b'.repeat(64), 1],
])('the commit index after a kill and an interrupted replay, if the log %s', (_, terms, id, commit) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-trace-'))
  const start = () => new ApplyTrace({ disk: {}, directory: directory.path }, silentLogger)
  for (const index of [4, 3]) {
    const trace = start()
    trace.onApplied({ lineage, term: 2, index })
    trace.close()
  }
  const log = { lastIndex: terms.length, termAt: (index) => terms[index - 1] }
  expect(start().withApplied({ hardState: { lineage: { id }, commit: 1 }, log }).hardState.commit).toBe(commit)
})
