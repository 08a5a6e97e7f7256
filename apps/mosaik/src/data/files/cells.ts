import { printable } from '@mosaik/cli'

/** No leading zeros, which would be lost. An exponent needs its sign, because 1E5 is more often a code than a number. */
export const NUMBER: RegExp = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]\d+)?$/i
export const BOOLEAN: RegExp = /^(?:true|false)$/i
export const JSON_START: RegExp = /^[[{"]/

const FORMULA = '[=+\\-@＝＋－＠]'
const FORMULA_START = new RegExp(`^${FORMULA}`)
/** Where the list separator is a semicolon, a spreadsheet begins a cell after each, even within the quotes of a later column. */
const INNER_FORMULA = new RegExp(`;(?=[\\s"\\\\]*${FORMULA})`, 'g')

/** Whether this text can be a cell as it is: an import reads it as the same text, and neither a spreadsheet nor a terminal executes it. */
export function isPlainText(text: string): boolean {
  if (text === '' || text === 'null' || text.trim() !== text || text.includes('\t') || printable(text) !== text) return false
  if (JSON_START.test(text) || BOOLEAN.test(text) || NUMBER.test(text.replace(',', '.'))) return false
  return !FORMULA_START.test(text) && text.search(INNER_FORMULA) === -1
}

/** JSON with the same meaning that has no character that a terminal obeys. */
export function safeJson(json: string): string {
  return json.replaceAll(/[^ -~]/gu, (character) => (printable(character) === character ? character : escaped(character)))
}

/** The same for a cell, which also must not contain a formula. */
export function safeJsonCell(json: string): string {
  return safeJson(json).replaceAll(INNER_FORMULA, escaped)
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
