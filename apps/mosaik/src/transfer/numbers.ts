const DECIMAL = /^-?(\d+)(?:\.(\d+))?(?:e[+-]?\d+)?$/i
/** Significant digits that every number keeps, and that identify a number (C's `%.17g`). */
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

/** The significant digits. */
function digitsOf(text: string): string {
  const [, whole = '', fraction = ''] = DECIMAL.exec(text) ?? []
  return /[1-9](?:\d*[1-9])?/.exec(whole + fraction)?.[0] ?? ''
}
