/** Which of two sides that are both in service is held. */
import { uniqueId } from '@mosaik/core'
import { describe, expect, test } from 'vitest'
import { isHeld } from '../../src/logic/lineage/hold.ts'
import { originOnDisk } from '../../src/logic/lineage/origin.ts'
import { History, LoneMember } from './lone-member.ts'

const own = History.founded('own', 'A').commands(2)
const other = History.founded('other', 'P').commands(3)

describe('a side in service', () => {
  test.for([
    ['is held by one with more commands and as many replicas', true, {}],
    ['is held by one with more commands and more replicas', true, { theirNames: 'PQ' }],
    ['serves beside one with as many commands', false, { ours: own.commands(1) }],
    ['serves beside one with fewer replicas', false, { ourNames: 'B' }],
    ['serves beside one with fewer replicas than its own option', false, { setup: { replicas: 2 } }],
    ['serves beside one that has only observers', false, { hello: { preference: 'observer' } }],
    ['serves beside one without a leader', false, { hello: { led: false } }],
    ['serves beside one that is not in service', false, { hello: { serves: false } }],
    ['serves if it comes from a backup', false, { ours: History.restored('own', 'A', originOnDisk(uniqueId('source'), 1)) }],
    [
      'serves beside one that it has given up',
      false,
      { ours: own.forked('heir', 'A', { isForced: true }).commands(1), theirs: own.commands(9) },
    ],
  ])('%s', ([, held, { ours = own, theirs = other, ourNames = '', theirNames = 'P', hello, setup }]) => {
    const member = new LoneMember('A', ours, setup)
    member.tick(2_000)
    member.step({ type: 'serve' })
    for (const name of ourNames) member.hears(new LoneMember(name, ours))
    for (const name of theirNames) member.hears(new LoneMember(name, theirs), { led: true, serves: true, refuses: [ours.id], ...hello })
    member.tick(100)
    expect([...member.state.merge.refused]).toEqual([theirs.id])
    expect([isHeld(member.state), member.state.role]).toEqual([held, held ? 'follower' : 'leader'])
  })
})

describe('a replica that is away still counts against a smaller side', () => {
  const meet = (member, names) => {
    for (const name of names) member.hears(new LoneMember(name, other), { led: true, serves: true, refuses: [member.state.lineage.id] })
    member.tick(100)
  }

  /** Returns a leader in service, with the learner `B`. */
  function pair() {
    const member = new LoneMember('A', own)
    member.tick(2_000)
    member.step({ type: 'serve' })
    member.hears(new LoneMember('B', own)).tick(1_000)
    return member
  }

  test('as a voter', () => {
    const ours = History.founded('own', 'ABC').commands(2)
    const member = new LoneMember('A', ours).hears(new LoneMember('B', ours), { led: true, serves: true })
    meet(member, 'PQ')
    expect([member.state.merge.refused.size, isHeld(member.state)]).toEqual([1, false])
  })

  test.for([
    [30_000, false],
    [70_000, true],
  ])('for a minute before that side connects (%d ms, held: %s)', ([ms, held]) => {
    const member = pair()
    member.step({ type: 'bond-down', peerId: 'B' })
    member.tick(ms)
    meet(member, 'P')
    expect(isHeld(member.state)).toBe(held)
  })

  test('for as long as the conflict lasts', () => {
    const member = pair()
    meet(member, 'P')
    member.step({ type: 'bond-down', peerId: 'B' })
    member.tick(200_000)
    expect([isHeld(member.state), member.state.role]).toEqual([false, 'leader'])
  })
})

test("the other side's members do not count towards a side's own size", () => {
  const member = new LoneMember('A', own)
  const stray = new LoneMember('P', other)
  member.tick(2_000)
  member.step({ type: 'serve' })
  member.hears(stray, { led: true, serves: false, refuses: [own.id] }).tick(2_000)
  member.hears(stray, { led: true, serves: true, refuses: [own.id] })
  expect(isHeld(member.state)).toBe(true)
})
