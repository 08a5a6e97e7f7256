import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMockTee } from '@mosaik/tee/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { latencyBound, sized, TIME_FACTOR } from '../../../tools/test/time.ts'

/** Even the short run outlasts the first tickets. */
const WRITE_MS = sized(12_000, 120_000)
const ELECTION_MS = 2_000

vi.setConfig({ testTimeout: WRITE_MS + 30_000 * TIME_FACTOR })

/** Runs three members in step, checks that each has all writes, and returns their reports. */
async function runMembers(options) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'mosaik-admission-'))
  const program = join(import.meta.dirname, 'support/admitted-member.ts')
  const children = ['a', 'b', 'c'].map((name) =>
    fork(program, [JSON.stringify({ ...options, dataDir: join(folder.path, name) })], { execArgv: ['--conditions=@mosaik/source'] }),
  )
  const exits = children.map((child) => once(child, 'exit'))
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL')
    await Promise.all(exits)
    folder.remove()
  })
  const exited = Promise.race(exits).then(([code]) => Promise.reject(new Error(`a member exited with ${code}`)))
  const next = () => Promise.race([exited, Promise.all(children.map(async (child) => (await once(child, 'message'))[0]))])
  let values = await next()
  for (; typeof values[0] === 'string'; values = await next()) for (const child of children) child.send(values)
  const stored = values.reduce((sum, { writes }) => sum + writes, 0)
  for (const report of values) expect(report).toMatchObject({ errors: [], lostBonds: 0, stored })
  return values
}

it('three attested members on disk start together with cold collateral', async () => {
  const reports = await runMembers({ vendor: Buffer.from(createMockTee().vendor).toString('hex'), writeMs: 0 })
  expect(reports.map(({ fetches }) => fetches)).toEqual([1, 1, 1])
})

// In CI, the simulator's issuers renew tokens with a wrong clock.
it(
  'no write fails while three members renew JWTs of ten seconds from an issuer that is 2 s ahead',
  { tags: ['campaign'] },
  async ({ annotate }) => {
    for (const { tickets, writes, longestMs } of await runMembers({ writeMs: WRITE_MS })) {
      expect(tickets).toBeGreaterThan(WRITE_MS / 5_000)
      latencyBound(longestMs, ELECTION_MS)
      await annotate(`${tickets} tickets and ${writes} writes, the longest in ${Math.round(longestMs)} ms`)
    }
  },
)
