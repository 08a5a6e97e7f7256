/** Decides whether a conflict has met a clause that said ROLLBACK before `withoutRollbacks` replaced that word. */
import { MARKED_ABORT, masked, withoutParameters } from './sql-text.ts'

/** SQLite's extended codes: https://sqlite.org/rescode.html */
const CONSTRAINT = 19
const CHECK = 275
const TRIGGER = 1811
/** FOREIGNKEY and DATATYPE, to which no clause applies. */
const ALWAYS_ABORTING = new Set([787, 3091])
/** A quoted message, up to the end of its RAISE. */
const QUOTED_MESSAGE = /^\s*,\s*('(?:[^']|'')*'|"(?:[^"]|"")*")\s*\)/

/** A table or a trigger. */
export interface SchemaObject {
  readonly type: string
  readonly name: string
  readonly sql: string
}

export interface Conflict {
  readonly errcode: number
  readonly message: string
}

export const isConflict = (error: unknown): error is Error & Conflict => ((Object(error) as Conflict).errcode & 255) === CONSTRAINT

/** Undoes `withoutRollbacks` in a text of the schema. A mark in a string or a comment stays. */
export function withRollbacks(sql: string): string {
  if (!sql.includes(MARKED_ABORT)) return sql
  const keywords = masked(sql)
  return sql.replaceAll(MARKED_ABORT, (mark, at: number) => (keywords.endsWith('ABORT', at + mark.length) ? 'ROLLBACK' : mark))
}

/** Returns what follows each of the restored ROLLBACKs that `start` precedes. A mark in a string or a comment does not count. */
function textsAfter(start: string, sql: string): string[] {
  const restored = sql.replaceAll(MARKED_ABORT, 'ROLLBACK')
  const clauses = masked(withoutParameters(restored)).matchAll(new RegExp(String.raw`\b${start}\s*ROLLBACK\b`, 'gi'))
  return Array.from(clauses, ({ 0: clause, index }) => restored.slice(index + clause.length))
}

const OR = String.raw`(?:INSERT|UPDATE)\s+OR`
const hasClause = (start: string, sql: string): boolean => textsAfter(start, sql).length > 0

const hasOwnClause = (sql: string): boolean => /\b(?:INSERT|UPDATE)\s+OR\b|\bREPLACE\s+INTO\b/i.test(masked(withoutParameters(sql)))
const firesOnDelete = (trigger: string): boolean => /\bDELETE\s+ON\b/i.test(masked(trigger))

/** A message that is computed may be any. */
function raises(sql: string, message: string): boolean {
  return textsAfter(String.raw`RAISE\s*\(`, sql).some((rest) => {
    const quoted = QUOTED_MESSAGE.exec(rest)?.[1]
    return quoted === undefined || quoted.slice(1, -1).replaceAll(quoted.charAt(0).repeat(2), quoted.charAt(0)) === message
  })
}

/**
 * `reached` has the tables that the statement writes, and the triggers that it can fire. SQLite does not say which clause has applied,
 * so every clause counts that can cause this error.
 */
export function meetsRollback({ errcode, message }: Conflict, statement: string, reached: readonly SchemaObject[]): boolean {
  if (ALWAYS_ABORTING.has(errcode)) return false
  const programs = reached.filter(({ type }) => type !== 'table').map(({ sql }) => sql)
  if (errcode === TRIGGER) return programs.some((sql) => raises(sql, message))
  if (hasClause(OR, statement)) return true
  // A statement's own clause overrides those of its triggers and tables. A DELETE, also that of a cascade, does not pass it on.
  if (hasOwnClause(statement) && !programs.some(firesOnDelete)) return false
  if (programs.some((sql) => hasClause(OR, sql))) return true
  const tables = errcode === CHECK ? [] : reached.filter(({ type, name }) => type === 'table' && message.includes(`: ${name}.`))
  return tables.some(({ sql }) => hasClause(String.raw`ON\s+CONFLICT`, sql))
}
