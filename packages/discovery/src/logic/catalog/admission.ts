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
 * The result of checking the version of a statement (a peer's signed entry or departure):
 *
 * - `new`, `newer`: the statement is stored;
 * - `same`, `older`: the store has it, or a newer one. An old entry thus cannot undo a departure;
 * - `future`, `stale`: it is dated too far ahead of the local clock, or too far behind.
 */
export type AdmissionResult = 'new' | 'newer' | 'same' | 'older' | 'future' | 'stale'

/**
 * Whether an entry or departure is dated too far ahead of the local clock. For an entry that is already stored, this
 * means that the local clock has been set back since the entry arrived.
 */
export function isFuture({ updatedAt }: Pick<StatementVersion, 'updatedAt'>, now: number, rules: AdmissionRules): boolean {
  return updatedAt > now + rules.maxTimeDrift
}

/**
 * Decides whether a received entry or departure replaces the stored one. The same rule applies to gossip, syncs and
 * `feed`.
 */
export function admit(
  candidate: StatementVersion,
  known: StatementVersion | undefined,
  now: number,
  rules: AdmissionRules,
): AdmissionResult {
  if (isFuture(candidate, now, rules)) return 'future'
  if (candidate.updatedAt < now - rules.purgeAfter) return 'stale'
  if (known === undefined) return 'new'
  // Accept the new entry of a peer whose clock was set back, even though its stored entry has a later date. Such a peer
  // changes its `startedAt`, and its stored entry is dated in the future. While `startedAt` stays the same, dates only
  // increase.
  if (candidate.startedAt !== known.startedAt && isFuture(known, now, rules)) return 'newer'
  const order = compareStatementVersions(candidate, known)
  return order > 0 ? 'newer' : order === 0 ? 'same' : 'older'
}
