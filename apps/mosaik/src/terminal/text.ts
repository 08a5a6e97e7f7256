import { printable } from '@mosaik/cli/internal'
import stringWidth from 'string-width'

const graphemes = new Intl.Segmenter()
const ELLIPSIS = '…'

/** Returns the number of terminal columns that a text occupies. Wide characters take two, and combining marks none. */
export function widthOf(text: string): number {
  return stringWidth(text)
}

/** Makes text from users safe to print: the result is one line without control characters. */
export function sanitize(text: string): string {
  return printable(text).replaceAll('\t', ' ')
}

/** Like `sanitize`, for an error's message. Its line breaks become spaces. */
export function oneLine(message: string): string {
  return sanitize(message.replaceAll(/\n\s*/g, ' '))
}

/** Puts text from users in quotes, for a message. */
export function quoted(text: string): string {
  return JSON.stringify(sanitize(text))
}

/** Truncates text to at most `width` columns and marks the cut with an ellipsis. It never splits a character. */
export function truncateToWidth(text: string, width: number): string {
  if (widthOf(text) <= width) return text
  let kept = ''
  let left = width - 1
  for (const { segment } of graphemes.segment(text)) {
    left -= widthOf(segment)
    if (left < 0) break
    kept += segment
  }
  return width > 0 ? kept + ELLIPSIS : ''
}

/** Pads text with spaces to `width` columns. */
export function padToWidth(text: string, width: number, side: 'left' | 'right' = 'right'): string {
  const spaces = ' '.repeat(Math.max(0, width - widthOf(text)))
  return side === 'right' ? text + spaces : spaces + text
}
