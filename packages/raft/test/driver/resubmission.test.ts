import { expect, test } from 'vitest'
import { Resubmission } from '../../src/driver/lineage/resubmission.ts'
import { ClientSessions } from '../../src/logic/client-sessions.ts'
import { stubContext } from './context.ts'

test('a batch that moves on to a third lineage does not hide the earlier commands of its client there', () => {
  const proposed = []
  const env = { clock: { monotonic: () => 0 }, host: { levelOfEncoded: () => 0 }, settings: { forwardTimeout: 1 } }
  const state = { term: 1, applied: 1, log: { termAt: () => 1, lastIndex: 1 } }
  const incarnation = { runner: { propose: (proposals) => proposed.push(...proposals) } }
  const resubmission = new Resubmission(stubContext(env, { state, incarnation, gate: { level: 0 } }))
  const caller = { session: 'client', number: 30, lowWater: 30 }
  resubmission.enqueue(
    () => false,
    [{ kind: 'commands', session: 'term', number: 41, lowWater: 0, payloads: [], caller }],
    () => {},
  )
  resubmission.leave()
  resubmission.leaderChanged(true)

  const third = new ClientSessions()
  third.count(proposed.at(-1).data.caller, 2)
  expect([third.hasHad({ ...caller, number: 4 }), third.hasHad(caller)]).toEqual([false, true])
})
