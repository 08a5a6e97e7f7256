/** Refuses a call that cannot be sent before its statements are built, because they take up to 50 times their text. */
import { MAX_MESSAGE_BYTES } from '@mosaik/core'
import { hasMoreThan } from '../../logic/sql-text.ts'
import { RESULT_CODES, type SqlError } from './errors.ts'
import { importError } from './explanations.ts'

/** The fewest bytes that an encoded statement takes beside its text. */
const FRAME_BYTES = 40
/** A call that is only slightly too large is built, and then refused with its exact figures. */
export const MAX_BUILT_BYTES: number = MAX_MESSAGE_BYTES + 2 ** 16

export const leastBytesOf = (statement: string): number => statement.length + FRAME_BYTES

/** Whether the statements of a text cannot fit into one call. */
export const exceedsCall = (text: string): boolean => hasMoreThan(text, MAX_BUILT_BYTES, FRAME_BYTES)

export function callTooLarge(): SqlError {
  const problem = 'the statements have over 16 MiB, of which each takes about 50 bytes beside its text'
  return importError(RESULT_CODES.TOOBIG, `${problem}; split them over several calls`)
}

export function checkScriptSize(text: string): void {
  if (exceedsCall(text)) throw callTooLarge()
}
