import { printable } from '@mosaik/cli'

/**
 * Matches a cell that is a number. Leading zeros are excluded, because they would be lost. An exponent needs its sign,
 * because 1E5 is more often a code than a number.
 */
export const NUMBER: RegExp = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]\d+)?$/i
export const BOOLEAN: RegExp = /^(?:true|false)$/i
export const JSON_START: RegExp = /^[[{"]/

const FORMULA = '[=+\\-@＝＋－＠]'
const FORMULA_START = new RegExp(`^${FORMULA}`)
/**
 * Matches a semicolon before a formula. A spreadsheet that uses semicolons as separators starts a new cell there, even
 * inside the quotes of a later column.
 */
const INNER_FORMULA = new RegExp(`;(?=[\\s"\\\\]*${FORMULA})`, 'g')

/**
 * Returns whether text can be written to a cell unchanged: an import reads it back as the same text, and neither a
 * spreadsheet nor a terminal executes it.
 */
export function isPlainText(text: string): boolean {
  if (text === '' || text === 'null' || text.trim() !== text || text.includes('\t') || printable(text) !== text) return false
  if (JSON_START.test(text) || BOOLEAN.test(text) || NUMBER.test(text.replace(',', '.'))) return false
  return !FORMULA_START.test(text) && text.search(INNER_FORMULA) === -1
}

/** Escapes all terminal control characters in JSON text, without changing its meaning. */
export function safeJson(json: string): string {
  return json.replaceAll(/[^ -~]/gu, (character) => (printable(character) === character ? character : escaped(character)))
}

/** Escapes JSON text as `safeJson` does, and also so that a spreadsheet finds no formula in the cell. */
export function safeJsonCell(json: string): string {
  return safeJson(json).replaceAll(INNER_FORMULA, escaped)
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
