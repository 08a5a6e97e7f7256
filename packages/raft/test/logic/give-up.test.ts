import { describe, expect, test } from 'vitest'
import { giveUpLog } from '../../src/logic/lineage/give-up.ts'
import { History, LoneMember } from './lone-member.ts'

const own = History.founded('own', 'ABC').commands(2)
const next = History.founded('stranger', 'X').lineage
const offer = { line: [next], terms: [], snapshot: own.pruned().snapshot }

function outcomeOf(why, setup) {
  const { state } = new LoneMember('A', own, setup)
  const hasGivenUp = giveUpLog(state, why)
  const effects = state.out.flush().filter(({ type }) => ['breach', 'diverged', 'need-successor', 'stood-apart'].includes(type))
  return [hasGivenUp, ...effects.map(({ type }) => type)]
}

describe.for([
  [{ kind: 'offered', next, offer }, 'need-successor', [false]],
  [{ kind: 'heir-needs-members', next }, 'breach', [false]],
  [{ kind: 'gathering', next }, 'breach', [false]],
  [{ kind: 'recovery-overtaken', next }, 'breach', [false]],
  [{ kind: 'empty-lineage' }, 'breach', [false, 'stood-apart']],
  [{ kind: 'outdated-visitor' }, 'breach', [false, 'stood-apart']],
  [{ kind: 'contradicted', othersHaveCommands: false }, 'breach', [false, 'stood-apart']],
  [{ kind: 'contradicted', othersHaveCommands: true }, 'breach', [true, 'breach']],
  [{ kind: 'log-differs', index: 2, othersHaveCommands: false }, 'diverged', [false, 'stood-apart']],
  [{ kind: 'log-differs', index: 2, othersHaveCommands: true }, 'breach', [true, 'breach']],
  [{ kind: 'state-differs', index: 2, isAlone: true }, 'diverged', [true, 'diverged']],
  [{ kind: 'tie', index: 2 }, 'diverged', [true, 'diverged']],
])('case %#, whose caller has checked nothing', ([why, effect, ifKept]) => {
  test(`${why.kind} loses no kept command`, () => {
    expect(outcomeOf(why, {})).toEqual(ifKept)
  })

  test(`${why.kind} gives up a log whose commands are resubmitted`, () => {
    expect(outcomeOf(why, { holdings: { resubmits: true } })).toEqual([true, effect])
  })
})
