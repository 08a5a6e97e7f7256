import { valueAt } from '../values.ts'
import { BOOLEAN, isPlainText, JSON_START, NUMBER } from './cells.ts'
import { checkJson, isExact } from './exact-json.ts'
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
  /**
   * Whether the column holds the entries' keys. A key stays text if reading it as a number would change its spelling.
   * For example, the key 1.10 must not become 1.1.
   */
  readonly isKey: boolean
  /**
   * Whether the table looks like the output of `export`, judging by its columns. If so, text cells may contain JSON,
   * because an export writes everything except plain text as JSON.
   */
  readonly isExport: boolean
  readonly separator: string
  /** Whether the user has stated that a comma in a number is a decimal mark. */
  readonly hasDecimalComma: boolean
}

/**
 * Infers the type of a CSV column. A type is chosen only if every non-empty cell has that type; otherwise the column is
 * text. Cells such as 007 or 1E5 count as text. Throws a `LineError` for an ambiguous number such as 1,234,
 * and for 1,10 between commas.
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
    const decimals = mark === ',' ? 'read decimals with --decimal-comma, ' : ''
    const help = `write ${whole} or ${fraction}0, ${decimals}or keep the cells as text with --text`
    throw new LineError(first, `${column.name} is ${textOf(first)}, which may mean ${whole} or ${Number(fraction)}; ${help}`)
  }
  if (filled.length === 0) return 'text'
  if (all((text) => isNumber(text, column))) {
    // In a semicolon-separated file, 1.234 may mean 1234: such spreadsheets use the dot as a thousands separator.
    if (column.separator === ';') refuseAmbiguous('.')
    return 'number'
  }
  if (all((text) => BOOLEAN.test(text))) return 'boolean'
  if (all((text) => !text.includes('.') && isNumber(text.replace(',', '.'), column))) {
    if (column.hasDecimalComma) return 'number with a comma'
    const first = filled.find((row) => textOf(row).includes(',')) as TableRow
    refuseAmbiguous(',')
    // Spreadsheets with a decimal comma usually separate cells otherwise, so such a cell may as well be a list.
    if (column.separator === ',') throw listOrDecimal(first, column.name, textOf(first))
    return 'number with a comma'
  }
  const isJson = all((text) => text === 'null' || BOOLEAN.test(text) || isNumber(text, column) || jsonOf(text) !== undefined)
  return isJson && !all((text) => text.startsWith('"')) ? 'JSON' : 'text'
}

function listOrDecimal(row: TableRow, name: string, cell: string): LineError {
  const help = 'read decimals with --decimal-comma, or keep the cells as text with --text'
  return new LineError(row, `${name} is ${cell}, which may mean the decimal ${cell.replace(',', '.')} or a list; ${help}`)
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
  // An integer beyond 2^53 is probably an id, so treat it as text, even if a double could hold it exactly.
  //
  // The exception is an integer of 16 digits in a file that `mosaik` has exported, outside the key column. Exports of
  // release 0.1 put 16-digit ids in quotes. So in an export, 16 digits without quotes must be a number.
  if (/^-?\d+$/.test(text) && !Number.isSafeInteger(number)) return isExport && !isKey && Math.abs(number) < 1e16
  return !isKey || text === String(number) || text === number.toExponential()
}

/**
 * Decodes a cell in a text column of an exported file. An export writes plain text as it is, and every other value as
 * JSON. So a cell that holds JSON is normally parsed.
 *
 * The exception is a cell such as `"hello"`, which is plain text in quotes. It cannot stand for the text `hello`,
 * because an export writes that text without quotes. The quotes must belong to the text, so the cell is returned
 * unchanged.
 */
function exportedValue(row: TableRow, cell: string): unknown {
  const json = jsonOf(cell)
  if (json === undefined || (typeof json === 'string' && isPlainText(json))) return cell
  try {
    checkJson(cell, row.line)
    return valueAt(row, json)
  } catch {
    return cell // an export never writes such JSON, so treat it as text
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
