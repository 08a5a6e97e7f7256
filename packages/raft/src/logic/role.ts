import type { PeerId } from '@mosaik/core'
import type { Role } from './effects.ts'
import { FAST_ELECTIONS, resetElectionTimer } from './election/election-timeout.ts'
import { requeueReads } from './read-index.ts'
import type { State } from './state.ts'
import type { Term } from './types.ts'

/** Moves to `term`, and clears the vote if that is a new term. */
export function setTerm(s: State, term: Term): void {
  if (term === s.term) return
  s.term = term
  s.vote = undefined
  s.leaderStored = 0
  s.silentLeader = undefined
  s.out.hardStateChanged()
}

export function setLeader(s: State, leader: PeerId | undefined): void {
  if (leader === s.leader) return
  // If this member has just gained or lost a leader, tell its peers in a `hello` message. Other lineages and recovering
  // members need to know whether this lineage has a leader.
  if ((leader === undefined) !== (s.leader === undefined)) s.mustSendHello = true
  s.leader = leader
  s.leaderCommit = 0
  s.leaderStored = 0
  s.remindAt = 0
  s.silentLeader = undefined
  if (leader !== undefined) s.fastElectionsLeft = 0
  // Once there is a leader, cancel any fetch of log entries from another member. Such a fetch is part of recovering
  // from a lost majority, while there is no leader.
  //
  // Letting it finish would be unsafe. The new leader may append and commit entries beyond those being fetched, and a
  // late response to the fetch would then truncate them.
  if (leader !== undefined) s.recovery.fetching = undefined
  // Leave the idle mode (quiescence) when the leader is lost, because a member in that mode checks its timers only
  // rarely. If the voters stayed in it, they would all notice their election timeouts at the same moment, despite the
  // randomization. They would then compete in the election.
  if (leader === undefined) s.isQuiescent = false
  s.out.emit({ type: 'leader', leader, term: s.term })
}

export function setRole(s: State, role: Role): void {
  if (role === s.role) return
  s.role = role
  if (role !== 'pre-candidate') s.overdueElection = undefined
  s.out.emit({ type: 'role', role, term: s.term })
}

/**
 * Starts a fast election: one that does not wait for the election timeout. Called when the connection to the leader
 * breaks, which usually means that the leader's process has died.
 *
 * The voters request pre-votes one after another. If the leader is in fact alive, the followers that still reach it
 * deny these requests, and nothing changes. After `FAST_ELECTIONS` attempts, this member goes back to the usual
 * election timeout.
 */
export function startFastElection(s: State): void {
  setLeader(s, undefined)
  s.fastElectionsLeft = FAST_ELECTIONS
  resetElectionTimer(s)
}

/**
 * Whether this member is the leader, or had contact with the leader within an election timeout. Such a member denies
 * vote requests (Raft thesis, 4.2.3).
 */
export function hasLiveLeader(s: State): boolean {
  return s.leader !== undefined && (s.role === 'leader' || s.now - s.lastContactAt < s.options.timing.electionTimeout)
}

/** Makes this member a follower in `term`. `leader` is undefined if the leader is not known. */
export function becomeFollower(s: State, term: Term, leader: PeerId | undefined): void {
  const hasLed = s.leading !== undefined
  const formerTerm = s.term
  s.isQuiescent = false
  setTerm(s, term)
  if (hasLed) stepDown(s)
  s.votes.clear()
  setRole(s, 'follower')
  if (leader !== s.leader || formerTerm !== term) requeueReads(s)
  setLeader(s, leader)
  resetElectionTimer(s)
}

function stepDown(s: State): void {
  s.leading = undefined
  requeueReads(s)
  for (const peer of s.peers.values()) {
    if (peer.progress === undefined) continue
    peer.progress = undefined
    s.out.send(peer.id.peerId, { type: 'heartbeat', commit: 0, round: 0, answer: false, hash: undefined, leading: false, idle: false })
  }
}
