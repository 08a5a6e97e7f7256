/** What the client adds to the error of a statement. No reply has these texts, so they may change in any release. */
import { masked, scriptStepOf } from '../../logic/sql-text.ts'
import type { Outcome, Statement } from '../wire/messages.ts'
import { SqlError } from './errors.ts'

export type CallKind = 'batch' | 'script' | 'migration'

const SHOWN = { words: 6, characters: 80 }
export const RESTORE_ADVICE = "To import a database, give its file to openSql's option restore"
const LIBSQL_FUNCTION = /^no such (?:function: (?:vector|libsql_)\w*|table: (?:vector_top_k|libsql_\w+))$/i
const LIBSQL_SYNTAX = /^(?:(?:CREATE|DROP)\s+FUNCTION\b|BEGIN\s+READONLY\b|CREATE\s[^]*\)[\s\w,]*\bRANDOM\s+ROWID\b)/i

/** Returns the words that name one statement of several. They end before its first text, which may be private. */
export function positionNote(sql: string, index: number, count: number): string {
  if (count < 2) return ''
  const text = sql.trim()
  const start = text.replace(/'[^]*/, '').slice(0, SHOWN.characters).split(/\s+/, SHOWN.words).join(' ').trimEnd().toWellFormed()
  return ` (statement ${index + 1} of ${count}: ${start}${start === text.replace(/\s+/g, ' ') ? '' : ' …'})`
}

/** Throws the failure of a call, if it has one. */
export function throwIfFailed({ failure }: Outcome, statements: readonly Statement[], call: CallKind): void {
  if (failure === undefined) return
  const { code, message, statement: index } = failure
  const sql = index === null ? undefined : statements[index]?.sql
  if (index === null || sql === undefined) throw new SqlError(code, message, index)
  const advice = adviceFor(message, sql, call) ?? (call !== 'batch' && isDump(statements) ? RESTORE_ADVICE : undefined)
  throw new SqlError(code, `${message}${positionNote(sql, index, statements.length)}${advice === undefined ? '' : `. ${advice}`}`, index)
}

function adviceFor(message: string, sql: string, call: CallKind): string | undefined {
  if (LIBSQL_FUNCTION.test(message) || (message.endsWith('syntax error') && LIBSQL_SYNTAX.test(masked(sql))))
    return 'That is an extension of libSQL, and Mosaik runs plain SQLite; do without it'
  if (call === 'batch')
    return /^DROP TABLE .* is refused: ON DELETE/.test(message)
      ? "A batch and a transaction ignore that pragma, so execute it on its own before them, or rebuild the table with the client's migrate()"
      : undefined
  if (/^INSERT\s+INTO\s+sqlite_(?:schema|master)\b/i.test(sql))
    return `A dump cannot create a virtual table, such as FTS5. ${RESTORE_ADVICE}`
  if (call === 'script' && /^INSERT\b/i.test(sql) && /^(?:no such table: main\.|FOREIGN KEY constraint failed)/.test(message))
    return 'If the script fills a table before its parent, run it with migrate([script]), which checks the keys at the end'
  return undefined
}

/** `sqlite3 .dump` begins with these two steps, and has no other change of the schema than CREATE. */
function isDump(statements: readonly Statement[]): boolean {
  const [first, second] = statements.slice(0, 2).map(({ sql }) => scriptStepOf(sql))
  return first === 'keys off' && second === 'begin' && !statements.some(({ sql }) => /^(?:ALTER|DROP)\b/i.test(sql))
}
