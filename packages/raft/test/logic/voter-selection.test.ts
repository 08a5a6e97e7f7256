import fc from 'fast-check'
import type { PeerId } from '@mosaik/core'
import { describe, expect, it, test } from 'vitest'
import { selectVoters, type VoterCandidate, voterTarget } from '../../src/logic/membership/voter-selection.ts'

/** Creates one member per letter: `D` is durable and `m` is in memory. The first one is the leader. */
function membersOf(kinds: string, voters = ''): VoterCandidate[] {
  return Array.from(kinds).map((kind, i) => {
    const peerId = `${kind}${i}` as PeerId
    return { peerId, durable: kind === 'D', isLeader: i === 0, isVoter: i === 0 || voters.includes(String(i)), delayFactor: 1 }
  })
}

const idsOf = (members: readonly VoterCandidate[]): string => members.map(({ peerId }) => peerId).join(' ')

describe('who votes', () => {
  it.each([
    ['D', 5, 'D0'],
    ['mm', 5, 'm0 m1'],
    ['Dm', 5, 'D0'],
    ['mD', 5, 'D1'],
    ['Dmm', 5, 'D0 m1 m2'],
    ['DDm', 5, 'D0 D1 m2'],
    ['DDmm', 5, 'D0 D1 m2'],
    ['DDDmm', 5, 'D0 D1 D2'],
    ['mmmDDD', 5, 'D3 D4 D5'],
    ['DDDDm', 5, 'D0 D1 D2'],
    ['mmmD', 5, 'D3 m0 m1'],
    ['mD', 1, 'D1'],
  ])('of %s, at most %i: %s', (kinds, maxVoters, expected) => {
    expect(idsOf(selectVoters(membersOf(kinds), maxVoters))).toBe(expected)
  })

  it('nobody is replaced without need', () => {
    expect(idsOf(selectVoters(membersOf('mmmm', '23'), 5))).toBe('m0 m2 m3')
  })
})

const eligible = fc
  .uniqueArray(fc.record({ id: fc.nat(99), durable: fc.boolean(), isVoter: fc.boolean(), delayFactor: fc.constantFrom(1, 3, Infinity) }), {
    minLength: 1,
    maxLength: 9,
    selector: ({ id }) => id,
  })
  .map((members) => members.map(({ id, ...rest }, i): VoterCandidate => ({ ...rest, peerId: `${id}` as PeerId, isLeader: i === 0 })))

test('the selected voters are a valid number, do not depend on the order of members, and are stable', () => {
  fc.assert(
    fc.property(eligible, fc.integer({ min: 1, max: 7 }), (members, maxVoters) => {
      const electorate = selectVoters(members, maxVoters)
      expect(voterTarget(electorate.length, maxVoters)).toBe(electorate.length)
      expect(electorate.length).toBeGreaterThan(0)
      expect(selectVoters(members.toReversed(), maxVoters)).toEqual(electorate)
      const voting = members.map((member) => ({ ...member, isVoter: electorate.includes(member) }))
      expect(new Set(idsOf(selectVoters(voting, maxVoters)).split(' '))).toEqual(new Set(idsOf(electorate).split(' ')))
      // An in-memory member votes alongside durable ones only if there are just one or two of those.
      const disks = members.filter(({ durable }) => durable).length
      const hasMemory = electorate.some(({ durable }) => !durable)
      if (hasMemory) expect(disks === 0 || disks === 2 || (disks === 1 && members.length > 2)).toBe(true)
    }),
  )
})
