import { printable } from '@mosaik/cli'
import stringWidth from 'string-width'

const graphemes = new Intl.Segmenter()
const ELLIPSIS = '…'

/** Columns that a text takes on a terminal: wide characters take two, marks none. */
export function widthOf(text: string): number {
  return stringWidth(text)
}

/** A text of users as one line that a terminal shows as it is. */
export function sanitize(text: string): string {
  return printable(text).replaceAll('\t', ' ')
}

/** At most so many columns; what is cut off shows as an ellipsis. No character is cut in two. */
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

/** Filled up with spaces. */
export function padToWidth(text: string, width: number, side: 'left' | 'right' = 'right'): string {
  const spaces = ' '.repeat(Math.max(0, width - widthOf(text)))
  return side === 'right' ? text + spaces : spaces + text
}
