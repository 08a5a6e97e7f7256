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
    ['serves beside one that has only observers', false, { hello: { preference: 'observer' } }],
    ['serves beside one without a leader', false, { hello: { led: false } }],
    ['serves beside one that is not in service', false, { hello: { serves: false } }],
    ['serves if it comes from a backup', false, { ours: History.restored('own', 'A', originOnDisk(uniqueId('source'), 1)) }],
    [
      'serves beside one that it has given up',
      false,
      { ours: own.forked('heir', 'A', { isForced: true }).commands(1), theirs: own.commands(9) },
    ],
  ])('%s', ([, held, { ours = own, theirs = other, ourNames = '', theirNames = 'P', hello }]) => {
    const member = new LoneMember('A', ours)
    member.tick(2_000)
    member.step({ type: 'serve' })
    for (const name of ourNames) member.hears(new LoneMember(name, ours))
    for (const name of theirNames) member.hears(new LoneMember(name, theirs), { led: true, serves: true, refuses: [ours.id], ...hello })
    member.tick(100)
    expect([...member.state.merge.refused]).toEqual([theirs.id])
    expect([isHeld(member.state), member.state.role]).toEqual([held, held ? 'follower' : 'leader'])
  })
})
