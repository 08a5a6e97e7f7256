import { formatDuration } from '../terminal/units.ts'
import type { GroupState, MemberState } from './types.ts'

/** A voter that lacks so many entries is slow, and not just a moment behind. */
const FAR_BEHIND = 10_000
/** Voters, of which one may fail. */
const MIN_SAFE_VOTERS = 3

/**
 * What is wrong with a group and what helps, most urgent first; nothing for one that is well. Names in it are those of users.
 *
 * @param now ms since the epoch
 */
export function groupAdvice(group: GroupState, now: number): readonly string[] {
  const { health, members, missing, rivals, voters } = group
  const gone = missingVoters(group)
  const learners = members.filter(({ standing, isReachable }) => standing === 'learner' && isReachable)
  const apart = members.filter(({ standing }) => standing === 'apart')
  const slow = members.filter(({ standing, lag }) => standing === 'voter' && (lag ?? 0) > FAR_BEHIND)
  const advice: string[] = []
  if (health === 'stopped') advice.push(`Writes wait: ${missing ?? 'no leader is known'}.`)
  if (health === 'at-risk' && learners.length > 0) {
    advice.push(`Wait for ${namesOf(learners)} to get a vote: a learner must catch up first, and needs a disk if the voters have one.`)
  }
  if (gone.length > 0) advice.push(`Start ${namesOf(gone)} again${sinceOf(gone, now)}.`)
  if (health === 'stopped' && gone.some(({ isDurable }) => isDurable !== false)) {
    advice.push(
      'If their disks are lost for good, the others continue after: mosaik group NAME recover. What only those disks had is lost then.',
    )
  }
  if (health === 'at-risk' && learners.length === 0) {
    advice.push(
      gone.length > 0
        ? 'Or start the program on another machine: a newcomer takes the place of a lost voter.'
        : `Start the program on ${voters.total === 1 ? 'two more machines' : 'another machine'}: with three voters one may fail.`,
    )
  }
  if (rivals.length > 0)
    advice.push('Two leaders have histories of their own. They merge as soon as members of both reach each other: look for a firewall.')
  if (apart.length > 0)
    advice.push(`${namesOf(apart)} is in the group and has no connection to the leader: look for a firewall, or a ticket that has expired.`)
  if (slow.length > 0) advice.push(`${namesOf(slow)} is far behind: look at its disk, its CPU and its link.`)
  return advice
}

/** Voters that cannot be reached. Who has been given up is missed where there are too few: the latest, as others have taken the place of those before. */
function missingVoters({ health, members, voters }: GroupState): readonly MemberState[] {
  const away = members.filter(({ isReachable }) => !isReachable)
  const givenUp = away.filter(({ standing }) => standing === 'gone').toSorted((a, b) => (b.missingSince ?? 0) - (a.missingSince ?? 0))
  const lacking = health === 'stopped' ? givenUp.length : health === 'at-risk' ? Math.max(0, MIN_SAFE_VOTERS - voters.total) : 0
  return [...away.filter(({ standing }) => standing === 'voter'), ...givenUp.slice(0, lacking)]
}

function namesOf(members: readonly MemberState[]): string {
  return members.map(({ name }) => name).join(', ')
}

function sinceOf(members: readonly MemberState[], now: number): string {
  const since = members.flatMap(({ missingSince }) => missingSince ?? [])
  return since.length === 0 ? '' : ` (missing for ${formatDuration(now - Math.min(...since))})`
}
