import { compareStatementVersions, type StatementVersion } from './statement.ts'

/** How far ahead of the local clock (`maxTimeDrift`) and behind it (`purgeAfter`) a statement may be dated, ms. */
export interface AdmissionRules {
  readonly maxTimeDrift: number
  readonly purgeAfter: number
}

/**
 * The result of checking a statement's version:
 *
 * - `new`, `newer`: the statement is stored;
 * - `same`, `older`: the store has it, or a newer one (also a departure, which old entries cannot undo);
 * - `future`, `stale`: it is dated too far ahead of the local clock, or too far behind.
 */
export type AdmissionResult = 'new' | 'newer' | 'same' | 'older' | 'future' | 'stale'

/** Whether a statement is dated too far ahead. For one that was admitted, this means that the local clock has been set back since. */
export function isFuture({ updatedAt }: Pick<StatementVersion, 'updatedAt'>, now: number, rules: AdmissionRules): boolean {
  return updatedAt > now + rules.maxTimeDrift
}

/** Decides whether a statement replaces the known one. The same rule applies to gossip, syncs and `feed`. */
export function admit(
  candidate: StatementVersion,
  known: StatementVersion | undefined,
  now: number,
  rules: AdmissionRules,
): AdmissionResult {
  if (isFuture(candidate, now, rules)) return 'future'
  if (candidate.updatedAt < now - rules.purgeAfter) return 'stale'
  if (known === undefined) return 'new'
  // A node whose clock is set back starts a new run. Within one run, dates are always in order.
  if (candidate.startedAt !== known.startedAt && isFuture(known, now, rules)) return 'newer'
  const order = compareStatementVersions(candidate, known)
  return order > 0 ? 'newer' : order === 0 ? 'same' : 'older'
}
