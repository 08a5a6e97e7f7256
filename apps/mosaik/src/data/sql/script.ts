/** Turns the text that a user gives to `mosaik sql` into statements. */
import { MosaikError } from '@mosaik/node'
import { exceedsCall, masked, scriptStepOf, splitStatements } from '@mosaik/sqlite/internal'
import { invalidOption } from '../../errors.ts'
import { quoted } from '../../terminal/text.ts'

export interface ScriptStatement {
  readonly sql: string
  readonly line: number
}

/** Most characters that are read of a script. Its statements may have half of that, and the rest is for comments. */
export const MAX_SCRIPT: number = 32 * 2 ** 20
const LINE_END = /\r\n?|\n/
const TOO_LARGE =
  'SQLITE_TOOBIG: the script has over 16 MiB, of which each statement takes about 50 bytes beside its text; split it, or import its SQLite file with mosaik serve --sql-restore'

/** A call is atomic, so the result lacks a `BEGIN` and `COMMIT` around all statements. Throws for a script that cannot be meant. */
export function parseScript(given: string): ScriptStatement[] {
  // Only a line feed ends a comment, and DOS ends a file with Ctrl+Z.
  const text = given.includes('\n') ? given : given.replaceAll('\r', '\n')
  if (exceedsCall(text)) throw scriptTooLarge()
  const statements = withLines(text.endsWith('\x1a') ? text.slice(0, -1) : text)
  if (statements.length === 0) throw invalidOption('there is no statement; pass one as an argument, or a script on the standard input')
  const foreign = statements.find(({ sql }) => /^[.\\`#]/.test(sql))
  if (foreign !== undefined)
    throw scriptError(foreign, `${quoted(foreign.sql.split(LINE_END, 1).join().slice(0, 40))} is not SQL; remove it`)
  // SQLite would read these as part of a name.
  const pasted = statements.find(({ sql }) => /[\u00a0\u200b\u202f‘’“”]/.test(masked(sql)))
  if (pasted !== undefined)
    throw scriptError(pasted, 'the statement has a no-break space, an invisible one or a curly quote; use plain spaces and quotes')
  const bounds = statements.filter(({ sql }) => ['begin', 'commit', 'rollback'].includes(scriptStepOf(sql) ?? ''))
  const steps = bounds.map(({ sql }) => scriptStepOf(sql)).join()
  if (steps.endsWith('begin'))
    throw scriptError(bounds.at(-1), 'this BEGIN has no COMMIT, so the script may be incomplete; put the whole transaction in one script')
  const isWrapped = steps === 'begin,commit' && bounds[0] === statements[0] && bounds[1] === statements.at(-1)
  return isWrapped ? statements.slice(1, -1) : statements
}

export function scriptError(statement: ScriptStatement | undefined, problem: string): MosaikError {
  const place = statement === undefined ? '' : `line ${statement.line}: `
  return new MosaikError('ERR_INVALID_DATUM', `${place}${problem}. Nothing was written`)
}

export const scriptTooLarge = (): MosaikError => scriptError(undefined, TOO_LARGE)

function withLines(text: string): ScriptStatement[] {
  const withoutComments = masked(text)
  let end = 0
  let line = 1
  return splitStatements(text).map((sql) => {
    const start = end + withoutComments.slice(end).search(/[^;\s]/)
    const statement = { sql, line: line + lineEnds(text.slice(end, start)) }
    line = statement.line + lineEnds(sql)
    end = start + sql.length
    return statement
  })
}

function lineEnds(text: string): number {
  let count = 0
  for (let i = 0; i < text.length; i++) if (text[i] === '\n' || (text[i] === '\r' && text[i + 1] !== '\n')) count++
  return count
}
