/** What the client adds to the error of a statement. No reply has these texts, so they may change in any release. */
import { withReason } from '@mosaik/core/internal'
import { masked, scriptStepOf } from '../../logic/sql-text.ts'
import type { Outcome, SqlFailure, Statement } from '../wire/messages.ts'
import { SqlError } from './errors.ts'

export type CallKind = 'batch' | 'script' | 'migration'
type Reason = 'import' | 'virtual-table' | 'libsql' | 'lacks-parent' | 'drops-parent'

export const IMPORT = {
  client: "To import a database, pass its file to openSql's option restore",
  http: 'To import a database, pass its SQLite file to mosaik serve --sql-restore',
} as const
const NO_VIRTUAL_TABLE = 'A dump cannot create a virtual table, such as FTS5'
/** The advice for each way of calling. `client` covers all kinds of its calls. Without advice of their own, `http` and `cli` get the client's. */
const ADVICE: Record<Reason, Partial<Record<CallKind | 'client' | 'http' | 'cli', string>>> = {
  import: IMPORT,
  'virtual-table': { client: `${NO_VIRTUAL_TABLE}. ${IMPORT.client}`, http: `${NO_VIRTUAL_TABLE}. ${IMPORT.http}` },
  libsql: { client: 'That is an extension of libSQL, and Mosaik runs plain SQLite; do without it' },
  'lacks-parent': {
    script: 'If the script fills a table before its parent, run it with migrate([script]), which checks the keys at the end',
    cli: 'If the script fills a table before its parent, make PRAGMA foreign_keys = OFF; its first line, and run PRAGMA foreign_key_check afterwards',
  },
  'drops-parent': {
    batch:
      "A batch and a transaction ignore that pragma, so execute it on its own before them, or rebuild the table with the client's migrate()",
    http: 'PRAGMA foreign_keys = OFF has no effect within a transaction or on another stream, so it does not help most migration tools. Send the pragma and the whole rebuild as one script, or with migrate() of @libsql/client, or drop the referring table first',
  },
}
/** The reason of each error, and its `problem` without any advice. */
const explained = new WeakMap<Error, { readonly reason: Reason; readonly problem: string }>()

const SHOWN = { words: 6, characters: 80 }
/** The failures that other files and packages react to. */
const SQLITE_TEXTS = [
  { words: 'no such table', reason: 'no-such-table' },
  { words: 'string or blob too big', reason: 'long-value' },
] as const
const DROPS_PARENT = /^(DROP TABLE .*? is refused: ON DELETE .*?); run PRAGMA foreign_keys = OFF first/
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
  if (failure !== undefined) throw errorOf(failure, statements, call)
}

/** Returns the error of a failure that has ended a transaction. Its position would mean nothing to the caller. */
export const commitError = (failure: SqlFailure): SqlError => errorOf({ ...failure, statement: null }, [], 'batch')

function errorOf({ code, message, statement }: SqlFailure, statements: readonly Statement[], call: CallKind): SqlError {
  const sql = statements[statement ?? -1]?.sql
  const { reason, problem = message } = readFailure(message, sql ?? '', call)
  const note = sql === undefined ? '' : positionNote(sql, statement as number, statements.length)
  const advice = sql === undefined || reason === undefined ? undefined : (ADVICE[reason][call] ?? ADVICE[reason].client)
  const isImport = advice === undefined && sql !== undefined && call !== 'batch' && isDump(statements)
  const text = advice === undefined ? message + note : `${message}${note}. ${advice}`
  const error = isImport ? importError(code, text, statement) : new SqlError(code, text, statement)
  if (!isImport && reason !== undefined) explained.set(error, { reason, problem: problem + note })
  return withReason(error, SQLITE_TEXTS.find(({ words }) => message.includes(words))?.reason)
}

/** Returns an error of a call that an import of the file would avoid. */
export function importError(code: number, problem: string, statement?: number | null): SqlError {
  const error = new SqlError(code, `${problem}. ${IMPORT.client}`, statement)
  explained.set(error, { reason: 'import', problem })
  return error
}

/** A reply has only the text of a failure, which SQLite or a member of any release has written. No other file of the client reads it. */
function readFailure(message: string, sql: string, call: CallKind): { reason?: Reason; problem?: string } {
  if (LIBSQL_FUNCTION.test(message) || (message.endsWith('syntax error') && LIBSQL_SYNTAX.test(masked(sql)))) return { reason: 'libsql' }
  if (call !== 'batch' && /^INSERT\s+INTO\s+sqlite_(?:schema|master)\b/i.test(sql)) return { reason: 'virtual-table' }
  if (/^INSERT\b/i.test(sql) && /^(?:no such table: main\.|FOREIGN KEY constraint failed)/.test(message)) return { reason: 'lacks-parent' }
  const problem = DROPS_PARENT.exec(message)?.[1]
  return problem === undefined ? {} : { reason: 'drops-parent', problem }
}

export const advisesImport = (error: Error): boolean => ['import', 'virtual-table'].includes(explained.get(error)?.reason ?? '')

/** Returns an error's message, without its code, for a caller that needs other advice than the client's. Otherwise returns undefined. */
export function messageFor(caller: 'http' | 'cli', error: unknown): string | undefined {
  const { reason, problem } = explained.get(error as Error) ?? {}
  const advice = reason && ADVICE[reason][caller]
  return advice && `${problem}. ${advice}`
}

/** `sqlite3 .dump` begins with these two steps, and has no other change of the schema than CREATE. */
function isDump(statements: readonly Statement[]): boolean {
  const [first, second] = statements.slice(0, 2).map(({ sql }) => scriptStepOf(sql))
  return first === 'keys off' && second === 'begin' && !statements.some(({ sql }) => /^(?:ALTER|DROP)\b/i.test(sql))
}
