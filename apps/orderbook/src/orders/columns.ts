import type { RecordRules } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/core'
import { checkInstruction } from '../market/check-instruction.ts'
import type { TraderInstruction } from '../market/types.ts'

/** What an instruction has in a file. */
export const COLUMNS = ['trader', 'sequence', 'type', 'pair', 'side', 'price', 'quantity', 'order'] as const
export type OrderColumn = (typeof COLUMNS)[number]

/** Values as a file has them: text, or what JSON makes of them. */
export type Values = Readonly<Partial<Record<OrderColumn, unknown>>>

const NAMES: ReadonlySet<string> = new Set(COLUMNS)
const WORDS: ReadonlySet<string> = new Set(['order', 'cancel', 'buy', 'sell'])
const DIGITS = /^\d{1,16}$/
/** Digits with a separator between thousands or without, and a fraction of zeros or none. */
const WRITTEN = /^(\d{1,3}(?:([ \u00a0\u2009\u202f'’.,])\d{3})(?:\2\d{3})*|\d+)(?:([.,])0+)?$/
const SCIENTIFIC = /^(\d)(?:[.,](\d+))?e\+?(\d{1,2})$/i

/**
 * Which of these names is which column, in any letter case; one in small letters wins. Throws `ERR_INVALID_ORDER` where two names fit.
 */
export function columnPositions(names: readonly string[]): ReadonlyMap<OrderColumn, number> {
  const lower = names.map((name) => name.trim().toLowerCase())
  const places = new Map<OrderColumn, number>()
  for (const column of COLUMNS) {
    const among = names.includes(column) ? names : lower
    const place = among.indexOf(column)
    if (place !== among.lastIndexOf(column)) throw invalidOrder(`the column ${column} is there twice; rename or remove one`)
    if (place !== -1) places.set(column, place)
  }
  return places
}

/** What an object of a file says under the names of the columns, in any letter case; others are ignored. Throws `ERR_INVALID_ORDER`. */
export function columnValuesOf(value: unknown): Values {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalidOrder('not a JSON object')
  const names = Object.keys(value)
  if (names.every((name) => NAMES.has(name))) return value
  const values: Partial<Record<OrderColumn, unknown>> = {}
  for (const [column, place] of columnPositions(names)) values[column] = (value as Record<string, unknown>)[names[place] as string]
  return values
}

/** The instruction that people, spreadsheets and programs mean by these values. Throws `ERR_INVALID_ORDER`, also for what may mean two numbers. */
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

/** A trader may be called 1001, which JSON has as a number. */
function nameOf(value: unknown): unknown {
  if (Number.isSafeInteger(value)) return String(value)
  return typeof value === 'string' ? plainText(value) || undefined : value
}

/** East Asian keyboards type letters and digits in full width. */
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

/** 7.31E+02 is 731, but 7.3E+02 may have been any number from 725 to 735 before a spreadsheet shortened it. */
function scientific(column: OrderColumn, text: string): unknown {
  const [, first = '', decimals = '', exponent = ''] = SCIENTIFIC.exec(text) ?? []
  if (first === '') return text === '' ? undefined : text
  const places = Number(exponent)
  if (decimals.length < places)
    throw invalidOrder(
      `${column} is ${JSON.stringify(text)}, which lacks digits; format the column as whole numbers and save the file again`,
    )
  return /^0*$/.test(decimals.slice(places)) ? Number(first + decimals.slice(0, places)) : text
}

export function invalidOrder(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_ORDER', message)
}

/** Rows of one instruction each, below a row that names the columns; others are ignored. */
export const TABLE: RecordRules = {
  required: COLUMNS.filter((column) => column !== 'order'),
  columns: columnPositions,
  // In a row of commas 7,31 is two cells, and moves those after it.
  check: ({ type = '', order = '' }, separator) => {
    if (separator !== ',' || type.trim().toLowerCase() !== 'order' || /^\s*0?\s*$/.test(order)) return undefined
    return invalidOrder(`order is ${JSON.stringify(order)}, and only a cancel has one; a number that contains a comma must be in quotes`)
  },
}

/** The header of `csvLine`. */
export const CSV_HEADER: string = COLUMNS.join(',')

/** Throws `ERR_INVALID_ORDER`. */
export function csvLine(instruction: TraderInstruction): string {
  const fields: Partial<Record<string, unknown>> = { ...checkInstruction(instruction) }
  return COLUMNS.map((column) => fields[column] ?? '').join(',')
}
