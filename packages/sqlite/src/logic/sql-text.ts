const COMMENT_OR_QUOTED = /--[^\n]*|\/\*[^]*?(?:\*\/|$)|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]/g
const ROLLBACK_CLAUSE = /\b((?:INSERT|UPDATE)\s+OR\s+|ON\s+CONFLICT\s+|RAISE\s*\(\s*)ROLLBACK\b/gi
const DEFERRED_CLAUSE = /\b(DEFERRABLE\s+INITIALLY\s+)DEFERRED\b/gi

/** Blanks out comments, strings and quoted names, so that patterns find only keywords. Every position stays the same. */
function masked(sql: string): string {
  return sql.replace(COMMENT_OR_QUOTED, (text) => (/^[-/]/.test(text) ? ' ' : '?').repeat(text.length))
}

function replaceLastWord(sql: string, clause: RegExp, word: string): string {
  return [...masked(sql).matchAll(clause)].reduceRight(
    (text, { 0: whole, 1: start = '', index }) => text.slice(0, index + start.length) + word + text.slice(index + whole.length),
    sql,
  )
}

/** A conflict that rolls back would undo every command since the last checkpoint, so it aborts its statement instead. */
export const withoutRollbacks = (sql: string): string => replaceLastWord(sql, ROLLBACK_CLAUSE, 'ABORT')

/** SQLite would check a deferred foreign key only at the checkpoint, when its command has long been acknowledged. */
export const withoutDeferredKeys = (sql: string): string => replaceLastWord(sql, DEFERRED_CLAUSE, 'IMMEDIATE')

export const hasAutoincrement = (sql: string): boolean => /\bAUTOINCREMENT\b/i.test(masked(sql))

/** Splits a script at its semicolons, except those in a trigger's body. */
export function splitStatements(sql: string): string[] {
  const statements = masked(sql).matchAll(/CREATE\s+(?:TEMP\w*\s+)?TRIGGER\b[^]*?;\s*END\b|[^;\s][^;]*/gi)
  return Array.from(statements, ({ 0: text, index }) => sql.slice(index, index + text.trimEnd().length))
}

export type StatementKind = 'read' | 'pragma' | 'write' | 'savepoint' | 'schema'

/** The authorizer cannot classify a statement, because it also sees those that a virtual table compiles for itself. */
export function statementKind(statement: string): StatementKind {
  const text = masked(statement)
  if (/^(?:INSERT|UPDATE|DELETE|REPLACE|WITH\b[^]*\b(?:INSERT|UPDATE|DELETE|INTO))\b/i.test(text)) return 'write'
  if (/^(?:CREATE|ALTER|DROP|ANALYZE|REINDEX|VACUUM)\b/i.test(text)) return 'schema'
  if (/^(?:SAVEPOINT|RELEASE|ROLLBACK)\b/i.test(text)) return 'savepoint'
  return /^PRAGMA\b/i.test(text) ? 'pragma' : 'read'
}

/** Removes what a formatter or another version of SQLite may write differently: comments, quotes and white space. */
export function withoutLayout(sql: string): string {
  return sql.replace(COMMENT_OR_QUOTED, (text) => (/^[-/]/.test(text) ? '' : text.slice(1, -1))).replace(/\s/g, '')
}

export const quotedName = (name: unknown): string => `"${String(name).replaceAll('"', '""')}"`
