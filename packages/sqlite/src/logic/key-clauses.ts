/** Edits the foreign keys in the text of a table. */
import { masked, replaceLastWord, type StatementKind, withoutLayout } from './sql-text.ts'

const DEFERRED_CLAUSE = /\b(DEFERRABLE\s+INITIALLY\s+)DEFERRED\b/gi
const ONCE_DEFERRED = 'IMMEDIATE/*_mosaik*/'
/** https://sqlite.org/syntax/foreign-key-clause.html, in masked text. */
const KEY_CLAUSE = new RegExp(
  [
    /(?<![\w$\x80-\uffff])(?:FOREIGN\s+KEY\s*\([^)]*\)\s*)?/,
    /REFERENCES(?:\s*\?+|\s+[^\s(),]+)(?:\s*\([^)]*\))?/,
    /(?:\s*(?:ON\s+\w+\s+(?:SET\s+|NO\s+)?\w+|MATCH\s*(?:\w+|\?+)|(?:NOT\s+)?DEFERRABLE(?:\s+INITIALLY\s+\w+)?))*/,
  ]
    .map(({ source }) => source)
    .join(''),
  'gi',
)
export const HIDDEN_MARK = '/*_mosaik key '
const HIDDEN_KEY = /CHECK\(1\/\*_mosaik key (\w+)\*\/\)/g

/** Makes deferred keys immediate, because release 0.9 would check them only at a checkpoint. `withDeferredKeys` undoes that. */
export const withImmediateKeys = (sql: string): string => replaceLastWord(sql, DEFERRED_CLAUSE, ONCE_DEFERRED)
export const withDeferredKeys = (sql: string): string => sql.replaceAll(ONCE_DEFERRED, 'DEFERRED')
export const hasDeferredKey = (sql: string): boolean => /DEFERRED/i.test(sql) && withImmediateKeys(sql) !== sql

/** Replaces each key by a constraint that always holds, and has the key in a comment. `withShownKeys` undoes that. */
export function withHiddenKeys(sql: string): string {
  return [...masked(sql).matchAll(KEY_CLAUSE)].reduceRight((text, { 0: clause, index }) => {
    const end = index + clause.length
    return `${text.slice(0, index)}CHECK(1${HIDDEN_MARK}${Buffer.from(sql.slice(index, end)).toString('hex')}*/)${text.slice(end)}`
  }, sql)
}

export const withShownKeys = (sql: string): string => sql.replace(HIDDEN_KEY, (_, hex: string) => Buffer.from(hex, 'hex').toString())

/** Returns the value that a statement gives to `defer_foreign_keys`. SQLite takes an unknown word for off, even before a syntax error. */
export function deferralOf(statement: string): 'on' | 'off' | undefined {
  const value = /^(?:EXPLAIN(?:QUERYPLAN)?)?PRAGMA(?:\w+\.)?defer_foreign_keys[=(]([^]*)/i.exec(withoutLayout(statement))?.[1]
  if (value === undefined) return undefined
  return /^(?:on|yes|true|[1-9])\)?$/i.test(value) ? 'on' : 'off'
}

/** What a statement needs while keys are off: a schema with hidden or shown keys, or either. One that `adds` keys must hide those. */
export type KeyNeed = 'hidden' | 'shown' | 'adds' | 'either'

export function keyNeedOf(statement: string, kind: StatementKind): KeyNeed {
  const text = masked(statement)
  const readsSchema = /\b(?:sqlite_(?:master|schema)|pragma_foreign_key)/i.test(kind === 'read' ? statement : text)
  if (kind === 'write') return readsSchema && /^INSERT\s+INTO\b/i.test(text) ? 'shown' : 'hidden'
  if (/^DROP\s+TABLE\b/i.test(text)) return 'hidden'
  if (readsSchema || (kind === 'pragma' && /foreign_key_/i.test(statement))) return 'shown'
  if (/^(?:CREATE\s+TABLE|ALTER\s[^]*\bADD)\b/i.test(text)) return 'adds'
  return /^ALTER\b/i.test(text) ? 'shown' : 'either'
}
