import { excerpt, LineError } from './line-error.ts'

/**
 * Maximum nesting depth of JSON input. The limit prevents a stack overflow in recursive code. It is far above the
 * depth of any stored value.
 */
const MAX_DEPTH = 200
const NUMBER = /[\d.eE+-]+/y

/**
 * Checks that `JSON.parse` would lose no information from this valid JSON text. Throws a `LineError` if a number has
 * too many digits, or if an object repeats a field name. If the text is an object, returns the line number of each of
 * its fields.
 */
export function checkJson(text: string, firstLine: number): ReadonlyMap<string, number> {
  let line = firstLine
  let outermost: Map<string, number> | undefined
  /**
   * Stack of the objects and arrays that are still open. For an object, the element maps its field names to line
   * numbers. For an array, the element is undefined.
   */
  const open: (Map<string, number> | undefined)[] = []
  let isName = false
  const refusal = (message: string): LineError => new LineError(line === firstLine ? { line, text } : { line }, message)
  for (let i = 0; i < text.length; i++) {
    const character = text.charAt(i)
    if (character === '"') {
      const end = endOfString(text, i)
      if (isName) {
        const name = nameOf(text.slice(i, end + 1))
        const fields = open.at(-1) as Map<string, number>
        if (fields.has(name)) {
          const first = fields.get(name) === line ? '' : `, first in line ${fields.get(name)}`
          throw refusal(`the field ${excerpt(JSON.stringify(name))} appears twice${first}; remove one`)
        }
        fields.set(name, line)
      }
      isName = false
      i = end
    } else if (character === '{' || character === '[') {
      isName = character === '{'
      if (open.push(isName ? new Map() : undefined) > MAX_DEPTH) throw refusal(`the value is nested deeper than ${MAX_DEPTH} levels`)
      outermost = open[0]
    } else if (character === '}' || character === ']') open.pop()
    else if (character === ',') isName = open.at(-1) !== undefined
    else if (character === '-' || (character >= '0' && character <= '9')) {
      NUMBER.lastIndex = i
      const number = NUMBER.exec(text)?.[0] ?? character
      if (!isExact(number)) throw refusal(inexact(excerpt(number)))
      i += number.length - 1
    } else if (character === '\r' || (character === '\n' && text.charAt(i - 1) !== '\r')) line++
  }
  return outermost ?? new Map()
}

function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
    let backslashes = 0
    while (text.charAt(end - backslashes - 1) === '\\') backslashes++
    if (backslashes % 2 === 0) return end
  }
}

function nameOf(quoted: string): string {
  return quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1)
}

function inexact(number: string): string {
  const bigint = /^-?\d+$/.test(number) ? `{"$bigint":"${number}"} or ` : ''
  return `${number} has more digits than a JavaScript number can hold; write ${bigint}"${number}"`
}

const DECIMAL = /^-?(\d+)(?:\.(\d+))?(?:e[+-]?\d+)?$/i
/**
 * Two counts of significant decimal digits. A number with up to 15 digits always survives conversion to a double. 17
 * digits are enough to identify any double uniquely (as in C's `%.17g`).
 */
const [ALWAYS_KEPT, IDENTIFYING] = [15, 17]
const SMALLEST_NORMAL = 2 ** -1022

/** Whether `Number(text)` keeps all digits of this decimal text. */
export function isExact(text: string): boolean {
  const number = Math.abs(Number(text))
  if (text.length <= ALWAYS_KEPT && number >= SMALLEST_NORMAL && number < Infinity) return true
  if (/^-?\d+$/.test(text)) return Number.isSafeInteger(number) || String(Number(text)) === text
  const digits = digitsOf(text)
  if (digits === '') return true
  if (number === 0 || number === Infinity || digits.length > IDENTIFYING) return false
  return digits === digitsOf(number.toExponential()) || digits === digitsOf(number.toExponential(digits.length - 1))
}

/** Returns the significant digits of a decimal number. */
function digitsOf(text: string): string {
  const [, whole = '', fraction = ''] = DECIMAL.exec(text) ?? []
  return /[1-9](?:\d*[1-9])?/.exec(whole + fraction)?.[0] ?? ''
}
