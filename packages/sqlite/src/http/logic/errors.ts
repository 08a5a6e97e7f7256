import { RESTORE_ADVICE } from '../../sql/logic/explanations.ts'

export const IMPORT_ADVICE = 'To import a database, give its SQLite file to mosaik serve --sql-restore'
/** A member advises the pragma, and `openSql` adds how its own calls apply it. Between them is the statement's position. */
const PRAGMA_ADVICE =
  /^(DROP TABLE .*? is refused: ON DELETE .*?); run PRAGMA foreign_keys = OFF first, outside BEGIN, or drop that table first( \(statement .*?\)(?=\. A batch|$))?.*/
const REBUILD_ADVICE =
  'PRAGMA foreign_keys = OFF has no effect within a transaction or on another stream, so it does not help most migration tools. ' +
  'Send the pragma and the whole rebuild as one script, or with migrate() of @libsql/client, or drop the referring table first'

/** An error that only the HTTP interface has. `status` applies if it fails the whole request. */
export class ProtocolError extends Error {
  readonly code: string
  readonly status: number

  constructor(code: string, message: string, status = 400) {
    super(message)
    this.code = code
    this.status = status
  }
}

export interface ErrorFields {
  readonly message: string
  readonly code: string
  readonly extended_code: string
}

/** Clients put the code before the message themselves. The client of `openSql` refuses arguments with JavaScript's own errors. */
export function errorFields(error: Error): ErrorFields {
  const otherwise = error instanceof TypeError || error instanceof RangeError ? 'ARGS_INVALID' : 'INTERNAL_ERROR'
  const { code = otherwise, extendedCode = code, message } = error as Error & { code?: string; extendedCode?: string }
  const text = message.startsWith(`${code}: `) ? message.slice(code.length + 2) : message
  return { message: withHttpAdvice(text), code, extended_code: extendedCode }
}

function reworded(error: Error, wordsOf: (message: string) => string): Error {
  const { message, code, extended_code: extendedCode } = errorFields(error)
  return Object.assign(new Error(wordsOf(message)), { code, extendedCode })
}

export const undoneBy = (error: Error): Error =>
  reworded(error, (message) => `the step is undone, because steps with foreign keys off are atomic, and a later one has failed: ${message}`)

export const withImportAdvice = (error: Error): Error =>
  reworded(error, (message) => (message.includes(IMPORT_ADVICE) ? message : `${message}. ${IMPORT_ADVICE}`))

/** Replaces the advice that only a caller of `openSql` can follow. */
function withHttpAdvice(message: string): string {
  return message.replace(RESTORE_ADVICE, IMPORT_ADVICE).replace(PRAGMA_ADVICE, `$1$2. ${REBUILD_ADVICE}`)
}
