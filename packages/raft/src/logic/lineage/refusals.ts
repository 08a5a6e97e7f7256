/** Keeps `MergeState.refused`, the lineages that this member does not join. `give-way.ts` says what those lineages do then. */
import { isOfOtherLineage } from '../membership/reachability.ts'
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { mayLeaveFor, peersIn } from './conflict.ts'
import { forkPolicyOf } from './fork-policy.ts'
import { MAX_KNOWN_LINEAGES } from './state.ts'

/** Records whether this member refuses the lineage `other`, and tells its peers. */
export function setRefused(s: State, other: LineageId, isRefused: boolean): void {
  const { refused } = s.merge
  if (refused.has(other) === isRefused || (isRefused && refused.size >= MAX_KNOWN_LINEAGES)) return
  if (isRefused) refused.add(other)
  else refused.delete(other)
  s.mustSendHello = true
}

/** In a group that keeps its commands, refuses each connected lineage that may lack one of this member's. */
export function reviewConflicts(s: State): void {
  if (forkPolicyOf(s) !== 'keep') return
  // A peer's first `hello` lacks the contents. The whole one has `roundTrips`.
  const described = s.peers.values().filter((peer) => isOfOtherLineage(s, peer) && peer.introduction?.roundTrips !== undefined)
  for (const other of new Set(described.map(({ introduction }) => introduction?.lineage as LineageId)))
    setRefused(s, other, !mayLeaveFor(s, other))
}

/** Forgets a refusal when its lineage is gone, or when this one has a leader that can merge. */
export function reviewRefusals(s: State): void {
  const isLed = s.leader !== undefined && s.ended === undefined
  for (const other of s.merge.refused) {
    if (peersIn(s, other).length === 0 || (isLed && forkPolicyOf(s) !== 'keep')) setRefused(s, other, false)
  }
  reviewConflicts(s)
}

/** Repeats the `hello` while the log grows, at most once per `period`, because the members of other lineages judge by it. */
export function refreshContents(s: State, period: number): void {
  const { merge, log, commit, now } = s
  const { described } = merge
  if (forkPolicyOf(s) !== 'keep' || (described?.last === log.lastIndex && described.commit === commit)) return
  if (described !== undefined && now - described.at < period) return
  merge.described = { last: log.lastIndex, commit, at: now }
  s.mustSendHello = true
}
