// The live page imports this file, so it must import nothing that needs Node.
import { formatCount, formatDuration, formatList, plural } from '../terminal/units.ts'
import type { GroupState, HolderState, MemberState, SideState } from './types.ts'

/** Lag in log entries above which a voter counts as slow rather than briefly behind. */
const FAR_BEHIND = 10_000
/** Smallest number of voters that tolerates one failure. */
const MIN_SAFE_VOTERS = 3
/** Maximum number of different reasons that the advice on one group quotes. */
const MAX_QUOTED = 4
const ORIGINS = { founded: 'founded', recovered: 'recovered by recover()', restored: 'restored from a backup' } as const

export const CONFLICT_STEPS = '"End a conflict" in docs/lost-disks.md'
export const ENDING_A_CONFLICT: string = `First check that every replica has its volume mounted. Then compare the data of the sides, because one that waits may be the current one. Stop all members of the side that you give up, move their data directories away, and start them with MOSAIK_EXISTING=true. Do not delete those directories: ${CONFLICT_STEPS} has the steps, and saves their writes.`

/** Describes one side of a conflict. It names every member, because the operator must stop them all. */
export function describeSide({ lineage, members, commands, origin, foundedAgo, hasLeader }: SideState): string {
  const state = hasLeader ? 'serves' : 'waits'
  const age = foundedAgo === undefined ? '' : ` ${formatDuration(foundedAgo)} ago`
  return `lineage ${lineage.slice(0, 10)} ${state} on ${namesOf(members)}: ${plural(commands, 'command')}, ${ORIGINS[origin]}${age}`
}

/**
 * Returns sentences that describe a group's problems and their remedies, the most urgent first. A healthy group has
 * none. The sentences contain names that users chose.
 *
 * @param now current time, ms since the epoch
 */
export function groupAdvice(group: GroupState, now: number): readonly string[] {
  const { health, members, rivals, voters, conflict } = group
  // The usual remedies would mislead: no firewall keeps the sides apart, and a recovery would add a third.
  if (conflict !== undefined) return [`Each side has commands of its own: ${conflict.map(describeSide).join('; ')}.`, ENDING_A_CONFLICT]
  const { explained = [], notOpen = [], gone = [], cutOff = [] } = Object.groupBy(missingVoters(group), (each) => absenceOf(each, group))
  const learners = members.filter(({ standing, isReachable }) => standing === 'learner' && isReachable)
  const { told = [], apart = [] } = Object.groupBy(
    members.filter(({ standing }) => standing === 'apart'),
    (each) => (reasonOf(each, group) === undefined ? 'apart' : 'told'),
  )
  const slow = members.filter(({ standing, lag }) => standing === 'voter' && (lag ?? 0) > FAR_BEHIND)
  const advice = [...unknownAdvice(group), ...ownReasons(group, [...explained, ...told]), ...notOpen.map(describeNotOpen)]
  if (health === 'unopened')
    advice.push('No node has it open. If a release has changed a key, secret or version, the earlier data is here.')
  if (health === 'at-risk' && learners.length > 0) {
    advice.push(`Wait for ${namesOf(learners)} to get a vote: a learner must catch up first, and needs a disk if the voters have one.`)
  }
  if (gone.length > 0) advice.push(`Start ${namesOf(gone)} again${sinceOf(gone, now)}.`)
  if (cutOff.length > 0)
    advice.push(`Check for a firewall or an expired ticket: the other members cannot reach ${namesOf(cutOff)}, but this node can.`)
  if (health === 'stopped' && group.isStalled !== true && gone.length > 0) {
    const secret = group.kind === 'group' ? ' --group-secret TEXT' : ''
    advice.push(
      `Check that their volumes are mounted. If their disks are lost for good, start replacements with empty data directories, and then run: mosaik group NAME recover${secret}. Writes that only those disks had are then lost. If such a disk turns up later, move its data directory away. docs/lost-disks.md has the steps.`,
    )
  }
  if (health === 'at-risk' && learners.length + explained.length + notOpen.length + told.length === 0) {
    advice.push(
      gone.length + cutOff.length > 0
        ? 'Or start the program on another machine: a new member replaces a lost voter.'
        : `Start the program on ${voters.total === 1 ? 'two more machines' : 'another machine'}: with three voters one may fail.`,
    )
  }
  if (rivals.length > 0)
    advice.push('Two leaders have separate lineages. The lineages merge as soon as members of both can connect: check the firewalls.')
  if (apart.length > 0)
    advice.push(`${namesOf(apart)} is in the group but has no connection to the leader: check for a firewall or an expired ticket.`)
  if (slow.length > 0) advice.push(`${namesOf(slow)} is far behind: check its disk, its CPU and its link.`)
  return advice
}

/** Says why no member serves a group, in the words of its nodes. Undefined if it has a leader, or if no node says. */
export function whyUnserved(group: GroupState): string | undefined {
  return group.leader === undefined ? ownReasons(group, []).join(' ') || undefined : undefined
}

/** Whether something does not work: `doctor` then exits with 1, and the page's notice is critical. */
export function isCritical({ health, conflict, isUnchecked }: GroupState): boolean {
  return health === 'stopped' || health === 'failed' || health === 'full' || conflict !== undefined || isUnchecked === true
}

/** Whether a group gets a finding and a notice. */
export function needsAttention({ health, rivals }: GroupState): boolean {
  return health !== 'ok' || rivals.length > 0
}

function unknownAdvice({ health, members, isUnchecked }: GroupState): readonly string[] {
  if (health !== 'unknown') return []
  if (members.length > 0 && members.every(({ isReachable }) => !isReachable)) return [`Start ${namesOf(members)} again.`]
  const option = 'A node without createNetwork or createNode sends reports only if it calls createInspector.'
  return [
    isUnchecked
      ? `Check /readyz on ${namesOf(members)}, their load, and their option inspect.`
      : `Check the members' option inspect. ${option}`,
  ]
}

/** Quotes the nodes on which the group has failed or is full, the one that knows why it has stopped, and the `absent` members. */
function ownReasons({ health, holders, missing, isStalled }: GroupState, absent: readonly MemberState[]): readonly string[] {
  const inState = (wanted: HolderState['state']): HolderState[] => holders.filter(({ state }) => state === wanted)
  const failed = inState('failed')
  // A client only repeats what its replica has said.
  const { member: full = inState('full') } = Object.groupBy(inState('full'), ({ role }) => role)
  const ids = new Set(absent.map(({ peerId }) => peerId))
  const isUnexplained = health === 'stopped' && missing === undefined
  const others = holders.filter(
    ({ peerId, role, state, reason }) =>
      (state === 'waiting' || state === 'loading') && reason !== missing && (isUnexplained || (role === 'member' && ids.has(peerId))),
  )
  const hasMembers = holders.some(({ role }) => role === 'member')
  const isRepeated = failed.some(({ reason }) => reason === missing)
  const cause = isStalled ? 'it has a leader, but no member is ready' : (missing ?? 'no leader is known')
  const stop = hasMembers ? `Writes wait: ${cause}.` : 'No running node is a member of it.'
  return [
    ...quote(failed, 'It has failed on'),
    ...(health === 'stopped' && !isRepeated ? [stop] : []),
    ...quote(full, 'It is full on'),
    ...quote(others, 'On'),
  ]
}

function quote(holders: readonly HolderState[], opening: string): readonly string[] {
  const byReason = Map.groupBy(holders, ({ reason }) => reason ?? 'it gives no reason')
  return Array.from(byReason, ([reason, those]) => `${opening} ${formatList(those.map(({ node }) => node))}: ${reason}.`).slice(
    0,
    MAX_QUOTED,
  )
}

function reasonOf({ peerId }: MemberState, { holders }: GroupState): string | undefined {
  return holders.find((holder) => holder.peerId === peerId && holder.role === 'member' && holder.state !== 'full')?.reason
}

function absenceOf(member: MemberState, group: GroupState): 'explained' | 'notOpen' | 'gone' | 'cutOff' {
  if (reasonOf(member, group) !== undefined) return 'explained'
  if (member.notOpen !== undefined) return 'notOpen'
  // A member that has reported its store is running.
  return member.isDurable === undefined ? 'gone' : 'cutOff'
}

function describeNotOpen({ name, notOpen }: MemberState): string {
  return notOpen?.namesake === undefined
    ? `${name} runs, but not this group: check its release and its /readyz.`
    : `${name} has another group of this name open, and says of it: ${notOpen.namesake}.`
}

/**
 * Returns the members that the operator should restart. The result always includes the unreachable voters.
 *
 * If the group has too few voters, the result also includes unreachable members that the group has already removed. It
 * prefers the most recently lost ones, because they are the cause of the shortage. Members that were lost earlier have
 * been replaced since.
 */
function missingVoters({ health, members, voters }: GroupState): readonly MemberState[] {
  const away = members.filter(({ isReachable }) => !isReachable)
  const givenUp = away.filter(({ standing }) => standing === 'gone').toSorted((a, b) => (b.missingSince ?? 0) - (a.missingSince ?? 0))
  const lacking = health === 'stopped' ? givenUp.length : health === 'at-risk' ? Math.max(0, MIN_SAFE_VOTERS - voters.total) : 0
  return [...away.filter(({ standing }) => standing === 'voter'), ...givenUp.slice(0, lacking)]
}

function namesOf(members: readonly { readonly name: string }[]): string {
  return members.map(({ name }) => name).join(', ')
}

function sinceOf(members: readonly MemberState[], now: number): string {
  const since = members.flatMap(({ missingSince }) => missingSince ?? [])
  return since.length === 0 ? '' : ` (missing for ${formatDuration(now - Math.min(...since))})`
}

/** Counts a group's entries. A member that restarts without a leader does not know how many of its entries are committed. */
export function describeEntries({ committed, stored }: GroupState): string {
  if (stored === undefined) return `${formatCount(committed)} entries committed`
  return `${formatCount(stored)} entries in the longest log, ${formatCount(committed)} known to be committed`
}

/** Says which rules a group follows, and how many members have later ones. Returns undefined if none has a `rulesVersion`. */
export function describeRules({ rulesVersion = 0, members }: GroupState): string | undefined {
  const newest = Math.max(rulesVersion, ...members.map((member) => member.rulesVersion ?? 0))
  if (newest === rulesVersion) return newest === 0 ? undefined : `version ${newest}`
  const count = members.filter((member) => member.rulesVersion === newest).length
  return `version ${rulesVersion}; version ${newest} is on ${count} of ${members.length} members`
}
