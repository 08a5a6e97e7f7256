import type { Peer } from '../peer.ts'
import { waitForLeader } from '../role.ts'
import type { State } from '../state.ts'
import { bare, type Lineage } from './lineage.ts'
import { isDue, isStuck } from './recovery-timing.ts'
import { noMeeting, noRecovery } from './state.ts'

/** Joins a history from its beginning, as a learner. */
export function adopt(s: State, lineage: Lineage): void {
  s.lineage = bare(lineage)
  s.meeting = noMeeting()
  s.founding.ask = undefined
  s.founding.granted = undefined
  s.out.hardStateChanged()
  s.out.emit({ type: 'lineage', lineage: s.lineage })
  waitForLeader(s)
  s.hasNews = true
}

/** A member joins a lineage that it meets: one with a leader, or else the one with the longest log. */
export function joinSomebody(s: State): void {
  let found: Lineage | undefined
  let longest = 0
  for (const { introduction } of s.peers.values()) {
    if (introduction?.origin === undefined) continue
    if (introduction.led) return adopt(s, introduction.origin)
    if (introduction.last.index > longest) [found, longest] = [introduction.origin, introduction.last.index]
  }
  if (found !== undefined) adopt(s, found)
}

/** Nobody here has anything of this lineage: there is nothing to go on with, nor to lose. */
export function forsake(s: State): void {
  if (s.term > 0) {
    s.halted = 'nobody has anything of the lineage that this member has voted in'
    return s.out.emit({ type: 'breach', reason: s.halted })
  }
  s.lineage = undefined
  s.recovery = noRecovery()
  s.founding.retryAt = s.now + s.options.timing.electionTimeout
  s.out.hardStateChanged()
  s.hasNews = true
  joinSomebody(s)
}

/**
 * Survivors of this history have gone on as its child. A member that promised to follow them does, and so does one that would have to go on
 * without a majority itself. It keeps its log, so only where that has nothing beyond the fork. Others stay, and the two histories merge.
 */
export function followChild(s: State, peer: Peer): boolean {
  const child = peer.introduction?.origin
  if (child === undefined || child.parent !== s.lineage?.id || s.leading !== undefined || !isWithin(s, child)) return false
  const isPromised = s.recovery.granted?.peerId === peer.id.peerId
  if (!isPromised && !(peer.introduction?.led === true && isStuck(s) && isDue(s, 0))) return false
  s.lineage = bare(child)
  s.ended = undefined
  s.meeting = noMeeting()
  s.recovery.granted = undefined
  s.recovery.since = undefined
  s.out.hardStateChanged()
  s.out.emit({ type: 'lineage', lineage: s.lineage })
  waitForLeader(s)
  s.hasNews = true
  return true
}

function isWithin(s: State, { fork }: Lineage): boolean {
  const { last } = s.log
  const known = Math.max(s.commit, s.installing?.index ?? 0)
  return fork !== undefined && known <= fork.index && (fork.term > last.term || (fork.term === last.term && fork.index >= last.index))
}
