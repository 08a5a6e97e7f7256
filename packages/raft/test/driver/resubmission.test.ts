import { expect, test } from 'vitest'
import { Resubmission } from '../../src/driver/lineage/resubmission.ts'
import { ClientSessions } from '../../src/logic/client-sessions.ts'
import { CoverageSet } from '../../src/logic/lineage/coverage.ts'
import { stubContext } from './context.ts'

/** Returns a resubmission whose lineage has ended while the client's batch 30 was still queued. */
function interrupted() {
  const proposed = []
  let now = 0
  const applier = { merger: { covers: () => false, coverage: new CoverageSet([]) } }
  const env = {
    clock: { monotonic: () => now++ },
    logger: { info() {}, warn: expect.fail },
    machine: { levelOfEncoded: () => 0 },
    settings: { forwardTimeout: 1 },
  }
  const state = { term: 1, applied: 1, log: { termAt: () => 1, lastIndex: 1 } }
  const incarnation = { runner: { propose: (proposals) => proposed.push(...proposals.flatMap(({ data }) => data.caller ?? [])) } }
  const migration = { hasFormerLineages: false }
  const resubmission = new Resubmission(stubContext(env, { state, incarnation, migration, applier, gate: { level: 0 } }))
  const enqueue = (number, covered) => {
    const caller = { session: 'client', number, lowWater: number }
    resubmission.enqueue(
      () => false,
      [{ kind: 'commands', session: 'term', number: number + 11, lowWater: 0, payloads: [Buffer.of(1), Buffer.of(2)], caller }],
      () => {},
      covered,
    )
  }
  enqueue(30)
  resubmission.leave()
  return { resubmission, migration, enqueue, proposed }
}

test('a batch that moves on to a third lineage does not hide the earlier commands of its client there', () => {
  const { resubmission, proposed } = interrupted()
  resubmission.leaderChanged(true)

  const third = new ClientSessions()
  third.count(proposed[0], 2)
  expect([third.hasHad({ ...proposed[0], number: 4 }), third.hasHad(proposed[0])]).toEqual([false, true])
})

test('that batch follows the commands which had reached the second lineage', () => {
  const { resubmission, migration, enqueue, proposed } = interrupted()
  migration.hasFormerLineages = true
  resubmission.leaderChanged(true)
  migration.hasFormerLineages = false
  enqueue(29)
  enqueue(31)
  resubmission.tick()

  expect(proposed.map(({ number }) => number)).toEqual([29, 30, 31])
})

test('a batch that the third lineage had already is resubmitted to a fourth, if no log supplies it', () => {
  const { resubmission, enqueue, proposed } = interrupted()
  resubmission.enqueue(
    () => true,
    [],
    () => {},
  )
  resubmission.leaderChanged(true)
  expect([resubmission.isBusy, proposed]).toEqual([false, []])

  resubmission.leave()
  enqueue(32, [{ session: 'client', from: 30, to: 33 }])
  resubmission.tick()
  expect(proposed).toEqual([])
  for (let i = 0; i < 5; i++) resubmission.tick()
  expect(proposed.map(({ number }) => number)).toEqual([30, 32])
})
