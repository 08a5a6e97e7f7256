import { expect, it } from 'vitest'
import { possibleBest } from '../src/releases/fleets/ranking.ts'

it.each([
  ['age', [{}, {}, {}], ['01']],
  ['a disk before room', [{}, {}, { hasDisk: true, hasRoom: false }], ['02']],
  ['room before the zone', [{ zone: 'b', hasRoom: false }, {}, {}], ['12']],
  ['the zone before age', [{}, {}, { zone: 'b' }], ['02']],
  ['every order of members that joined together', [{}, { joined: [10, 25] }, {}], ['01', '02']],
])("the fleets' oracle ranks by %s", (_, facts, expected) => {
  const members = facts.map((own, i) => ({ i, hasDisk: false, hasRoom: true, zone: 'a', joined: [10 * i, 10 * i + 1], ...own }))
  expect(possibleBest(members, 2).map((set) => set.map(({ i }) => i).join(''))).toEqual(expected)
})
