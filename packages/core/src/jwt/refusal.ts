import { MosaikError } from '../index.ts'
import type { JwtRefusal, JwtRefusalReason } from './types.ts'

export function jwtRefusal(reason: JwtRefusalReason, message: string, claim?: string): MosaikError {
  const value: JwtRefusal = claim === undefined ? { reason } : { reason, claim }
  return new MosaikError('ERR_INVALID_TICKET', `JWT refused (${reason}): ${message}`, { value })
}

/** Formats an untrusted value for one line of a log: quoted, escaped and truncated to 80 characters. */
export function quoteForLog(value: unknown): string {
  let text: string
  try {
    text = JSON.stringify(value) ?? 'nothing'
  } catch {
    return 'a deeply nested value' // it has overflowed the stack
  }
  return text.length > 80 ? `${text.slice(0, 80)}…` : text
}
