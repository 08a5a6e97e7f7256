/** Remembers the statements of recent texts, because an ORM sends the same few texts thousands of times. */
import { parameterNames, splitStatements } from '../../logic/sql-text.ts'
import { checkScriptSize } from './call-size.ts'
import { withRaisedStrings } from './raised-strings.ts'

/** Number of texts that the process remembers, and the length of the longest. Any other text is scanned at each call. */
const MAX_TEXTS = 256
const MAX_LENGTH = 4_096

export interface ScannedStatement {
  readonly sql: string
  /** The names of its parameters, with their prefixes. */
  readonly names: readonly string[]
}

/** Oldest first. */
const scanned = new Map<string, readonly ScannedStatement[]>()

/** Throws `SQLITE_TOOBIG` for a text that cannot fit into a call. */
export function statementsIn(text: string): readonly ScannedStatement[] {
  if (text.length > MAX_LENGTH) return scan(text)
  let statements = scanned.get(text)
  if (statements === undefined) {
    if (scanned.size >= MAX_TEXTS) scanned.delete(scanned.keys().next().value as string)
    // A slice of a dump would keep the whole dump in memory.
    const copy = structuredClone(text)
    statements = scan(copy)
    scanned.set(copy, statements)
  }
  return statements
}

function scan(text: string): ScannedStatement[] {
  checkScriptSize(text)
  return splitStatements(text.toWellFormed()).map((sql) => ({ sql: withRaisedStrings(sql), names: parameterNames(sql) }))
}
