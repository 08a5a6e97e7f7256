import * as fc from 'fast-check'
import { describe, expect, it, test } from 'vitest'
import { joinTimeOf, newIncarnation } from '../../src/logic/membership/age.ts'
import { chooseVoters, memoryUseOf } from '../../src/logic/membership/voter-selection.ts'

const PRESENCES = ['new', 'behind', 'silent', 'leaving', 'absent', 'gone', 'observer']

/**
 * Reads members, oldest first. A capital letter has a disk, and `*` marks a voter. Traits follow after colons: a
 * presence, `@zone`, a memory limit such as `4G`, and its use such as `80%`.
 */
function membersOf(text) {
  return text.split(' ').map((word, joinedAt) => {
    const [head, ...traits] = word.split(':')
    const number = (unit) => traits.filter((trait) => trait.endsWith(unit)).map((trait) => Number.parseInt(trait))[0]
    const presence = traits.find((trait) => PRESENCES.includes(trait)) ?? 'ready'
    return {
      ...{ peerId: head[0], incarnation: '1', durable: head[0] === head[0].toUpperCase(), isVoter: head.endsWith('*'), presence },
      ...{ zone: traits.find((trait) => trait.startsWith('@')), memoryLimit: number('G'), memoryUse: (number('%') ?? 0) / 10 },
      ...{ joinedAt, isLeader: false, delayFactor: 1, absence: presence === 'absent' ? 20_000 : 0 },
    }
  })
}

const policyOf = (given) => ({ maxVoters: 5, quorum: Math.floor((given.replicas ?? 1) / 2) + 1, isMixed: false, ...given })
const namesOf = (voters) => voters.map(({ peerId }) => peerId).join('')

const [ONE, THREE, FIVE] = [{ replicas: 1 }, { replicas: 3 }, { replicas: 5 }]
const MIXED = { replicas: 3, isMixed: true }

// Each row has the members, the policy, the voters from the best on, and the reasons of some of the others.
const TABLE = {
  'the number of voters': [
    ['a* b', {}, 'ab'],
    ['a* b c d', {}, 'abc', { d: 'rank' }],
    ['a* b c d e f g', {}, 'abcde'],
    ['a* b c d e f g', { maxVoters: 7 }, 'abcdefg'],
    ['A* B', ONE, 'A', { B: 'rank' }],
    ['a* b c d e', { replicas: 2 }, 'abc'],
    ['A* B C D', { replicas: 4 }, 'ABCD'],
    ['A* B C D E F G', { ...THREE, maxVoters: 7 }, 'ABCDE'],
    ['A* B C D E', { ...FIVE, maxVoters: 3 }, 'ABC'],
    ['a* b:observer c:behind d:leaving', {}, 'a', { b: 'observer', c: 'behind', d: 'leaving' }],
  ],
  'a disk comes first': [
    ['a* B', {}, 'B', { a: 'memory' }],
    ['a* b c D', {}, 'Dab'],
    ['a* b* C D', THREE, 'CDa'],
    ['a* b* c* D E F', THREE, 'DEF', { a: 'memory' }],
    ['a*:4G B*:1G:100% C*:1G:100% D*:1G:100%', THREE, 'BCD'],
  ],
  'a seat returns to an older member': [
    ['A B* C* D* E* F*', THREE, 'ABCDE', { F: 'rank' }],
    ['A B*', ONE, 'A'],
    ['A:behind B* C* D*', THREE, 'BCD'],
  ],
  'a newcomer votes only if it is needed': [
    ['a* b* c* d:new e:new', {}, 'abc', { d: 'new' }],
    ['a* b:new', {}, 'a'],
    ['a* b* c:new', THREE, 'abc'],
    ['a* b* c*:leaving d:new e:new', {}, 'abd'],
    ['a* b:new', { vacancy: { places: 3, disks: 0 } }, 'a'],
    ['a* b:new c:new d:new', { vacancy: { places: 3, disks: 0 } }, 'abc'],
    ['A* B* c* D:new', { vacancy: { places: 3, disks: 3 } }, 'ABD'],
    ['a* b* c* D:new', {}, 'abc'],
    ['a* b* c* D:new', THREE, 'Dab'],
  ],
  'a voter that is away': [
    ['a* b* c*:silent', {}, 'abc'],
    ['a* b* c*:silent d:new', {}, 'abd', { c: 'silent' }],
    ['a* b* c* d*:silent e*:leaving', {}, 'abc'],
    ['a* b* c*:absent', {}, 'ab', { c: 'absent' }],
    ['A*:absent B* C* d e', THREE, 'BCA', { d: 'memory' }],
    ['A*:leaving B* C*', THREE, 'BCA'],
    ['A*:absent B* C* D:new', THREE, 'BCD'],
    ['A*:gone B* C*', THREE, 'BC', { A: 'gone' }],
    ['A* B* C* D*:absent E*:absent', THREE, 'ABC'],
    ['A* B* C* D*:absent E*:absent', FIVE, 'ABCDE'],
    ['A* B*:leaving C*:absent', {}, 'A'],
    ['A* B*:leaving C*:absent', THREE, 'ABC'],
  ],
  'members in memory replace disks, unless the fleet is mixed': [
    ['A* B*:leaving C*:absent d e', THREE, 'Ade'],
    ['A* B*:leaving C*:absent d e', MIXED, 'ABC', { d: 'memory', e: 'memory' }],
    ['A* B* C*:gone d e', MIXED, 'AB'],
    ['A* B*:leaving d e', { replicas: 2, isMixed: true }, 'AB'],
    ['A*:leaving b c', { replicas: 1, isMixed: true }, 'A'],
  ],
  room: [
    ['a*:4G b*:4G c*:4G d:1G e:1G', THREE, 'abc', { d: 'room' }],
    ['a*:4G b*:4G c*:4G d*:1G e*:1G', THREE, 'abc'],
    ['a*:4G b*:4G c*:2G d:2G e:8G f:1G', THREE, 'abcde'],
    ['a* b* c* d:1G e:1G', THREE, 'abcde'],
    ['a*:4G b*:4G c:1G:100%', THREE, 'ab', { c: 'full' }],
    ['a*:1G:100% b*:1G:100% c:1G:100%', THREE, 'abc'],
    ['a*:1G:70% b*:4G c*:4G d:4G', THREE, 'abc'],
    ['a*:1G:80% b*:4G c*:4G d:4G', THREE, 'bcd', { a: 'room' }],
    ['a:1G:70% b*:4G c*:4G d*:4G', THREE, 'bcd'],
    ['a*:1G:80% b*:2G:80% c*:4G:80% d:4G:80% e:2G:80%', THREE, 'cdb'],
    ['a*:4G:100% b*:4G c*:4G d:4G', THREE, 'bcd'],
    ['a*:4G:80% b*:4G:80% c*:4G:80% d:4G:70%', THREE, 'abc'],
    ['a:4G:70% b*:4G:70% c*:4G:70% d*:4G:70%', THREE, 'abc'],
  ],
  zones: [
    ['A*:@1 B*:@1 C*:@1 D:@2 E:@2 F:@2 G:@3 H:@3 I:@3', THREE, 'ADGBE'],
    ['A*:@1 B*:@1 C*:@1 D:@2 E:@3', THREE, 'ADE', { B: 'zone', C: 'zone' }],
    ['A*:@1 B*:@1 C*:@1 D E', THREE, 'ADE'],
    ['A*:@1 B*:@1 C*:@1 D:@2 E:@2', THREE, 'ADBEC'],
    ['a*:@1 b*:@2 c*:@3 d*:@3 e*:@2:silent', THREE, 'abc', { d: 'zone' }],
    ['A*:@1 B*:@2 C*:@3 D*:@3 E*:@2:silent', FIVE, 'ABCDE'],
    ['A*:@1 B*:@1 C*:@1 d:@2 e:@3', THREE, 'ABC'],
    ['a*:@1:4G b*:@1:4G c*:@2:4G d:@3:1G:80%', THREE, 'acb'],
  ],
}

describe.each(Object.entries(TABLE))('%s', (_, rows) => {
  it.each(rows)('%s with %o: %s', (text, policy, expected, reasons = {}) => {
    const { voters, excluded } = chooseVoters(membersOf(text), policyOf(policy))
    expect(namesOf(voters)).toBe(expected)
    expect(Object.fromEntries([...excluded].map(([{ peerId }, why]) => [peerId, why]))).toMatchObject(reasons)
    expect(voters.length + excluded.size).toBe(text.split(' ').length)
  })
})

it('among members of one age, nobody is replaced without need', () => {
  const members = membersOf('a b* c* d*').map((member) => ({ ...member, joinedAt: 0 }))
  expect(namesOf(chooseVoters(members, policyOf({})).voters)).toBe('bcd')
})

const fleets = fc
  .array(
    fc.record({
      durable: fc.boolean(),
      isVoter: fc.boolean(),
      zone: fc.constantFrom(undefined, 'x', 'x', 'y', 'z'),
      memoryLimit: fc.constantFrom(undefined, 1, 4, 4),
      memoryUse: fc.constantFrom(0, 0, 0, 7, 8, 10),
      joinedAt: fc.nat(5),
    }),
    { minLength: 1, maxLength: 12 },
  )
  .map((members) => members.map((member, i) => ({ ...membersOf('a')[0], ...member, peerId: `${i}`, isVoter: i === 0 || member.isVoter })))

test('the choice ignores the order of members, keeps to its limits, and comes to rest', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(fleets, fc.constantFrom(undefined, 1, 2, 3, 4, 5), (fleet, replicas) => {
      const choose = (members) => chooseVoters(members, policyOf({ replicas })).voters
      expect(choose(fleet.toReversed())).toEqual(choose(fleet))
      let members = fleet
      for (let round = 0; round < 4; round++) {
        const voters = choose(members)
        expect(voters.length).toBeGreaterThan(0)
        expect(voters.length).toBeLessThanOrEqual(Math.min(5, 2 * (replicas ?? 3) - 1))
        members = members.map((member) => ({ ...member, isVoter: voters.includes(member) }))
      }
      expect(new Set(choose(members))).toEqual(new Set(members.filter(({ isVoter }) => isVoter)))
    }),
    { numRuns: 1_000 },
  )
})

test.each([3, 5])('single changes come to rest while %i replicas on disk give way to members in memory', (replicas) => {
  for (let leaving = 0; leaving <= replicas; leaving++) {
    for (let seated = 0; seated <= replicas; seated++) {
      const onDisk = Array.from({ length: replicas }, (_, i) => `${'ABCDE'[i]}*${i < leaving ? ':leaving' : ''}`)
      const inMemory = Array.from({ length: replicas }, (_, i) => `${'vwxyz'[i]}${i < seated ? '*' : ''}`)
      const text = [...onDisk, ...inMemory].join(' ')
      const members = membersOf(text)
      for (let changes = 0; ; changes++) {
        const { voters, excluded } = chooseVoters(members, policyOf({ replicas }))
        const next = voters.find(({ isVoter }) => !isVoter) ?? excluded.keys().find(({ isVoter }) => isVoter)
        if (next === undefined) break
        next.isVoter = !next.isVoter
        expect(changes, text).toBeLessThan(2 * members.length)
      }
    }
  }
})

it('the use of memory is announced in steps that end a little late', () => {
  let use = 0
  const steps = [0.69, 0.7, 0.69, 0.8, 0.79, 1, 0.99, 0.77, 0.67].map((share) => (use = memoryUseOf(share, use)))
  expect(steps).toEqual([0, 7, 7, 8, 8, 10, 8, 7, 0])
})

it('an incarnation id holds the time of joining, which the next incarnation keeps', () => {
  const first = newIncarnation(1_800_000_000_004, 'abcd0000')
  const second = newIncarnation(1_900_000_000_000, 'abcd0000', first)
  expect(first).toMatch(/^[0-9a-f]{16}$/)
  expect([first, second, '00112233aabbccdd'].map(joinTimeOf)).toEqual([1_800_000_000_000, 1_800_000_000_010, 0])
})
