import { grid } from './table.ts'
import type { Table } from './table.ts'

const BEGIN = '<!-- results -->'
const END = '<!-- end -->'
/** The first column that the README omits. The page shows measurements, and not goals. */
const FIRST_OMITTED = 'floor'

/** Returns the page `text` with `table` between its two markers. */
export function withResults(text: string, { head, rows }: Table, conditions: string): string {
  const shown = (cells: readonly string[]): readonly string[] => cells.slice(0, head.indexOf(FIRST_OMITTED))
  const [before, after] = [text.slice(0, text.indexOf(BEGIN)), text.slice(text.indexOf(END))]
  return `${before}${BEGIN}\n\n${grid(shown(head), rows.map(shown))}\n${conditions}\n\n${after}`
}
