/**
 * Lets the longest log go first after a full stop. Two volumes that have returned from older copies could otherwise outvote the one
 * current member. Any voter may still win in the end, so this changes only the order of the campaigns.
 */
import { isVoter } from '../configuration.ts'
import type { Peer } from '../peer.ts'
import { becomeFollower } from '../role.ts'
import type { State } from '../state.ts'
import { isUpToDate, type Term } from '../types.ts'

/** How long a newly connected voter with a later log goes first, in election timeouts. */
const LATER_LOG_TIMEOUTS = 3

/** Whether this member has started from a log on disk, and has learnt of no commit since. */
function hasJustRestarted({ options, commit, commitAtStart }: State): boolean {
  return options.durable && commit === commitAtStart
}

/** Whether this member leaves the campaign to a voter with a later log. */
export function awaitsLaterLog(s: State): boolean {
  const wait = LATER_LOG_TIMEOUTS * s.options.timing.electionTimeout
  return hasJustRestarted(s) && s.peers.values().some((peer) => s.now - peer.since < wait && mayGoFirst(s, peer))
}

function mayGoFirst({ lineage, log }: State, { id, isLeaving, mayVote, introduction: hello }: Peer): boolean {
  if (hello === undefined || hello.led || hello.lineage !== lineage?.id) return false
  return mayVote && !isLeaving && isVoter(hello.configuration, id) && !isUpToDate(log.last, hello.last)
}

/** Whether a voter with an earlier log may be waiting for this member's campaign. The member then does not wait for its own timer. */
export function isAwaitedAfterRestart(s: State): boolean {
  return hasJustRestarted(s) && s.leader === undefined && s.role === 'follower' && s.yieldedIn !== s.term
}

/**
 * Postpones the campaign of a member whose higher term deposes the leader of `term`. A majority on restored volumes may have written
 * under that leader. If this member won, its snapshot could replace those writes unnoticed, since it may have pruned their indexes and
 * used the same term for them. If the others win, their new term contradicts this member's log, and both sides keep their writes.
 */
export function yieldToDeposed(s: State, term: Term): void {
  const isOutdated = s.options.durable && term < (s.log.termAt(s.commit) as Term)
  if (s.leader !== undefined || !(hasJustRestarted(s) || isOutdated)) return
  becomeFollower(s, s.term, undefined)
  s.yieldedIn = s.term
  s.lastContactAt += s.options.timing.electionTimeout
}
