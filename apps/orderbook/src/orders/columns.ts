import type { RecordRules } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/core'
import { checkInstruction } from '../market/check-instruction.ts'
import type { TraderInstruction } from '../market/types.ts'

/** The columns or JSON fields of an instruction in a file. */
const COLUMNS = ['trader', 'sequence', 'type', 'pair', 'side', 'price', 'quantity', 'order'] as const
export type OrderColumn = (typeof COLUMNS)[number]

/** The raw values of one row: text from CSV, or parsed JSON values. */
export type Values = Readonly<Partial<Record<OrderColumn, unknown>>>

const NAMES: ReadonlySet<string> = new Set(COLUMNS)
const WORDS: ReadonlySet<string> = new Set(['order', 'cancel', 'buy', 'sell'])
const DIGITS = /^\d{1,16}$/
/** Matches a whole number with optional thousands separators and an optional fraction of zeros. */
const WRITTEN = /^(\d{1,3}(?:([ \u00a0\u2009\u202f'’.,])\d{3})(?:\2\d{3})*|\d+)(?:([.,])0+)?$/
const SCIENTIFIC = /^(\d)(?:[.,](\d+))?e\+?(\d{1,2})$/i

/**
 * Returns the position of each known column in a header. Letter case is ignored, but an exact lower-case name wins.
 * Throws `ERR_INVALID_ORDER` if two names match one column.
 */
function columnPositions(names: readonly string[]): ReadonlyMap<OrderColumn, number> {
  const lower = names.map((name) => name.trim().toLowerCase())
  const places = new Map<OrderColumn, number>()
  for (const column of COLUMNS) {
    const among = names.includes(column) ? names : lower
    const place = among.indexOf(column)
    if (place !== among.lastIndexOf(column)) throw invalidOrder(`the column ${column} appears twice; rename or remove one`)
    if (place !== -1) places.set(column, place)
  }
  return places
}

/** Picks the known columns from a record, ignoring letter case and other fields. Throws `ERR_INVALID_ORDER`. */
export function columnValuesOf(value: unknown): Values {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalidOrder('the record is not a JSON object')
  const names = Object.keys(value)
  if (names.every((name) => NAMES.has(name))) return value
  const values: Partial<Record<OrderColumn, unknown>> = {}
  for (const [column, place] of columnPositions(names)) values[column] = (value as Record<string, unknown>)[names[place] as string]
  return values
}

/**
 * Converts raw values to an instruction, accepting the notations that people and spreadsheets use. Throws
 * `ERR_INVALID_ORDER` for invalid values and ambiguous numbers.
 */
export function instructionOf(values: Values): TraderInstruction {
  const type = wordOf(values.type)
  const trader = nameOf(values.trader)
  const sequence = numberOf('sequence', values.sequence)
  if (type === 'cancel') return checkInstruction({ type, trader, sequence, order: numberOf('order', values.order) })
  const pair = nameOf(values.pair)
  const side = wordOf(values.side)
  const price = numberOf('price', values.price)
  return checkInstruction({ type, trader, sequence, pair, side, price, quantity: numberOf('quantity', values.quantity) })
}

function wordOf(value: unknown): unknown {
  if (typeof value !== 'string' || WORDS.has(value)) return value || undefined
  const text = plainText(value)
  const word = text.toLowerCase()
  return WORDS.has(word) ? word : text || undefined
}

/** Converts a value to a name. JSON may give a name such as 1001 as a number. */
function nameOf(value: unknown): unknown {
  if (Number.isSafeInteger(value)) return String(value)
  return typeof value === 'string' ? plainText(value) || undefined : value
}

/** Trims text and normalizes the full-width letters and digits that East Asian keyboards produce. */
function plainText(value: string): string {
  return value.normalize('NFKC').trim()
}

function numberOf(column: OrderColumn, value: unknown): unknown {
  if (typeof value !== 'string') return value
  const text = plainText(value)
  if (DIGITS.test(text)) return Number(text)
  const [, whole = '', separator, mark] = WRITTEN.exec(text) ?? []
  if (whole === '') return scientific(column, text)
  const number = Number(whole.replaceAll(/\D/g, ''))
  const isOneGroup = /^\d+[.,]\d+$/.test(whole)
  if (isOneGroup && mark === undefined) {
    const fraction = Number(whole.replace(',', '.'))
    throw invalidOrder(`${column} is ${JSON.stringify(text)}, which may mean ${number} or ${fraction}; write it without "${separator}"`)
  }
  return Number.isSafeInteger(number) && (mark === undefined || mark !== separator) ? number : text
}

/**
 * Parses scientific notation, but only if it spells out every digit of the number. 7.31E+02 is read as 731. 7.3E+02
 * throws, because a spreadsheet may have rounded it from any number between 725 and 735.
 */
function scientific(column: OrderColumn, text: string): unknown {
  const [, first = '', decimals = '', exponent = ''] = SCIENTIFIC.exec(text) ?? []
  if (first === '') return text === '' ? undefined : text
  const places = Number(exponent)
  if (decimals.length < places)
    throw invalidOrder(
      `${column} is ${JSON.stringify(text)}, which lacks digits and may have been rounded; format the column as whole numbers and save the file again`,
    )
  return /^0*$/.test(decimals.slice(places)) ? Number(first + decimals.slice(0, places)) : text
}

export function invalidOrder(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_ORDER', message)
}

/** The rules for reading a CSV file: a header, then one instruction per row. Unknown columns are ignored. */
export const TABLE: RecordRules = {
  required: COLUMNS.filter((column) => column !== 'order'),
  columns: columnPositions,
  // Rejects a number with an unquoted decimal comma. In a comma-separated row, `7,31` splits into two cells and shifts
  // the later cells to the right. A value then lands in the last column, `order`, which only a cancel may fill in.
  check: ({ type = '', order = '' }, separator) => {
    if (separator !== ',' || type.trim().toLowerCase() !== 'order' || /^\s*0?\s*$/.test(order)) return undefined
    return invalidOrder(
      `order is ${JSON.stringify(order)}, but only a cancel may fill in that column; a number that contains a comma must be in quotes`,
    )
  },
}

/** The header row for the lines that `csvLine` returns. */
export const CSV_HEADER: string = COLUMNS.join(',')

/** Formats an instruction as a CSV row. Throws `ERR_INVALID_ORDER` if it is invalid. */
export function csvLine(instruction: TraderInstruction): string {
  const fields: Partial<Record<string, unknown>> = { ...checkInstruction(instruction) }
  return COLUMNS.map((column) => fields[column] ?? '').join(',')
}
