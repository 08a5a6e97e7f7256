import type { State } from '../state.ts'
import type { Index } from '../types.ts'
import { explainApplyLag } from './apply-lag.ts'

// This file measures how far a follower is behind, in *rounds* (Raft thesis, 4.2.1). A round ends when the follower has
// received the entries that were committed at its start. It thus lasts as long as a call on this follower would.
// A majority has every committed entry, so slowness that all members share puts none of them behind.

/** Length of a round beyond which a follower is too far behind to complete calls, ms. */
const MAX_ROUND_MS = 10_000

/** The current round of a follower that lacks committed entries. */
export interface Lag {
  readonly since: number
  /** The index that ends the round, and the number of entries that were missing at its start. */
  readonly target: Index
  readonly missing: number
  /** Whether this round or the one before has taken too long. */
  readonly isLate: boolean
  /** Index of the last snapshot that the follower has begun to fetch since it fell behind. */
  readonly fetched: Index | undefined
  /** Why the follower does not catch up. It is set in only one value per cause and round. */
  readonly warning?: string | undefined
}

/** Returns the next value, or undefined if the member lacks nothing. `now` is monotonic time. */
export function advanceLag(before: Lag | undefined, s: Readonly<State>, now: number): Lag | undefined {
  const missing = missingEntries(s)
  if (missing <= 0) return undefined
  const next = { since: now, target: s.leaderCommit, missing, isLate: false, fetched: before?.fetched }
  if (missing === Infinity) {
    const fetched = s.installing?.offered ?? s.installing?.index ?? next.fetched
    const outdated = s.options.limits.maxBacklog !== undefined ? `${OUTDATED}, or raise retention on all members` : OUTDATED
    const isRepeated = next.fetched !== undefined && fetched !== next.fetched
    return { ...next, target: Infinity, isLate: true, fetched, warning: isRepeated ? outdated : undefined }
  }
  if (before === undefined) return next
  if (before.target === Infinity) return { ...next, isLate: true }
  const ms = now - before.since
  const isLate = ms > MAX_ROUND_MS
  if (s.log.lastIndex < before.target) return { ...before, isLate: before.isLate || isLate, warning: undefined }
  return { ...next, isLate, warning: isLate && missing >= before.missing ? falling(before.missing, missing, ms) : undefined }
}

/** Returns why a member is too far behind to complete calls, or undefined if it is not. */
export function explainLag(lag: Lag | undefined, s: Readonly<State>): string | undefined {
  const missing = missingEntries(s)
  if (missing === Infinity) return `this member is fetching a snapshot${s.installing ? ` up to index ${s.installing.index}` : ''}`
  return missing > 0 && lag?.isLate === true ? `this member is ${missing} log entries behind the leader` : explainApplyLag(s)
}

/** Returns `Infinity` while the member needs a snapshot. */
function missingEntries({ leader, installing, leaderCommit, log }: Readonly<State>): number {
  if (leader === undefined) return 0
  return installing === undefined ? leaderCommit - log.lastIndex : Infinity
}

const REMEDY = 'its link to the leader or its disk carries less than the group writes; provide more bandwidth, or write less'
const OUTDATED = `this member needs another snapshot, because the last one was outdated before it had caught up. If that repeats, ${REMEDY}`

function falling(before: number, missing: number, ms: number): string {
  return `this member is not catching up: it was ${before} log entries behind ${Math.round(ms / 1_000)} s ago, and is ${missing} now. Probably ${REMEDY}`
}
