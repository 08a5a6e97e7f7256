import { compareStatementVersions, type StatementVersion } from './statement.ts'

/**
 * Limits on the date of a received entry, in ms: at most `maxTimeDrift` ahead of the local clock, and at most
 * `purgeAfter` behind it.
 */
export interface AdmissionRules {
  readonly maxTimeDrift: number
  readonly purgeAfter: number
}

/**
 * The result of comparing a received statement (a peer's signed entry or departure notice) with the stored one and with
 * the local clock:
 *
 * - `new`, `newer`: the received statement is accepted and stored;
 * - `same`, `older`: the store already has this statement or a newer one, and keeps it. An old entry therefore cannot
 *   bring back a peer that has left;
 * - `future`, `stale`: the statement is dated too far ahead of the local clock, or too far behind.
 */
export type AdmissionResult = 'new' | 'newer' | 'same' | 'older' | 'future' | 'stale'

/**
 * Whether a peer's catalog entry, or its notice that it has left, is dated too far ahead of the local clock.
 *
 * An entry with such a date is refused when it arrives. So if this function returns true for an entry that is already
 * stored, the local clock must have been set back since that entry arrived.
 */
export function isFuture({ updatedAt }: Pick<StatementVersion, 'updatedAt'>, now: number, rules: AdmissionRules): boolean {
  return updatedAt > now + rules.maxTimeDrift
}

/** Whether a peer's catalog entry, or its notice that it has left, is dated too far behind the local clock. */
export function isStale({ updatedAt }: Pick<StatementVersion, 'updatedAt'>, now: number, rules: AdmissionRules): boolean {
  return updatedAt < now - rules.purgeAfter
}

/**
 * Decides whether a peer's received catalog entry, or its notice that it has left, replaces the one that is stored for
 * that peer. The same rule applies whether it came from gossip, a catalog sync or a call of `Discovery.feed`.
 */
export function admit(
  candidate: StatementVersion,
  known: StatementVersion | undefined,
  now: number,
  rules: AdmissionRules,
): AdmissionResult {
  if (isFuture(candidate, now, rules)) return 'future'
  if (isStale(candidate, now, rules)) return 'stale'
  if (known === undefined) return 'new'
  // Handle a peer whose clock was ahead and has been set back. Its new entry must count as newer, although the stored
  // entry has a later date.
  //
  // This case is recognized by two signs: the stored entry is dated in the future, and the peer's start time
  // (`startedAt`) has changed. Entries with the same `startedAt` need no special handling, because their dates only
  // increase.
  if (candidate.startedAt !== known.startedAt && isFuture(known, now, rules)) return 'newer'
  const order = compareStatementVersions(candidate, known)
  return order > 0 ? 'newer' : order === 0 ? 'same' : 'older'
}
