import { grid } from './table.ts'
import type { Table } from './table.ts'

const END = '<!-- end -->'
/** The first column that the README omits. The page shows measurements, and not goals. */
const FIRST_OMITTED = 'goal'

/** Returns the page `text` with `table` between the marker `<!-- place -->` and the next end marker. */
export function withResults(text: string, place: string, { head, rows }: Table, conditions: string): string {
  const shown = (cells: readonly string[]): readonly string[] =>
    head.includes(FIRST_OMITTED) ? cells.slice(0, head.indexOf(FIRST_OMITTED)) : cells
  const begin = `<!-- ${place} -->`
  const at = text.indexOf(begin)
  const [before, after] = [text.slice(0, at), text.slice(text.indexOf(END, at))]
  return `${before}${begin}\n\n${grid(shown(head), rows.map(shown))}\n${conditions}\n\n${after}`
}
