/** libSQL's `ALTER TABLE … ALTER COLUMN … TO …`, which replaces the definition of a column in the text of its table. */
import { masked } from './sql-text.ts'
import { unquotedName, WORD } from './statement-targets.ts'

const END = String.raw`(?![\w$\x80-\uffff])`
const NAME = String.raw`\s*(${WORD})\s*`
const START = String.raw`(?<![\w$\x80-\uffff])`
const CHANGE = new RegExp(
  String.raw`^ALTER\s+TABLE${END}(?:${NAME}\.)?${NAME}${START}ALTER\s+COLUMN${END}${NAME}${START}TO${END}${NAME}`,
  'di',
)

/** The names are without quotes, and in lower case. */
export interface ColumnChange {
  readonly schema: string | undefined
  readonly table: string
  readonly column: string
  /** The name with which `definition` begins. */
  readonly newName: string
  readonly definition: string
}

export function columnChangeOf(statement: string): ColumnChange | undefined {
  const places = /^ALTER/i.test(statement) ? CHANGE.exec(masked(statement))?.indices : undefined
  if (places === undefined) return undefined
  const [, schema, table = '', column = '', newName = ''] = places.map((place) => place && unquotedName(statement.slice(...place)))
  return { schema, table, column, newName, definition: statement.slice(places[4]?.[0]) }
}

/** Returns the positions of the commas and the closing parenthesis that end the items of a list, which begins at `start`. */
function itemEnds(text: string, start: number): number[] {
  const ends: number[] = []
  let depth = 0
  for (const { 0: mark, index } of text.slice(start).matchAll(/[(),]/g)) {
    if (depth === 0 && mark !== '(') ends.push(start + index)
    if (mark !== ',') depth += mark === '(' ? 1 : -1
    if (depth < 0) break
  }
  return ends
}

/** Whether a definition stays within its column. */
export function isOneColumn(definition: string): boolean {
  const text = masked(definition)
  return !/['"`[]/.test(text) && itemEnds(text, 0).length === 0
}

/** Returns the text of a table with another definition of the column at `position`, from 0. */
export function withColumn(table: string, position: number, definition: string): string {
  const text = masked(table)
  const open = text.indexOf('(')
  const marks = [open, ...itemEnds(text, open + 1)]
  const start = (marks[position] as number) + 1
  return table.slice(0, start + text.slice(start).search(/\S/)) + definition + table.slice(marks[position + 1])
}
