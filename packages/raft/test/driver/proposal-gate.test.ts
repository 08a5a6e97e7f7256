import { expect, it } from 'vitest'
import { MAX_HELD_EVENTS, ProposalGate } from '../../src/driver/log/proposal-gate.ts'
import type { EntryData } from '../../src/logic/entry.ts'
import type { Event } from '../../src/logic/events.ts'
import type { State } from '../../src/logic/state.ts'

const OWN: Event = { type: 'propose', proposals: [] }
const FORWARDED = { type: 'message', message: { type: 'forward', proposals: [] } } as unknown as Event
const APPLIED: Event = { type: 'applied', index: 9 }
const AHEAD: readonly EntryData[] = [{ kind: 'no-op' }]

/** Returns the gate of a leader whose term begins at index 10. */
function leader(applied: number, leading: object = {}): { state: { applied: number; term: number }; gate: ProposalGate } {
  const state = { term: 2, applied, leading: { start: 10, ...leading }, log: {} }
  return { state, gate: new ProposalGate(state as State, { beforeCalls: () => {}, entriesAhead: () => AHEAD }) }
}

it.each([OWN, FORWARDED])("puts the hook's entries ahead of a $type event", (event) => {
  expect(leader(9).gate.intercept(event)).toEqual([{ type: 'leadership', term: 2, isClosed: false, entries: AHEAD }, event])
})

it.each([{ isClosed: true }, { transfer: {} }])('does not call the hook while the leader appends nothing: %o', (leading) => {
  expect(leader(9, leading).gate.intercept(OWN)).toBeUndefined()
})

it('holds proposals in order until entries are applied', () => {
  const { gate } = leader(8)
  expect([FORWARDED, OWN, APPLIED, APPLIED].map((event) => gate.intercept(event))).toEqual([[], [], [APPLIED, FORWARDED, OWN], undefined])
})

it('drops the held proposals when the term ends', () => {
  const { state, gate } = leader(8)
  gate.intercept(OWN)
  state.term++
  expect(gate.intercept(APPLIED)).toBeUndefined()
})

it('has the core refuse the held proposals when there are too many', () => {
  const { gate } = leader(8)
  const released = Array.from({ length: MAX_HELD_EVENTS + 1 }, () => gate.intercept(OWN)).flat()
  expect(released).toMatchObject([{ isClosed: true }, ...Array.from({ length: MAX_HELD_EVENTS + 1 }, () => OWN), { isClosed: false }])
})
