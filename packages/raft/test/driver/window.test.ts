import { expect, test } from 'vitest'
import { PendingProposals } from '../../src/driver/calls/pending-proposals.ts'
import { stubContext } from './context.ts'

test('a call that has timed out holds the window of a database for a while, and the retry is marked after that', async () => {
  let now = 0
  const sent = []
  const env = {
    clock: { monotonic: () => now },
    afterCalls: (flush) => flush(),
    host: { isDatabase: true, isUrgent: () => false },
    settings: { forwardTimeout: 1_000 },
  }
  const state = { term: 1, applied: 1, commit: 1, log: { termAt: () => 1, lastIndex: 1 } }
  const runner = { propose: (proposals) => sent.push([proposals.at(-1).id, proposals[0].again]) }
  const calls = new PendingProposals(stubContext(env, { state, incarnation: { runner }, newId: () => 'me', gate: { level: Infinity } }))
  const method = { kind: 'execute', failureOf: ({ code }) => code }
  const write = () => calls.call(method, [null], [new Uint8Array(1_500_000)], { timeout: 100 }).catch(({ code }) => code)
  calls.leaderChanged(true)
  for (const code of ['ERR_UNKNOWN', 'ERR_OFFLINE']) {
    const call = write()
    calls.markRetry()
    now += 200
    calls.tick()
    expect(await call).toBe(code)
  }
  now += 3_000
  void write()
  expect(sent.slice(1)).toEqual([[3, true]])
})
