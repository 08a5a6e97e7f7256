import { expect, test } from 'vitest'
import { tallyMigrations } from '../../src/logic/verdict.ts'
import { History, LoneMember } from './lone-member.ts'

/** An earlier leader may have had another `rules` entry at the same index, which the member has run before it was replaced. */
test.for([
  { what: 'a success of this entry', age: 0, failure: undefined, outcome: 'all' },
  { what: 'a failure of this entry', age: 0, failure: 'no such table', outcome: 'failed' },
  { what: 'a success of an entry of an earlier term', age: 1, failure: undefined, outcome: 'open' },
  { what: 'a failure of an entry of an earlier term', age: 1, failure: 'no such table', outcome: 'open' },
])('a report with $what gives the tally $outcome', ({ age, failure, outcome }) => {
  const history = History.founded('lineage', 'AB').commands(1)
  const { state } = new LoneMember('A', history).hears(new LoneMember('B', history))
  const { index, term } = state.log.last
  const [peer] = state.peers.values()
  peer.introduction = { ...peer.introduction, migration: { index, term: term - age, failure } }
  expect(tallyMigrations(state, index).outcome).toBe(outcome)
})
