/** Finds the recursions and searches that a statement reaches through a view or a trigger, and that its caller therefore cannot see. */
import type { DatabaseSync } from 'node:sqlite'
import { masked, withoutParameters } from '../logic/sql-text.ts'
import type { Footprint } from './compiler.ts'
import { rowsOnce, sqlite } from './runtime.ts'

const IS_VIRTUAL = "SELECT 1 FROM main.sqlite_schema WHERE name = ? AND type = 'table' AND rootpage = 0"

/** Ends a command that must be tried on one member first. See `CommandScope.isUntried`. */
export class UntriedWrite extends Error {}

export function searches(db: DatabaseSync, { callsMatch, searchable }: Footprint): boolean {
  return callsMatch || searchable.values().some((table) => rowsOnce(db, IS_VIRTUAL, table).length > 0)
}

/** The authorizer cannot tell a view from a subquery, so the words of the statement itself do that. */
export function hidesRunaway(statement: string, { actions }: Footprint, isSearch: boolean): boolean {
  const recurses = actions.has(sqlite.constants.SQLITE_RECURSIVE)
  if (!recurses && !isSearch) return false
  const text = masked(withoutParameters(statement))
  const showsRecursion = /\bWITH\b/i.test(text) && /\bUNION\b/i.test(text)
  return (recurses && !showsRecursion) || (isSearch && !/\bMATCH\b/i.test(text))
}
