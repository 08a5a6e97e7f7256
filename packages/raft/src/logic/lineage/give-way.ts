/**
 * What a lineage with a leader does about one without, whose members refuse to join it because they would win a merge. They cannot
 * merge, since that takes two leaders. So this lineage either ends and gives them its members, or continues beside them.
 */
import type { PeerId } from '@mosaik/core'
import { isOfOtherLineage } from '../membership/reachability.ts'
import type { Peer } from '../peer.ts'
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { discardsCommands, hasGivenUp } from './origin.ts'
import { contentsOf, isContainedIn } from './summary.ts'

function refusesThisLineage(s: State, peer: Peer): boolean {
  return s.lineage !== undefined && isOfOtherLineage(s, peer) && peer.introduction?.refuses?.includes(s.lineage.id) === true
}

/** Whether this lineage should end for that of `peer`. It does so only if it loses no command by that, or a used recovery has given it up. */
function mustGiveWay(s: State, peer: Peer): boolean {
  const other = peer.introduction?.contents
  const own = contentsOf(s)
  if (other === undefined || own === undefined || !discardsCommands(s)) return false
  return isContainedIn(own, other) || (hasGivenUp(other, own) && !hasGivenUp(own, other))
}

/** Returns the lineage without a leader for which this one should end. */
export function lineageToGiveWayTo(s: State): LineageId | undefined {
  return s.peers.values().find((peer) => refusesThisLineage(s, peer) && mustGiveWay(s, peer))?.introduction?.lineage
}

/** Whether `peer` waits in its lineage for an operator, while this lineage continues. No member waits for it. */
export function isStandingApart(s: State, peer: Peer): boolean {
  return refusesThisLineage(s, peer) && !mustGiveWay(s, peer)
}

const KEEPS_THE_GROUP = "To keep the serving members' data, stop %s and move its data directory away"
const KEEPS_THE_LONER =
  'To keep the data of %s, stop the serving members, move their data directories away, and start them with existing (MOSAIK_EXISTING)'

function explainChoice(loner: string): string {
  return `${KEEPS_THE_GROUP}. ${KEEPS_THE_LONER}`.replaceAll('%s', loner)
}

/** Says why this member joins no lineage that has a leader, if it refuses one. */
export function explainRefusedLineage(s: Readonly<State>): string | undefined {
  const serving: PeerId[] = []
  for (const [peerId, { introduction }] of s.peers) {
    if (introduction?.led === true && s.merge.refused.has(introduction.lineage as LineageId)) serving.push(peerId)
  }
  if (serving.length === 0) return undefined
  const commands = s.log.commandsUpTo(s.log.lastIndex)
  return `this member keeps its Raft log (lineage) with ${commands} commands, which would win a merge but has no leader, and does not join ${serving.join(', ')}, which serve other data. ${explainChoice('this member')}`
}

/** Says which members wait with other data beside this lineage, if any do. */
export function explainMembersApart(s: Readonly<State>): string | undefined {
  if (s.leader === undefined || s.ended !== undefined) return undefined
  const peer = s.peers.values().find((each) => isStandingApart(s, each))
  if (peer === undefined) return undefined
  const commands = peer.introduction?.contents?.commands
  return `the member ${peer.id.peerId} has another Raft log (lineage) with ${commands} commands, which would win a merge but has no leader. It stays unready, and this group continues without its data. ${explainChoice('that member')}`
}
