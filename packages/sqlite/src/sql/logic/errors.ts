import type { SqlFailure } from '../wire/messages.ts'

/** https://sqlite.org/rescode.html */
export const RESULT_CODES = {
  ERROR: 1,
  ABORT: 4,
  BUSY: 5,
  LOCKED: 6,
  NOMEM: 7,
  READONLY: 8,
  IOERR: 10,
  CORRUPT: 11,
  FULL: 13,
  CANTOPEN: 14,
  TOOBIG: 18,
  CONSTRAINT: 19,
  MISMATCH: 20,
  AUTH: 23,
  RANGE: 25,
  NOTADB: 26,
  CORRUPT_VTAB: 267,
  CONSTRAINT_CHECK: 275,
  CONSTRAINT_FOREIGNKEY: 787,
  CONSTRAINT_NOTNULL: 1299,
  CONSTRAINT_PRIMARYKEY: 1555,
  CONSTRAINT_TRIGGER: 1811,
  CONSTRAINT_UNIQUE: 2067,
  CONSTRAINT_ROWID: 2579,
  CONSTRAINT_DATATYPE: 3091,
} as const
const CODE_NAMES = new Map<number, string>(Object.entries(RESULT_CODES).map(([name, code]) => [code, `SQLITE_${name}`]))
/** Most characters of a message in a reply, which every checkpoint stores. */
const MAX_MESSAGE = 2_048

/** An error of `openSql`, with the fields of libSQL's errors. The failed statement, write or commit has changed nothing. */
export class SqlError extends Error {
  override readonly name: string = 'SqlError'
  /** SQLite's primary code, such as `SQLITE_CONSTRAINT`, or else `CLIENT_CLOSED` or `TRANSACTION_CLOSED`. */
  readonly code: string
  /** SQLite's extended code, such as `SQLITE_CONSTRAINT_UNIQUE`. */
  readonly extendedCode: string
  /** Number of SQLite's extended code, such as 2067. */
  readonly rawCode: number | undefined
  /** Position of the failed statement in its call, from 0. */
  readonly statementIndex: number | undefined

  constructor(code: number | 'CLIENT_CLOSED' | 'TRANSACTION_CLOSED', message: string, statementIndex?: number | null) {
    const name = typeof code === 'string' ? code : (CODE_NAMES.get(code & 255) ?? 'SQLITE_ERROR')
    super(`${name}: ${message}`)
    this.code = name
    this.rawCode = typeof code === 'string' ? undefined : code
    this.extendedCode = CODE_NAMES.get(this.rawCode ?? 0) ?? name
    this.statementIndex = statementIndex ?? undefined
  }
}

export function failureOf(error: unknown, statement: number | null): SqlFailure {
  const { code, errcode, message, cause } = error as Error & { code?: string; errcode?: number; cause?: { errcode?: number } }
  const otherwise = code === 'ERR_TOO_LARGE' ? RESULT_CODES.TOOBIG : RESULT_CODES.ERROR
  return { code: errcode ?? cause?.errcode ?? otherwise, message: message.slice(0, MAX_MESSAGE).toWellFormed(), statement }
}
