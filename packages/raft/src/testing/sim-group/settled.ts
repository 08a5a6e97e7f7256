import type { ConsensusOptions } from '../../group-id.ts'
import { type VoterCandidate, chooseVoters, type VoterPolicy } from '../../logic/membership/voter-selection.ts'
import { maxVotersOf, sizingOf } from '../../options.ts'
import type { ClusterMember } from './member.ts'
import type { AnySimMachine } from './types.ts'

/**
 * Returns the leader that all `members` agree on. Returns undefined if they disagree, or if their leader is not one of
 * them.
 */
export function commonLeader<M extends AnySimMachine>(members: readonly ClusterMember<M>[]): ClusterMember<M> | undefined {
  const leader = members.find(({ group }) => group.isLeader)
  return leader !== undefined && members.every(({ group }) => group.leader === leader.id) ? leader : undefined
}

/**
 * Lists the reasons why these members have not settled, or returns an empty list. Members are settled when they have
 * one leader and the expected voters, and have applied all committed entries.
 */
export function unsettledReasons<M extends AnySimMachine>(members: readonly ClusterMember<M>[], voters?: number): string[] {
  if (members.length === 0) return ['no member is running']
  const leader = commonLeader(members)
  if (leader === undefined) return withoutLeader(members)
  const { group } = leader
  const standings = new Map(group.members.value.map(({ peerId, standing }) => [peerId, standing]))
  const lacks: string[] = []
  const votes = [...standings.values()].filter((standing) => standing === 'voter').length
  const electorate = chooseVoters(members.flatMap(claimOf), policyOf(members, group.leadership.awaitsSecondDisk)).voters
  // An absent voter on disk keeps its seat.
  const disks = members.filter(({ id, isDurable }) => isDurable && standings.get(id) === 'voter').length
  const isSeatKept = votes === 3 && disks === 2 && (voters ?? electorate.length) === 2
  if (!isSeatKept && votes !== (voters ?? electorate.length))
    lacks.push(`the group has ${votes} voters instead of ${voters ?? electorate.length}`)
  if (voters === undefined && electorate.every(({ durable }) => durable)) {
    for (const { id, name, isDurable } of members) {
      if (!isDurable && standings.get(id) === 'voter') lacks.push(`${name} is a voter, but only members with a durable store should be`)
    }
  }
  // A new leader may hold entries from earlier terms that are not committed yet. Only when the leader has applied an
  // entry of its own term is it certain that those earlier entries are committed.
  if (group.position.value.term !== group.term) lacks.push(`${leader.name} has not yet applied an entry of its term ${group.term}`)
  // A follower may commit an entry before its leader does.
  const all = Math.max(group.committed.value, ...members.map((member) => member.group.committed.value))
  for (const member of members) {
    const { lineage, position } = member.group
    if (lineage !== group.lineage) lacks.push(`${member.name} is in another lineage than its leader ${leader.name}`)
    else if (!standings.has(member.id)) lacks.push(`${member.name} is missing from the member list of its leader ${leader.name}`)
    if (member.group.isHandingOver) lacks.push(`${member.name} holds writes of another lineage`)
    const has = position.value.index
    if (has !== all) lacks.push(`${member.name} has applied ${has} of ${all} log entries`)
  }
  return lacks
}

function withoutLeader<M extends AnySimMachine>(members: readonly ClusterMember<M>[]): string[] {
  const names = new Map(members.map(({ id, name }) => [id, name]))
  return members.map(({ name, group }) => {
    const leader = group.leader === undefined ? 'nobody' : (names.get(group.leader) ?? 'an unlisted peer')
    const bonds = group.bonds.value.map(({ peerId }) => names.get(peerId) ?? 'an unlisted peer')
    const bonded = bonds.length === 0 ? 'is bonded with nobody' : `is bonded with ${bonds.join(', ')}`
    return group.isLeader ? `${name} leads in term ${group.term}, ${bonded}` : `${name} follows ${leader}, ${bonded}`
  })
}

function consensusOf<M extends AnySimMachine>(member: ClusterMember<M> | undefined): ConsensusOptions {
  const consensus = member?.options.consensus
  return typeof consensus === 'object' ? consensus : {}
}

function policyOf<M extends AnySimMachine>([member]: readonly ClusterMember<M>[], isMixed: boolean): VoterPolicy {
  const { replicas, quorum } = sizingOf(member?.joining ?? {})
  return { replicas, quorum, maxVoters: maxVotersOf(consensusOf(member), replicas), isMixed, vacancy: undefined }
}

/**
 * Describes a member as a candidate for voter, in a list of one element. Returns an empty list if the member can never
 * be a voter.
 */
function claimOf<M extends AnySimMachine>(member: ClusterMember<M>): VoterCandidate[] {
  const { id, isDurable, options } = member
  const { preference = 'normal' } = options
  if (preference === 'observer' || (consensusOf(member).voters === 'durable' && !isDurable)) return []
  const alike = { zone: undefined, memoryLimit: undefined, memoryUse: 0, joinedAt: 0, delayFactor: 1, absence: 0 } as const
  return [{ peerId: id, incarnation: '', durable: isDurable, presence: 'ready', isLeader: false, isVoter: false, ...alike }]
}
