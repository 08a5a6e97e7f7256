import type { PeerId } from '@mosaik/core'
import type { Peer } from './peer.ts'
import { isVoterPeer, type State } from './state.ts'

// A group in which nothing happens says nothing: once everybody has everything and has agreed to it, hearing the leader's node
// at all (by what its bond carries for all groups) counts as hearing the leader. Who resigns still says so.

/** Whether everybody has everything, and nothing is under way. */
export function isFullyReplicated(s: State): boolean {
  const { leading, log, commit, reads } = s
  if (leading === undefined || commit !== log.lastIndex || leading.transfer !== undefined || s.closing !== undefined) return false
  if (reads.round !== undefined || s.absences.size > 0 || s.writes.length > 0 || s.heard === undefined) return false
  // Ticked time runs slowly in an idle group, which would stretch the deadlines of a merge.
  if (s.now < s.merge.expectsStateUntil || log.binding.bound !== undefined) return false
  for (const peer of s.peers.values()) {
    const { progress, isLeaving } = peer
    if (progress === undefined || isLeaving || progress.state !== 'replicate') return false
    if (progress.match !== commit || progress.commitSent !== commit || awaitsVote(s, peer)) return false
  }
  return s.peers.size > 0
}

/** In an idle group time passes more slowly, and a newcomer would wait longer than it has to. */
function awaitsVote(s: State, peer: Peer): boolean {
  if (peer.introduction?.preference === 'observer' || isVoterPeer(s, peer)) return false
  return peer.isNewcomer(s.now, s.options.timing.newcomerDelay)
}

/** The leader says something again: heartbeats go on until all have agreed anew. */
export function unquiesce(s: State): void {
  s.isQuiescent = false
  for (const peer of s.peers.values()) peer.isQuiescent = false
}

/** A follower has agreed to the silence. */
export function tryQuiesce(s: State): void {
  if (!isFullyReplicated(s)) return
  for (const peer of s.peers.values()) if (!peer.isQuiescent) return
  s.isQuiescent = true
}

/** Whether time means nothing to an idle member for now: whom it depends on was heard within `ms`, and nothing of its own waits. */
export function canQuiesce(s: State, heard: ReadonlyMap<PeerId, number>, ms: number): boolean {
  if (!s.isQuiescent || s.closing !== undefined || s.reads.asked !== undefined || s.installing !== undefined) return false
  const isOnTime = (peerId: PeerId): boolean => (heard.get(peerId) ?? Infinity) < ms
  if (s.leading === undefined) return s.leader !== undefined && isOnTime(s.leader)
  for (const peerId of s.peers.keys()) if (!isOnTime(peerId)) return false
  return true
}

/** On a tick: in an idle group whoever has been heard by any means has been heard. `heard`: how many ms ago, by peer. */
export function noteBondActivity(s: State, heard: ReadonlyMap<PeerId, number> | undefined): void {
  s.heard = heard
  if (!s.isQuiescent || heard === undefined) return
  if (s.leading !== undefined) {
    for (const peer of s.peers.values()) peer.lastContactAt = Math.max(peer.lastContactAt, s.now - (heard.get(peer.id.peerId) ?? Infinity))
  } else if (s.leader !== undefined) {
    // Ticked time runs slowly in an idle group, so the bond may know of a longer silence. Beyond half a timeout that may be this member's own stall.
    const silence = heard.get(s.leader) ?? Infinity
    const counted = Math.max(s.now - s.lastContactAt, s.options.timing.electionTimeout / 2)
    s.lastContactAt = s.now - Math.min(silence, counted)
  }
}
