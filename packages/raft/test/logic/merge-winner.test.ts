/** Whose values stay when two collections on disks merge after a recovery. */
import { expect, test } from 'vitest'
import { mergeWinnerOf } from '../../src/logic/lineage/disks.ts'
import { History, LoneMember } from './lone-member.ts'

/** Its last command is at index 3. */
const lost = History.founded('lost', 'AXY').commands(2)
const recovery = (name, voters = 'BCD') => lost.forked(name, voters, { isForced: true })

test.for([
  ['the recovered side, if it continues', recovery('heir'), lost, 90, 'continuing'],
  ['the recovered side, if it is incoming and has written further', lost, recovery('heir'), 4, 'incoming'],
  ['no side, if the incoming one has not written further', lost, recovery('heir'), 3, undefined],
  ['no side without a recovery', lost, lost.forked('child', 'BCD'), 90, undefined],
  ['no side of two recoveries', recovery('one'), recovery('other'), 90, undefined],
  ['no side in memory', recovery('heir', 'bcd'), History.founded('lost', 'axy'), 90, undefined],
])('the winner is %s', ([, continuing, incoming, lastWrite, winner]) => {
  const { state } = new LoneMember('M', continuing, { holdings: { mergesStates: true } })
  const former = { isOnDisks: incoming.log.configuration.voters[0].durable, line: incoming.log.binding.line.map(({ id }) => id) }
  expect(mergeWinnerOf(state, former, lastWrite)).toBe(winner)
})
