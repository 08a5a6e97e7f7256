/**
 * What a lineage does about another one whose members refuse to join it. The two cannot merge, since that takes two leaders that
 * are both free to lose. So this lineage either ends and gives the other its members, or stays beside it.
 */
import type { PeerId } from '@mosaik/core'
import { isOfOtherLineage } from '../membership/reachability.ts'
import type { Peer } from '../peer.ts'
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { describeLineage, isRefusedBy, mayLeaveFor } from './conflict.ts'
import { carriesWrites, forkPolicyOf } from './fork-policy.ts'
import { hasGivenUp } from './origin.ts'
import { contentsOf, isContainedIn } from './summary.ts'

function refusesThisLineage(s: Readonly<State>, peer: Peer): boolean {
  const { lineage, led, refuses } = peer.introduction ?? {}
  if (s.lineage === undefined || !isOfOtherLineage(s, peer)) return false
  if (forkPolicyOf(s) === 'keep') return isRefusedBy(s, lineage as LineageId)
  // This lineage is free to lose, so one that has a leader can absorb it in a merge.
  return led === false && refuses?.includes(s.lineage.id) === true
}

/**
 * Whether this lineage should end for that of `peer`. It does so if it loses no command by that. Unless the policy is `keep`, it
 * also does so if a used recovery has given it up.
 */
function mustGiveWay(s: Readonly<State>, peer: Peer): boolean {
  const other = peer.introduction?.contents
  const own = contentsOf(s)
  if (other === undefined || own === undefined || carriesWrites(forkPolicyOf(s)) || !mayLeaveFor(s, other.id)) return false
  // Each of two lineages with the same commands may hold an outdated refusal of the other. Only one of them may end.
  if (forkPolicyOf(s) === 'keep') return other.commands > own.commands || other.ancestors.includes(own.id)
  return isContainedIn(own, other) || (hasGivenUp(other, own) && !hasGivenUp(own, other))
}

/** Returns the lineage for which this one should end. */
export function lineageToGiveWayTo(s: State): LineageId | undefined {
  return s.peers.values().find((peer) => refusesThisLineage(s, peer) && mustGiveWay(s, peer))?.introduction?.lineage
}

/** Whether `peer` stays in its lineage until an operator chooses a side. No member waits for it. */
export function isStandingApart(s: Readonly<State>, peer: Peer): boolean {
  if (!isOfOtherLineage(s, peer)) return false
  if (forkPolicyOf(s) !== 'keep') return refusesThisLineage(s, peer) && !mustGiveWay(s, peer)
  const other = describeLineage(s, peer.introduction?.lineage as LineageId)
  if (other === undefined) return false
  if (refusesThisLineage(s, peer)) return !other.members.some((member) => mustGiveWay(s, member))
  // A lineage of release 0.11, or one that keeps no commands, may stay without saying so. Its members do not send `serves`.
  return (
    s.merge.refused.has(other.id) && other.commands > 0 && other.members.every(({ introduction }) => introduction?.serves === undefined)
  )
}

const KEEPS_THE_GROUP = "To keep the serving members' data, stop %s and move its data directory away"
const KEEPS_THE_LONER =
  'To keep the data of %s, stop the serving members, move their data directories away, and start them with existing (MOSAIK_EXISTING)'

function whyApart(s: Readonly<State>): string {
  return carriesWrites(forkPolicyOf(s)) ? 'which has no past in common with the running one' : 'which would win a merge but has no leader'
}

function explainChoice(loner: string): string {
  return `${KEEPS_THE_GROUP}. ${KEEPS_THE_LONER}`.replaceAll('%s', loner)
}

/** Says why this member joins no lineage that has a leader, if it refuses one. */
export function explainRefusedLineage(s: Readonly<State>): string | undefined {
  if (forkPolicyOf(s) === 'keep') return undefined
  const serving: PeerId[] = []
  for (const [peerId, { introduction }] of s.peers) {
    if (introduction?.led === true && s.merge.refused.has(introduction.lineage as LineageId)) serving.push(peerId)
  }
  if (serving.length === 0) return undefined
  const commands = s.log.commandsUpTo(s.log.lastIndex)
  return `this member keeps its Raft log (lineage) with ${commands} commands, ${whyApart(s)}, and does not join ${serving.join(', ')}, which serve other data. ${explainChoice('this member')}`
}

/** Says which members wait with other data beside this lineage, if any do. */
export function explainMembersApart(s: Readonly<State>): string | undefined {
  if (s.leader === undefined || s.ended !== undefined || forkPolicyOf(s) === 'keep') return undefined
  const peer = s.peers.values().find((each) => isStandingApart(s, each))
  if (peer === undefined) return undefined
  const commands = peer.introduction?.contents?.commands
  return `the member ${peer.id.peerId} has another Raft log (lineage) with ${commands} commands, ${whyApart(s)}. It stays unready, and this group continues without its data. ${explainChoice('that member')}`
}
