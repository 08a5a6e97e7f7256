/**
 * A client cannot see a recursion or a search in a view or a trigger, and another client may create one at any time. So it marks each
 * write that it has not rehearsed, and the members refuse such a write when they meet one. The mark is part of a seed, because members
 * of 0.14 must accept the command. Clients of 0.14, which would not understand the refusal, never send it.
 */
import type { Statement, WriteCommand } from '../wire/messages.ts'

/** The seeds of all releases are in base64url, which lacks this character. */
const MARK = '?'

export function markedAsUntried(command: WriteCommand): WriteCommand {
  const [first] = command.statements
  if (first === undefined) return command
  return { ...command, statements: command.statements.with(0, { ...first, seed: MARK + first.seed }) }
}

export const isUntried = (statements: readonly Statement[]): boolean => statements[0]?.seed.startsWith(MARK) === true
