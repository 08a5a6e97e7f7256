import type { Peer } from '../peer.ts'
import { resetElectionTimer } from '../role.ts'
import type { State } from '../state.ts'
import { bareLineage, type Lineage } from './lineage.ts'
import { isRecoveryDue, needsRecovery } from './recovery-timing.ts'
import { initialMergeState, initialRecoveryState } from './state.ts'

/** Joins a history from its beginning, as a learner. */
export function adoptLineage(s: State, lineage: Lineage): void {
  s.lineage = bareLineage(lineage)
  s.merge = initialMergeState()
  s.bootstrap.ask = undefined
  s.bootstrap.granted = undefined
  s.out.hardStateChanged()
  s.out.emit({ type: 'lineage', lineage: s.lineage })
  resetElectionTimer(s)
  s.mustSendHello = true
}

/** A member joins a lineage that it meets: one with a leader, or else the one with the longest log. */
export function joinKnownLineage(s: State): void {
  let found: Lineage | undefined
  let longest = 0
  for (const { introduction } of s.peers.values()) {
    if (introduction?.origin === undefined) continue
    if (introduction.led) return adoptLineage(s, introduction.origin)
    if (introduction.last.index > longest) [found, longest] = [introduction.origin, introduction.last.index]
  }
  if (found !== undefined) adoptLineage(s, found)
}

/** Nobody here has anything of this lineage: there is nothing to go on with, nor to lose. */
export function abandonEmptyLineage(s: State): void {
  if (s.term > 0) {
    s.halted = 'nobody has anything of the lineage that this member has voted in'
    return s.out.emit({ type: 'breach', reason: s.halted })
  }
  s.lineage = undefined
  s.recovery = initialRecoveryState()
  s.bootstrap.retryAt = s.now + s.options.timing.electionTimeout
  s.out.hardStateChanged()
  s.mustSendHello = true
  joinKnownLineage(s)
}

/**
 * Survivors of this history have gone on as its child. A member that promised to follow them does, and so does one that would have to go on
 * without a majority itself. It keeps its log, so only where that has nothing beyond the fork. Others stay, and the two histories merge.
 */
export function followChild(s: State, peer: Peer): boolean {
  const child = peer.introduction?.origin
  if (child === undefined || child.parent !== s.lineage?.id || s.leading !== undefined || !isWithin(s, child)) return false
  const isPromised = s.recovery.granted?.peerId === peer.id.peerId
  if (!isPromised && !(peer.introduction?.led === true && needsRecovery(s) && isRecoveryDue(s, 0))) return false
  s.lineage = bareLineage(child)
  s.ended = undefined
  s.merge = initialMergeState()
  s.recovery.granted = undefined
  s.recovery.since = undefined
  s.out.hardStateChanged()
  s.out.emit({ type: 'lineage', lineage: s.lineage })
  resetElectionTimer(s)
  s.mustSendHello = true
  return true
}

function isWithin(s: State, { fork }: Lineage): boolean {
  const { last } = s.log
  const known = Math.max(s.commit, s.installing?.index ?? 0)
  return fork !== undefined && known <= fork.index && (fork.term > last.term || (fork.term === last.term && fork.index >= last.index))
}
