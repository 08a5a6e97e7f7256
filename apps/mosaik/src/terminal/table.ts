import { padToWidth, truncateToWidth, widthOf } from './text.ts'

export type Colour = 'green' | 'yellow' | 'red' | 'gray' | 'bold'

/** The text of a table cell. The colour is kept separately, so that the text's width can be measured. */
export interface Cell {
  readonly text: string
  readonly colour?: Colour
}

export interface TableColumn {
  readonly title: string
  readonly align?: 'right'
  /** Minimum width to which the column may be truncated. By default it is never truncated. */
  readonly min?: number
}

/** Colours a text, or returns it unchanged if colours are off. */
export type Paint = (colour: Colour, text: string) => string

const GAP = '  '
/** Width up to which a cell widens its column if nothing is truncated. A wider cell only shifts the rest of its own row. */
const MAX_ALIGNED = 120
/** Number of a cell's characters that are measured. They fill more than any terminal's line. */
const MAX_MEASURED = 4_096

/**
 * Formats a header and rows as lines of at most `width` characters, truncating the widest columns that allow it.
 * Columns that are empty in every row are left out.
 */
export function tableOf(
  columns: readonly TableColumn[],
  rows: readonly (readonly (Cell | string)[])[],
  width: number,
  paint: Paint,
): readonly string[] {
  const cells = rows.map((row) => row.map((cell) => (typeof cell === 'string' ? { text: cell } : cell)))
  const used = columns.map((_, i) => i).filter((i) => i === 0 || cells.some((row) => (row[i]?.text ?? '') !== ''))
  const isTruncated = (column: number): boolean => Number.isFinite(width) && columns[column]?.min !== undefined
  const columnWidth = (column: number): number =>
    cells.reduce(
      (widest, row) => {
        const own = widthOf(row[column]?.text.slice(0, MAX_MEASURED) ?? '')
        return own > MAX_ALIGNED && !isTruncated(column) ? widest : Math.max(widest, own)
      },
      widthOf(columns[column]?.title ?? ''),
    )
  const widths = fitted(
    used.map(columnWidth),
    used.map((i) => columns[i]?.min),
    width - GAP.length * (used.length - 1),
  )
  const line = (row: readonly (Cell | undefined)[]): string =>
    used
      .map((column, i) => {
        const { text = '', colour } = row[column] ?? {}
        const isLast = i === used.length - 1
        const isRight = columns[column]?.align === 'right'
        const kept = isTruncated(column) ? truncateToWidth(text.slice(0, MAX_MEASURED), widths[i] ?? 0) : text
        const placed =
          (isLast && !isRight) || kept.length > MAX_MEASURED ? kept : padToWidth(kept, widths[i] ?? 0, isRight ? 'left' : 'right')
        return colour === undefined || kept === '' ? placed : placed.replace(kept, () => paint(colour, kept))
      })
      .join(GAP)
      .trimEnd()
  return [line(columns.map(({ title }) => ({ text: title, colour: 'gray' }))), ...cells.map(line)]
}

/** Narrows the widest truncatable column, repeatedly, until all columns fit into `room`. */
function fitted(widths: readonly number[], mins: readonly (number | undefined)[], room: number): readonly number[] {
  const fit = [...widths]
  let over = fit.reduce((a, b) => a + b, 0) - room
  while (over > 0) {
    const spare = fit.map((width, i) => (mins[i] !== undefined && width > mins[i] ? width : 0))
    const widest = Math.max(...spare)
    if (widest === 0) break
    fit[spare.indexOf(widest)] = widest - 1
    over--
  }
  return fit
}
