/** What an onlooker knows about a member. */
export interface RankedMember {
  readonly hasDisk: boolean
  readonly hasRoom: boolean
  /** A member without a zone has one of its own here. */
  readonly zone: string
  /** The earliest and the latest time at which it can have joined the lineage, in ms. */
  readonly joined: readonly [from: number, to: number]
}

/**
 * Returns each set of members that can be the `count` best: by disk, room, the zone with the fewest voters, and age.
 * There are several if members have joined at about the same time.
 */
export function possibleBest<T extends RankedMember>(members: readonly T[], count: number): T[][] {
  let sets: T[][] = [[]]
  for (let size = 0; size < Math.min(count, members.length); size++) {
    const larger = sets.flatMap((set) =>
      nextBest(members, set).map((next) => members.filter((each) => each === next || set.includes(each))),
    )
    sets = [...new Map(larger.map((set) => [set.map((each) => members.indexOf(each)).join(), set])).values()]
  }
  return sets
}

function nextBest<T extends RankedMember>(members: readonly T[], chosen: readonly T[]): T[] {
  const criteria: readonly ((member: T) => number)[] = [
    ({ hasDisk }) => Number(!hasDisk),
    ({ hasRoom }) => Number(!hasRoom),
    ({ zone }) => chosen.filter((voter) => voter.zone === zone).length,
  ]
  let left = members.filter((member) => !chosen.includes(member))
  for (const cost of criteria) {
    const least = Math.min(...left.map(cost))
    left = left.filter((member) => cost(member) === least)
  }
  return left.filter(({ joined: [from] }) => left.every(({ joined: [, to] }) => to >= from))
}
