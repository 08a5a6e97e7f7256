// The live page imports this file, so it must import nothing that needs Node.
import { formatCount, formatDuration, formatList, plural } from '../terminal/units.ts'
import { withNames } from './observed-node.ts'
import type { GroupState, HolderState, MemberState, SideState } from './types.ts'

/** Lag in log entries above which a voter counts as slow rather than briefly behind. */
const FAR_BEHIND = 10_000
/** Smallest number of voters that tolerates one failure. */
export const MIN_SAFE_VOTERS = 3
/** Maximum number of different reasons that the advice on one group quotes. */
const MAX_QUOTED = 4
const ORIGINS = { founded: 'founded', recovered: 'recovered by recover()', restored: 'restored from a backup' } as const
const LOST_WITH_MEMORY =
  ', or restart mosaik ui if you have retired this service. Its data was only in memory: if they have stopped, only a backup brings it back.'

export const CONFLICT_STEPS = '"End a conflict" in docs/lost-disks.md'
export const ENDING_A_CONFLICT: string = `First check that every replica has its volume mounted. Then compare the data of the sides, because one that waits may be the current one. Stop all members of the side that you give up, move their data directories away, and start them with MOSAIK_EXISTING=true. Do not delete those directories: ${CONFLICT_STEPS} has the steps, and saves their writes.`

/** Describes one side of a conflict. It names every member, because the operator must stop them all. */
export function describeSide({ lineage, members, commands, origin, foundedAgo, hasLeader }: SideState): string {
  const state = hasLeader ? 'serves' : 'waits'
  const age = foundedAgo === undefined ? '' : ` ${formatDuration(foundedAgo)} ago`
  return `lineage ${lineage.slice(0, 10)} ${state} on ${namesOf(members)}: ${plural(commands, 'command')}, ${ORIGINS[origin]}${age}`
}

interface Advice {
  /** What the group's nodes say about its trouble. */
  readonly reasons: readonly string[]
  /** What to do, the most urgent step first. */
  readonly steps: readonly string[]
}

/**
 * Returns sentences that describe a group's problems, and then their remedies. A healthy group has none. The sentences
 * contain names that users chose.
 *
 * @param now current time, ms since the epoch
 */
export function groupAdvice(group: GroupState, now: number): readonly string[] {
  const { reasons, steps } = adviceOn(group, now)
  return [...reasons, ...steps]
}

/** Returns the same advice for a reader in a hurry: the first step, the reasons in short, and then the other steps. */
export function urgentAdvice(group: GroupState, now: number): readonly string[] {
  const { voters, missing } = group
  // A member's own account of missing voters has more figures than the reader needs to start them again.
  const isSimple =
    missing !== undefined && voters.up < voters.needed && missingVoters(group).some((each) => absenceOf(each, group) === 'gone')
  const cause = `only ${voters.up} of ${voters.total} voters ${voters.up === 1 ? 'is' : 'are'} up, and ${voters.needed} are needed`
  const holders = group.holders.map((each) => (each.state !== 'failed' && each.reason === missing ? { ...each, reason: cause } : each))
  const { reasons, steps } = adviceOn(isSimple ? { ...group, missing: cause, holders } : group, now)
  const [first, ...others] = [...stepsForNodes(group), ...steps]
  if (first === undefined && reasons.length === 0) return []
  const fallback = "Check the logs of the group's nodes if this lasts."
  return [first ?? fallback, ...reasons, ...others].map((line) => withNames(line, group.members))
}

/** Returns the first step for a group that has failed or is full. The reason that its node gives has the details. */
function stepsForNodes({ holders }: GroupState): readonly string[] {
  const failed = holders.filter(({ state }) => state === 'failed').map(({ node }) => node)
  if (failed.length > 0) return [`Read the log of ${formatList(failed)}.`]
  return holders.some(({ state }) => state === 'full') ? ['Remove data, or add memory or disk space.'] : []
}

function adviceOn(group: GroupState, now: number): Advice {
  const { health, members, rivals, voters, conflict } = group
  // The usual remedies would mislead: no firewall keeps the sides apart, and a recovery would add a third.
  if (conflict !== undefined)
    return { reasons: [`Each side has commands of its own: ${conflict.map(describeSide).join('; ')}.`], steps: [ENDING_A_CONFLICT] }
  const absent = Object.groupBy(missingVoters(group), (each) => absenceOf(each, group))
  const { explained = [], notOpen = [], starting = [], gone = [], cutOff = [] } = absent
  const learners = members.filter(({ standing, isReachable }) => standing === 'learner' && isReachable)
  const { told = [], apart = [] } = Object.groupBy(
    members.filter(({ standing }) => standing === 'apart'),
    (each) => (reasonOf(each, group) === undefined ? 'apart' : 'told'),
  )
  const slow = members.filter(({ standing, lag }) => standing === 'voter' && (lag ?? 0) > FAR_BEHIND)
  const reasons = [...ownReasons(group, [...explained, ...told]), ...notOpen.map(describeNotOpen)]
  const steps = [...unknownAdvice(group)]
  if (health === 'unopened')
    steps.push('Check whether a release has changed a key, secret or version. No node has this group open, and its earlier data is here.')
  if (health === 'at-risk' && learners.length > 0) {
    steps.push(`Wait for ${namesOf(learners)} to get a vote: a learner must catch up first, and needs a disk if the voters have one.`)
  }
  const isLost = group.wasInMemory === true && members.every(({ isReachable }) => !isReachable)
  if (gone.length > 0) steps.push(`Start ${namesOf(gone)} again${sinceOf(gone, now)}${isLost ? LOST_WITH_MEMORY : '.'}`)
  if (starting.length > 0) steps.push(`Wait for ${namesOf(starting)} to finish starting.`)
  if (cutOff.length > 0)
    steps.push(`Check for a firewall or an expired ticket: the other members cannot reach ${namesOf(cutOff)}, but this node can.`)
  if (health === 'stopped' && group.isStalled !== true && !isLost && gone.length > 0) {
    steps.push(
      `Check that their volumes are mounted. If their disks are lost for good, start replacements with empty data directories, and then run: ${recoverCommand(group)}. Writes that only those disks had are then lost. If such a disk turns up later, move its data directory away. docs/lost-disks.md has the steps.`,
    )
  }
  if (health === 'at-risk' && learners.length + explained.length + notOpen.length + starting.length + told.length === 0) {
    steps.push(
      gone.length + cutOff.length > 0
        ? 'Or start the program on another host: a new member replaces a lost voter.'
        : `Start the program on ${voters.total === 1 ? 'two more hosts' : 'another host'}: with three voters one may fail.`,
    )
  }
  if (rivals.length > 0)
    steps.push('Check the firewalls. Two leaders have separate lineages, which merge as soon as members of both can connect.')
  if (apart.length > 0)
    steps.push(`Check for a firewall or an expired ticket: ${namesOf(apart)} is in the group but has no connection to the leader.`)
  if (slow.length > 0) steps.push(`Check the disk, the CPU and the link of ${namesOf(slow)}, which is far behind.`)
  return { reasons, steps }
}

/** Users paste the command into a shell, so it has the group's id unless the name is a plain word. */
function recoverCommand({ id, name, kind }: GroupState): string {
  const word = name !== undefined && /^\w[\w./:-]*$/.test(name) ? name : id.slice(0, 10)
  return `mosaik group ${word} recover${kind === 'group' ? ' --group-secret TEXT' : ''}`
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

/** Whether one of the group's voters is unreachable. A large group may still tolerate another failure. */
export function lacksVoter({ voters }: GroupState): boolean {
  return voters.up < voters.total
}

function unknownAdvice({ health, members, isUnchecked, isStarting }: GroupState): readonly string[] {
  if (health !== 'unknown') return []
  if (members.length > 0 && members.every(({ isReachable }) => !isReachable)) return [`Start ${namesOf(members)} again.`]
  if (isStarting) return [`Wait for ${namesOf(members.filter(({ isReachable }) => isReachable))} to open it and report on it.`]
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
  const byReason = Map.groupBy(holders, ({ reason }) => reason ?? 'it reports no reason')
  return Array.from(byReason, ([reason, those]) => `${opening} ${formatList(those.map(({ node }) => node))}: ${reason}.`).slice(
    0,
    MAX_QUOTED,
  )
}

function reasonOf({ peerId }: MemberState, { holders }: GroupState): string | undefined {
  return holders.find((holder) => holder.peerId === peerId && holder.role === 'member' && holder.state !== 'full')?.reason
}

function absenceOf(member: MemberState, group: GroupState): 'explained' | 'notOpen' | 'starting' | 'gone' | 'cutOff' {
  if (reasonOf(member, group) !== undefined) return 'explained'
  if (member.notOpen !== undefined) return 'notOpen'
  if (member.isStarting === true) return 'starting'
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
  if (since.length === 0) return ''
  const longest = formatDuration(now - Math.min(...since))
  return ` (missing for ${longest === formatDuration(now - Math.max(...since)) ? '' : 'up to '}${longest})`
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
