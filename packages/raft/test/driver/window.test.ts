import { expect, test } from 'vitest'
import { PendingProposals } from '../../src/driver/calls/pending-proposals.ts'
import { stubContext } from './context.ts'

/** Returns a member's calls that are in flight until they are applied. `sent` has the last id and the `again` of each message. */
function member() {
  let now = 0
  const sent = []
  const env = {
    clock: { monotonic: () => now },
    afterCalls: (flush) => flush(),
    settings: { forwardTimeout: 1_000, inFlightUntil: 'applied' },
  }
  const state = { term: 1, applied: 1, commit: 1, log: { termAt: () => 1, lastIndex: 1 } }
  let session
  const propose = (proposals) => {
    session = proposals.at(-1).data.session
    sent.push([proposals.at(-1).id, proposals[0].again])
  }
  const calls = new PendingProposals(
    stubContext(env, { state, incarnation: { runner: { propose } }, newId: () => 'me', gate: { level: Infinity } }),
  )
  const method = { kind: 'execute', failureOf: ({ code }) => code, resultOf: () => {} }
  calls.leaderChanged(true)
  return {
    calls,
    sent,
    state,
    pass: (ms) => (now += ms),
    write: (size, timeout) => calls.call(method, [null], [new Uint8Array(size)], { timeout }).catch(({ code }) => code),
    apply: (number) => calls.applied(session, number, { index: number, replies: [null] }),
  }
}

test('a call that has timed out holds the window for a while, and the retry is marked after that', async () => {
  const { calls, sent, pass, write } = member()
  for (const code of ['ERR_UNKNOWN', 'ERR_OFFLINE']) {
    const call = write(1_500_000, 100)
    calls.markRetry()
    pass(200)
    calls.tick()
    expect(await call).toBe(code)
  }
  pass(3_000)
  void write(1_500_000, 100)
  expect(sent.slice(1)).toEqual([[3, true]])
})

test('an appended call is resent only once its index has been applied without it, or its term has ended', () => {
  for (const loss of [{ applied: 5 }, { term: 2 }]) {
    const { calls, sent, state, pass, write } = member()
    void write(1, 600_000)
    calls.accepted(1, 5)
    pass(20_000)
    calls.tick()
    expect(sent).toHaveLength(1)
    Object.assign(state, loss)
    calls.opened(`me.1`)
    pass(20_000)
    calls.tick()
    expect(sent).toHaveLength(2)
  }
})

test('retries of appended calls back off until a call commits in time', () => {
  const { calls, sent, pass, write, apply } = member()
  const append = (number) => {
    void write(1, 600_000)
    calls.accepted(number, 1) // the member has applied that index, so the entry is lost
  }
  const secondsToRetry = () => {
    let seconds = 0
    for (const { length } = sent; sent.length === length && seconds < 60; seconds++) {
      pass(1_000)
      calls.tick()
    }
    return seconds
  }
  append(1)
  expect(Array.from({ length: 6 }, secondsToRetry)).toEqual([1, 2, 4, 8, 16, 16])
  apply(1)
  append(2)
  expect(secondsToRetry()).toBe(16)
  apply(2)
  pass(1)
  append(3)
  apply(3)
  append(4)
  expect(secondsToRetry()).toBe(1)
})
