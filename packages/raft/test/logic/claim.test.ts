import { deriveId, randomId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { claimTowards, postureTowards } from '../../src/logic/lineage/claim.ts'
import { forcedLineageId } from '../../src/logic/lineage/origin.ts'
import { prevails } from '../../src/logic/lineage/precedence.ts'
import { initialMergeState } from '../../src/logic/lineage/state.ts'

const groupId = randomId()
const named = (name) => ({ id: deriveId(groupId, name) })
const parent = named('parent')
const child = { id: forcedLineageId(named('child').id, 10), parent: parent.id, shared: 20 }

/** The state of a leader. One that `isOld` sends its summary as it is, like release 0.9. */
function leader(line, commands, { isOld = false, ...holdings } = {}) {
  return {
    isOld,
    id: line.at(-1).id,
    log: { binding: { line, took: [] }, configuration: { voters: [] }, commandsUpTo: () => commands },
    holdings: { mergesStates: false, resubmits: false, first: 1, ...holdings },
    options: { groupId, maxLevel: isOld ? 1 : 2 },
    merge: initialMergeState(),
  }
}

function wins(a, b) {
  const claim = (from, to) => claimTowards(from, from.id, to.id)
  for (const own of [a, b, a, b].filter(({ isOld }) => !isOld)) {
    const other = own === a ? b : a
    own.merge.postures.set(other.id, postureTowards(own, own.id, claim(other, own)))
  }
  return prevails(claim(a, b), claim(b, a))
}

it.each([true, false])('a recovery stands if only one leader knows the rule (that of the parent: %s)', (isOld) => {
  for (const first of [1, 400]) {
    expect(wins(leader([parent, child], 11, { isOld }), leader([parent], 500, { isOld: !isOld, first }))).toBe(true)
    expect(wins(leader([parent, child], 10, { isOld }), leader([parent], 500, { isOld: !isOld, first }))).toBe(false)
  }
})

it('a level makes a lineage yield only if it merges states or has no commands', () => {
  const older = leader([named('older')], 1, { isOld: true })
  expect(wins(leader([parent], 5, { level: 2 }), older)).toBe(true)
  expect(wins(leader([parent], 5, { level: 2, mergesStates: true }), older)).toBe(false)
  expect(wins(leader([parent], 0, { level: 2, first: 9 }), older)).toBe(false)
})

it('of two restored lineages, the one with the longer history wins', () => {
  const restored = (shared, commands) =>
    leader([named(`backup ${shared}`), { ...named(`${shared}`), shared }], commands, { first: shared + 1 })
  expect(wins(restored(5_000, 1), restored(10, 30))).toBe(true)
  expect(wins(restored(5_000, 1), restored(10, 6_000))).toBe(false)
})
