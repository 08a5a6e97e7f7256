import { advisesImport, IMPORT, messageFor } from '../../sql/logic/explanations.ts'

export const IMPORT_ADVICE: string = IMPORT.http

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
  return { message: messageFor('http', error) ?? text, code, extended_code: extendedCode }
}

function reworded(error: Error, wordsOf: (message: string) => string): Error {
  const { message, code, extended_code: extendedCode } = errorFields(error)
  return Object.assign(new Error(wordsOf(message)), { code, extendedCode })
}

export const undoneBy = (error: Error): Error =>
  reworded(error, (message) => `the step is undone, because steps with foreign keys off are atomic, and a later one has failed: ${message}`)

export const withImportAdvice = (error: Error): Error =>
  advisesImport(error) ? error : reworded(error, (message) => `${message}. ${IMPORT_ADVICE}`)
