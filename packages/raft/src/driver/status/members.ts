import type { PeerId } from '@mosaik/core'
import { majorityOf, sameMember } from '../../logic/configuration.ts'
import { wantedVoters } from '../../logic/membership/candidates.ts'
import { isOfOtherLineage, missingVoters } from '../../logic/membership/reachability.ts'
import type { Exclusion, VoterChoice } from '../../logic/membership/voter-selection.ts'
import type { Absence, Peer } from '../../logic/peer.ts'
import { standingOf, type State } from '../../logic/state.ts'
import type { GroupDescription, Member, MemberStatus } from '../../types.ts'

/**
 * Returns the members that this node knows: all voters, this node, and the other members of its lineage to which it is
 * connected.
 */
export function membersOf(state: Readonly<State>): Member[] {
  const { me } = state.options
  const members = new Map<string, Member>()
  for (const { peerId, incarnation } of state.log.configuration.voters) members.set(peerId, { peerId, incarnation, standing: 'voter' })
  for (const { id, introduction } of state.peers.values()) {
    if (members.get(id.peerId)?.incarnation === id.incarnation) continue
    if (introduction?.lineage === undefined || introduction.lineage !== state.lineage?.id) continue
    members.set(id.peerId, { ...id, standing: introduction.preference === 'observer' ? 'observer' : 'learner' })
  }
  if (state.lineage !== undefined) members.set(me.peerId, { ...me, standing: standingOf(state as State) })
  return [...members.values()].sort((a, b) => (a.peerId < b.peerId ? -1 : 1))
}

export function sameMembers(a: readonly Member[], b: readonly Member[]): boolean {
  return (
    a.length === b.length &&
    a.every((member, i) => member.peerId === b[i]?.peerId && member.incarnation === b[i].incarnation && member.standing === b[i].standing)
  )
}

/** Counts the voters of the newest configuration: all of them, the reachable ones, and the size of a majority. */
export function votersOf(state: Readonly<State>): GroupDescription['voters'] {
  const { configuration } = state.log
  const total = configuration.voters.length
  return { total, up: total - missingVoters(state as State).length, needed: majorityOf(configuration) }
}

/** Returns the members with their reachability and, on the leader, their lag and the time since their last contact. */
export function statusOf(state: Readonly<State>): MemberStatus[] {
  const choice = state.leading === undefined ? undefined : wantedVoters(state as State)
  return membersOf(state).map((member) => {
    const { zone, rulesVersion } = announcedBy(state, member) ?? {}
    const reason = choice && explainChoice(choice, member)
    return {
      ...member,
      ...contactWith(state, member),
      ...(zone !== undefined && { zone }),
      ...(rulesVersion !== undefined && { rulesVersion }),
      ...(reason !== undefined && { reason }),
    }
  })
}

function announcedBy(
  { options, peers, absences }: Readonly<State>,
  { peerId }: Member,
): Pick<Absence, 'zone' | 'rulesVersion'> | undefined {
  const present = peerId === options.me.peerId ? options : peers.get(peerId)?.introduction
  return present === undefined ? absences.get(peerId) : { zone: present.zone, rulesVersion: present.rulesVersion ?? 0 }
}

const EXCLUSIONS: Readonly<Record<Exclusion, string>> = {
  observer: 'is an observer',
  new: 'has only just joined',
  behind: 'has not caught up',
  silent: 'does not respond',
  leaving: 'is leaving',
  absent: 'is absent',
  gone: 'cannot return',
  memory: 'has no disk, and only members on disk vote',
  full: 'has reached its memory limit',
  room: 'has less space in memory than the voters',
  zone: 'would give its zone a majority',
  rank: 'ranks below the voters by disk, free space, zone and age',
}

/** Says why a member should vote or not. Its standing follows within moments. */
function explainChoice({ voters, excluded }: VoterChoice, member: Member): string | undefined {
  for (const [candidate, why] of excluded) if (sameMember(candidate, member)) return EXCLUSIONS[why]
  const place = voters.findIndex((voter) => sameMember(voter, member))
  const presence = voters[place]?.presence
  if (presence === undefined) return undefined
  if (presence !== 'ready' && presence !== 'new') return 'remains a voter, since no member can replace it'
  return `ranks number ${place + 1} by disk, free space, zone and age`
}

function contactWith(s: Readonly<State>, { peerId, incarnation }: Member): Omit<MemberStatus, keyof Member> {
  if (peerId === s.options.me.peerId) return { isReachable: true, ...(s.leading !== undefined && { lag: 0, silence: 0 }) }
  const peer = s.peers.get(peerId)
  const isReachable = peer?.id.incarnation === incarnation && !isOfOtherLineage(s as State, peer)
  if (s.leading === undefined) return { isReachable }
  if (isReachable) {
    const lag = lagOf(s, peer)
    return { isReachable, ...(lag !== undefined && { lag }), silence: s.now - peer.lastContactAt }
  }
  const absence = s.absences.get(peerId as PeerId)
  return { isReachable, ...(absence !== undefined && { silence: s.now - absence.since }) }
}

/** Returns how many of the leader's entries a peer lacks, or undefined if this node does not know. */
export function lagOf(state: Readonly<State>, { progress }: Peer): number | undefined {
  return state.leading === undefined || progress === undefined ? undefined : state.log.lastIndex - progress.match
}
