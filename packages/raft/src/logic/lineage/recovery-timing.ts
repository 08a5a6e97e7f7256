import { majorityOf } from '../configuration.ts'
import { isGoneForGood, missingVoters, reachesQuorum } from '../membership/reachability.ts'
import type { State } from '../state.ts'

/** Heartbeat intervals before survivors go on who know that nobody can come back: bonds and introductions come one by one. */
const MIN_RECOVERY_DELAY = 2
/** Election timeouts without a living history in sight, after which an ended one goes on by itself. */
const ISOLATION_TIMEOUT = 3

/** Whether this history cannot go on as it is: it has lost its majority, or it has ended and nobody is there to take it in. */
export function needsRecovery(s: State): boolean {
  if (s.lineage === undefined) return false
  if (s.ended === undefined) return s.leader === undefined && !reachesQuorum(s)
  const { aloneSince, isMoving } = s.ended
  return !isMoving && aloneSince !== undefined && s.now - aloneSince >= ISOLATION_TIMEOUT * s.options.timing.electionTimeout
}

/**
 * Whether survivors of a stuck history may go on as its child: the first of them with `turn` 0, each later one an election timeout after
 * the one before it.
 */
export function isRecoveryDue(s: State, turn: number): boolean {
  if (!isLeaderless(s)) return false
  const { electionTimeout, heartbeatInterval, recoveryTimeout, bootstrapDelay } = s.options.timing
  // A member that has just begun has not met the others yet.
  if (s.now < Math.min(bootstrapDelay, recoveryTimeout)) return false
  const { since = s.now } = s.recovery
  // Members that have no log know no voters.
  const wait = s.log.lastIndex === 0 ? electionTimeout : knowsVoters(s) ? MIN_RECOVERY_DELAY * heartbeatInterval : recoveryTimeout
  return s.now >= Math.max(since + wait, voterWaitDeadline(s)) + turn * electionTimeout
}

/** A snapshot from before the fork names the voters of the parent, so it does not tell who is missing. */
export function knowsVoters({ log, lineage }: State): boolean {
  return log.configurationIndex > (lineage?.fork?.index ?? 0)
}

/**
 * Until when enough missing voters may return for a majority: those in memory for `recoveryTimeout` of silence, those with a log on disk until the
 * operator says that they will not.
 */
export function voterWaitDeadline(s: State): number {
  const { configuration } = s.log
  const missing = missingVoters(s)
  const needed = majorityOf(configuration) - (configuration.voters.length - missing.length)
  if (needed <= 0 || s.recovery.isForced) return Number.NEGATIVE_INFINITY
  const areDisksAwaited = !hasLivingChild(s)
  const ends = missing.flatMap((voter) => {
    if (isGoneForGood(s, voter)) return []
    const { since = s.now } = s.absences.get(voter.peerId) ?? {}
    return voter.durable && areDisksAwaited ? Number.POSITIVE_INFINITY : since + s.options.timing.recoveryTimeout
  })
  return ends.sort((a, b) => b - a)[needed - 1] ?? Number.NEGATIVE_INFINITY
}

/** Others have gone on without those who are missing already: to wait for them would only keep this member from the others. */
function hasLivingChild(s: State): boolean {
  for (const { introduction } of s.peers.values()) {
    if (introduction?.led === true && introduction.origin?.parent === s.lineage?.id) return true
  }
  return false
}

/** Every bonded member has introduced itself, and none of this history has a leader. */
function isLeaderless(s: State): boolean {
  for (const { introduction } of s.peers.values()) {
    if (introduction === undefined || (introduction.led && introduction.lineage === s.lineage?.id)) return false
  }
  return true
}
