import { isVoter, majorityOf } from '../configuration.ts'
import type { Span } from '../entry.ts'
import { isAtLastMark } from '../replication/commit.ts'
import { proposeMark } from '../snapshot/snapshot.ts'
import { hasBondedLeader, isVoterPeer, type State } from '../state.ts'
import { isSilent } from './follower-health.ts'
import { reachesQuorum } from './reachability.ts'
import { stayingPeers } from './successors.ts'

// A member with a machine on disk leaves at a committed mark, so that its next release has nothing to replay. Its
// announcement is its request for that mark.

/** Whether the log has changes to a machine on disk behind its last committed mark. */
function hasUnmarkedChanges({ log, options, snapshot, commit }: State): boolean {
  if (options.limits.adoptsOwnSnapshot !== true) return false
  for (let index = log.lastIndex; index > Math.max(log.base.index, snapshot?.index ?? 0); index--) {
    const { data } = log.spanAt(index) as Span
    if (data.kind === 'snapshot-mark' && index <= commit) return false
    if (data.kind === 'run' || data.kind === 'rules' || (data.kind === 'commands' && data.payloads.length > 0)) return true
  }
  return false
}

/** Makes the leader append a mark for a member that is about to leave, unless one is under way. */
export function proposeLastMark(s: State): void {
  const isUnderWay = s.lastMark > s.commit && s.log.spanAt(s.lastMark)?.data.kind === 'snapshot-mark'
  if (!isUnderWay && hasUnmarkedChanges(s)) proposeMark(s, true)
}

/** Whether the leaving members take the quorum with them. The leader then accepts no command, since no mark could follow it. */
export function endsAtLastMark(s: State): boolean {
  if (s.options.limits.adoptsOwnSnapshot !== true) return false
  if (s.closing === undefined && !s.peers.values().some((peer) => peer.isLeaving && peer.mayVote)) return false
  const { configuration } = s.log
  const staying = stayingPeers(s).filter((peer) => peer.mayVote)
  const own = Number(s.closing === undefined && isVoter(configuration, s.options.me))
  return own + staying.length < s.options.quorum || own + staying.filter((peer) => isVoterPeer(s, peer)).length < majorityOf(configuration)
}

/** Whether the log needs a mark that can still be committed. Without a leader, closing members elect one for that. */
export function awaitsLastMark(s: State): boolean {
  if (s.log.yieldIndex !== undefined || s.installing !== undefined || isAtLastMark(s)) return false
  return hasUnmarkedChanges(s) && (hasBondedLeader(s) || reachesQuorum(s))
}

/** Whether this leader's final heartbeat, which waits for its writes, would leave a voter without the committed last mark. */
export function owesLastMark(s: State): boolean {
  if (s.leading === undefined || s.options.limits.adoptsOwnSnapshot !== true) return false
  return s.peers.values().some((peer) => {
    const { progress } = peer
    if (progress === undefined || progress.state === 'snapshot' || !isVoterPeer(s, peer) || isSilent(s, peer)) return false
    return progress.match < Math.min(s.lastMark, s.commit) || s.writes.length > 0
  })
}
