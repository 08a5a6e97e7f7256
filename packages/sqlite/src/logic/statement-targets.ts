/** Finds the tables that a statement names. All names are as SQLite's `lower` gives them, without quotes and schema. */
import { masked, withoutParameters } from './sql-text.ts'

/** A name in masked text, and one with its schema. The group has the name itself. */
export const WORD: string = String.raw`(?:\?+|[\w$\x80-\uffff]+)`
const NAME = String.raw`\s*(?:${WORD}\s*\.\s*)?(${WORD})`
const WRITTEN = new RegExp(String.raw`(?<![\w$\x80-\uffff])(?:INTO|UPDATE(?:\s+OR\s+\w+)?|DELETE\s+FROM)\b${NAME}`, 'dgi')
const CREATED = new RegExp(String.raw`^CREATE\s+(?:\w+\s+)?TABLE\b(?:\s*IF\s+NOT\s+EXISTS\b)?${NAME}`, 'dgi')
const ALTER = String.raw`^ALTER\s+TABLE\b\s*(?:${WORD}\s*\.\s*)?${WORD}\s*(?<![\w$\x80-\uffff])`
const RENAMED = new RegExp(String.raw`${ALTER}RENAME\s+TO\b${NAME}`, 'dgi')
const ADDS_COLUMN = new RegExp(String.raw`${ALTER}ADD(?![\w$\x80-\uffff])`, 'i')

function namesIn(statement: string, pattern: RegExp): string[] {
  const found = masked(withoutParameters(statement)).matchAll(pattern)
  return Array.from(found, ({ indices }) => unquotedName(statement.slice(...(indices?.[1] ?? []))))
}

export function unquotedName(word: string): string {
  const name = word.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
  const quote = name.charAt(0)
  if (quote === '[') return name.slice(1, -1)
  return /["'`]/.test(quote) ? name.slice(1, -1).replaceAll(quote + quote, quote) : name
}

/** Returns the table that a write changes itself. The list may have further words, such as the `set` of an upsert. */
export const writtenTables = (statement: string): string[] => namesIn(statement, WRITTEN)
export const createdTable = (statement: string): string | undefined => namesIn(statement, CREATED)[0]
export const newTableName = (statement: string): string | undefined => namesIn(statement, RENAMED)[0]
export const addsColumn = (statement: string): boolean => ADDS_COLUMN.test(masked(statement))
