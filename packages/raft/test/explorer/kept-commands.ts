/** The oracle for members with `replicas`. It compares the commands in the logs by their texts, and uses no code of the product. */
import type { View } from './automaton.ts'

/** Returns a command in the log of `member` that no member of `lineage` has in its log, running or not. */
export function lackedBy(views: readonly View[], lineage: string | undefined, member: View): string | undefined {
  return member.logged.find((text) => !views.some((view) => view.lineage === lineage && view.logged.includes(text)))
}

/** Describes what is wrong with a stable world in which several lineages remain, if anything. Only a conflict may keep two apart. */
export function problemOfConflict(up: readonly View[]): string | undefined {
  for (const [lineage, members] of Map.groupBy(up, (view) => view.lineage)) {
    const fuller = up.find((other) => other.lineage !== lineage && members.every((each) => lackedBy(up, other.lineage, each) === undefined))
    if (fuller !== undefined) return 'a lineage remains beside one that has all its commands'
  }
  return undefined
}

/**
 * Whether the members of one lineage rightly wait for `recover()`. They do if the logs of a majority of the voters are missing, and
 * also if the voters that could complete a majority are not running.
 */
export function awaitsOperator(views: readonly View[]): boolean {
  const up = views.filter(({ isUp }) => isUp)
  return up.every(({ voters }) => {
    const present = up.filter(({ name, incarnation }) => voters.get(name) === incarnation).length
    return present < voters.size / 2 || (present === voters.size / 2 && views.some(({ name, isUp }) => !isUp && voters.has(name)))
  })
}
