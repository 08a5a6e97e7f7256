import { expect, test } from 'vitest'
import { DEFAULT_LIMITS } from '../../src/logic/options.ts'
import { History, LoneMember } from './lone-member.ts'

test.for([
  [false, ['fatal']],
  [true, []],
])('a log that an earlier leader has ended for a tie stops a member unless its leader breaks ties (%s)', ([leaderBreaksTies, seen]) => {
  const ended = History.founded('the log', 'ABC').with({ kind: 'snapshot-mark' }).with({ kind: 'snapshot-root', mark: 2, root: '' })
  const { effects, state } = new LoneMember('A', ended, { leaderBreaksTies, limits: { ...DEFAULT_LIMITS, adoptsOwnSnapshot: true } })
  expect(state.halted === undefined).toBe(leaderBreaksTies)
  expect(effects.map(({ type }) => type).filter((type) => type === 'fatal')).toEqual(seen)
})
