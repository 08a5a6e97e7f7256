import { BOOLEAN, isPlainText, JSON_START, NUMBER } from './cells.ts'
import { checkJson, isExact, valueAt } from './exact-json.ts'
import { type FilePosition, LineError } from './line-error.ts'

/** The type as which the cells of a column are parsed. */
export type ColumnType = 'number' | 'number with a comma' | 'boolean' | 'JSON' | 'text'

export interface TableRow extends FilePosition {
  readonly cells: readonly string[]
}

export interface CsvColumn {
  readonly name: string
  /** Position of the column in a row, from 0. */
  readonly place: number
  /** Whether the column holds the keys. Keys identify entries, so 1.10 must not become 1.1. */
  readonly isKey: boolean
  /**
   * Whether the table has only the columns of an export. An export writes JSON in a text column for every value that is
   * not plain text.
   */
  readonly isExport: boolean
  readonly separator: string
}

/**
 * Returns the type that all non-empty cells of the column share, so 007 and 1E5 stay text. Throws a `LineError` for an
 * ambiguous number.
 */
export function typeOf(column: CsvColumn, rows: readonly TableRow[]): ColumnType {
  const textOf = ({ cells }: TableRow): string => (cells[column.place] as string).trim()
  const filled = rows.filter((row) => row.cells[column.place] !== '')
  const all = (test: (text: string) => boolean): boolean => filled.every((row) => test(textOf(row)))
  const refuseAmbiguous = (mark: string): void => {
    const marked = filled.filter((row) => textOf(row).includes(mark))
    const [first] = marked
    if (first === undefined || !marked.every((row) => /^-?[1-9]\d{0,2}[.,]\d{3}$/.test(textOf(row)))) return
    const [whole, fraction] = [textOf(first).replace(mark, ''), textOf(first).replace(mark, '.')]
    const help = `write ${whole} or ${fraction}0, or keep the cells as text with --text`
    throw new LineError(first, `${column.name} is ${textOf(first)}, which may mean ${whole} or ${Number(fraction)}; ${help}`)
  }
  if (filled.length === 0) return 'text'
  if (all((text) => isNumber(text, column))) {
    // Spreadsheets that separate cells with semicolons separate thousands with dots.
    if (column.separator === ';') refuseAmbiguous('.')
    return 'number'
  }
  if (all((text) => BOOLEAN.test(text))) return 'boolean'
  if (all((text) => !text.includes('.') && isNumber(text.replace(',', '.'), column))) {
    refuseAmbiguous(',')
    return 'number with a comma'
  }
  const isJson = all((text) => text === 'null' || BOOLEAN.test(text) || isNumber(text, column) || jsonOf(text) !== undefined)
  return isJson && !all((text) => text.startsWith('"')) ? 'JSON' : 'text'
}

/**
 * Returns the value of a cell, or undefined if it is empty. Throws a `LineError` for JSON that cannot be read exactly.
 */
export function cellValue(row: TableRow, column: CsvColumn, type: ColumnType): unknown {
  const cell = row.cells[column.place] as string
  if (cell === '') return undefined
  const text = cell.trim()
  if (type === 'text') return column.isExport ? exportedValue(row, cell) : cell
  if (BOOLEAN.test(text)) return text.toLowerCase() === 'true'
  if (type !== 'JSON') return Number(text.replace(',', '.'))
  checkJson(text, row.line)
  return valueAt(row, JSON.parse(text))
}

function isNumber(text: string, { isKey, isExport }: CsvColumn): boolean {
  if (!NUMBER.test(text) || !isExact(text)) return false
  const number = Number(text)
  // Integers beyond 2^53 are ids and stay text, even if one happens to be exact as a number. Exports of version 0.1 are
  // the exception: they quoted 16-digit ids, so an unquoted value is a number.
  if (/^-?\d+$/.test(text) && !Number.isSafeInteger(number)) return isExport && !isKey && Math.abs(number) < 1e16
  return !isKey || text === String(number) || text === number.toExponential()
}

/**
 * Decodes a text cell of an export. If an export would have written the text without quotes, the quotes are part of the
 * text.
 */
function exportedValue(row: TableRow, cell: string): unknown {
  const json = jsonOf(cell)
  if (json === undefined || (typeof json === 'string' && isPlainText(json))) return cell
  try {
    checkJson(cell, row.line)
    return valueAt(row, json)
  } catch {
    return cell // no export writes a value this way
  }
}

/** Parses text as a JSON object, array or string. Returns undefined for anything else. */
function jsonOf(text: string): unknown {
  if (!JSON_START.test(text) || !/[\]}"]$/.test(text)) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
