import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { CoverageSet } from '../../src/logic/lineage/coverage.ts'

type Stamp = readonly [session: string, number: number]

const SESSIONS = ['a', 'b', 'c']
const NUMBERS = 24
const stamps = fc.array(fc.tuple(fc.constantFrom(...SESSIONS), fc.nat(NUMBERS - 1)), { maxLength: 80, size: 'max' })
const ALL = SESSIONS.flatMap((session) => Array.from({ length: NUMBERS }, (_, number): Stamp => [session, number]))

function coverageOf(added: readonly Stamp[], limit?: number): CoverageSet {
  const coverage = new CoverageSet([], limit)
  for (const stamp of added) coverage.add(...stamp)
  return coverage
}

const covered = (coverage: CoverageSet): string[] => ALL.filter((stamp) => coverage.has(...stamp)).map(String)
const among = (added: readonly Stamp[]): string[] => ALL.map(String).filter((stamp) => added.map(String).includes(stamp))

/** A reference model that stores single stamps with their last use, and recomputes the ranges after each addition. */
function plainCoverage(added: readonly Stamp[], limit: number): string[] {
  const usedAt = new Map<string, number>()
  for (const [time, stamp] of added.entries()) {
    usedAt.set(String(stamp), time)
    const ranges: string[][] = []
    for (const [session, number] of ALL) {
      if (!usedAt.has(`${session},${number}`)) continue
      if (!usedAt.has(`${session},${number - 1}`)) ranges.push([])
      ranges.at(-1)!.push(`${session},${number}`)
    }
    const lastUse = (range: string[]): number => Math.max(...range.map((each) => usedAt.get(each)!))
    for (const each of ranges
      .sort((a, b) => lastUse(b) - lastUse(a))
      .slice(limit)
      .flat())
      usedAt.delete(each)
  }
  return ALL.map(String).filter((stamp) => usedAt.has(stamp))
}

it('covers exactly the stamps of the most recently used ranges', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(stamps, fc.integer({ min: 1, max: 30 }), (added, limit) => {
      expect(covered(coverageOf(added, limit))).toEqual(plainCoverage(added, limit))
    }),
  )
})

it('continues from its ranges as the original does', async () => {
  await fc.assert(
    fc.property(stamps, stamps, (first, then) => {
      const copy = new CoverageSet(coverageOf(first, 8).ranges(), 8)
      for (const stamp of then) copy.add(...stamp)
      expect(copy.ranges()).toEqual(coverageOf([...first, ...then], 8).ranges())
    }),
  )
})

it('unites two coverages, and counts what one lacks of the other', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(stamps, stamps, (ours, theirs) => {
      const [a, b] = [coverageOf(ours), coverageOf(theirs)]
      const united = new CoverageSet([...a.ranges(), ...b.ranges()])
      expect(covered(united)).toEqual(among([...ours, ...theirs]))
      expect(united.ranges()).toEqual(new CoverageSet([...b.ranges(), ...a.ranges()]).ranges())
      expect(a.countMissing(b.ranges())).toBe(covered(united).length - covered(a).length)
    }),
  )
})
