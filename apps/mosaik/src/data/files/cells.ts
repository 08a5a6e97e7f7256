import { printable } from '@mosaik/cli/internal'

/**
 * Matches a CSV cell that should be read as a number. A cell with leading zeros does not match, because the zeros would
 * be lost. An exponent must have a sign, because text such as 1E5 is more often an identifier than a number.
 */
export const NUMBER: RegExp = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]\d+)?$/i
export const BOOLEAN: RegExp = /^(?:true|false)$/i
export const JSON_START: RegExp = /^[[{"]/

const FORMULA = '[=+\\-@＝＋－＠]'
const FORMULA_START = new RegExp(`^${FORMULA}`)
/**
 * Matches a semicolon followed by the start of a spreadsheet formula. Some spreadsheets split cells at semicolons, even
 * inside a quoted CSV cell. They would run the rest of the text as a formula.
 */
const INNER_FORMULA = new RegExp(`;(?=[\\s"\\\\]*${FORMULA})`, 'g')

/**
 * Returns whether text is safe to write to a CSV cell unchanged. An import must read it back as the same text. Neither
 * a spreadsheet nor a terminal may execute it.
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

/**
 * Escapes JSON text for a CSV cell. In addition to what `safeJson` escapes, it escapes anything that a spreadsheet
 * could run as a formula.
 */
export function safeJsonCell(json: string): string {
  return safeJson(json).replaceAll(INNER_FORMULA, escaped)
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
