import { sanitize } from '../../terminal/text.ts'
import { NUMBER } from './cells.ts'
import type { ColumnType, TableRow } from './columns.ts'
import { excerpt } from './line-error.ts'

const TOTAL = /^(?:(?:grand |sub)?totals?|sum|summe|gesamt):?$/i
/** Matches what spreadsheets add to a number: a currency, a percent sign, or spaces between thousands. */
const FORMATTING = /[\p{Sc}%]|[\s'’](?=\d{3}\b)/gu
/** Matches a number with commas or dots between thousands. Four groups with dots are more likely an IP address. */
const GROUPED = /^-?[1-9]\d{0,2}(?:(?:,\d{3})+(?:\.\d+)?|(?:\.\d{3}){1,2}(?:,\d+)?)$/

/** Returns warnings about a table that is imported as it is written, although its author probably meant something else. */
export function tableDoubts(names: readonly string[], rows: readonly TableRow[], types: ReadonlyMap<string, ColumnType>): string[] {
  const doubts = names.flatMap((name, column) => {
    if (types.get(name) !== 'text') return []
    const cellOf = ({ cells }: TableRow): string => cells[column]?.trim() ?? ''
    const odd = rows.find((row) => cellOf(row) !== '' && !isNumber(cellOf(row))) ?? withOtherMark(rows, cellOf)
    const numbers = rows.filter((row) => isFormattedNumber(cellOf(row)))
    if (odd === undefined || 2 * numbers.length <= rows.length) return []
    return [
      `line ${odd.line}: ${name} is ${excerpt(cellOf(odd))}, so the whole column is read as text; write plain numbers, or pass --text`,
    ]
  })
  const last = rows.at(-1)
  if (last !== undefined && TOTAL.test(last.cells[0]?.trim() ?? ''))
    doubts.push(`line ${last.line} looks like a row of totals, but is imported as an entry; delete the entry if it is not data`)
  return doubts.map(sanitize)
}

/** In a column with both commas and dots, returns the first row in which one may separate thousands, or else the first with a comma. */
function withOtherMark(rows: readonly TableRow[], cellOf: (row: TableRow) => string): TableRow | undefined {
  const [comma, dot] = [',', '.'].map((mark) => rows.find((row) => cellOf(row).includes(mark)))
  return comma && dot && (rows.find((row) => GROUPED.test(cellOf(row))) ?? comma)
}

function isFormattedNumber(cell: string): boolean {
  const plain = cell.normalize('NFKC').replaceAll(FORMATTING, '').trim()
  return isNumber(plain) || GROUPED.test(plain)
}

function isNumber(cell: string): boolean {
  return NUMBER.test(cell.replace(',', '.'))
}
