/** The forms in which `mosaik sql` prints rows. No terminal or spreadsheet executes a value or a column's name. */
import type { SqlResultSet, SqlValue } from '@mosaik/sqlite'
import { type Cell, type Paint, tableOf } from '../../terminal/table.ts'
import { sanitize } from '../../terminal/text.ts'
import { safeJson } from '../files/cells.ts'
import { cellText, csvQuoted } from '../files/export.ts'
import { toJson } from '../values.ts'

const isNumeric = (value: unknown): value is number | bigint => typeof value === 'number' || typeof value === 'bigint'

function plainValue(value: SqlValue | undefined): unknown {
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) return Number(value)
  return value instanceof ArrayBuffer ? new Uint8Array(value) : value
}

/** Returns an object for each row. A repeated column gets a number, as in `id:1`. */
export function jsonRows({ columns, rows }: SqlResultSet): object[] {
  const names = new Set<string>()
  for (const column of columns) {
    let name = column
    for (let n = 1; names.has(name); n++) name = `${column}:${n}`
    names.add(name)
  }
  return rows.map((row) => Object.fromEntries(Array.from(names, (name, i) => [name, toJson(plainValue(row[i]))])))
}

export function csvRows({ columns, rows }: SqlResultSet): string[] {
  // Readers skip an empty line, which a single NULL would give.
  return [columns, ...rows].map((row) => Array.from<SqlValue, string>(row, csvCell).join(',') || '""')
}

function csvCell(value: SqlValue): string {
  if (value === null) return ''
  return typeof value === 'bigint' ? String(value) : csvQuoted(cellText(plainValue(value), false))
}

export function tableRows({ columns, rows }: SqlResultSet, paint: Paint): readonly string[] {
  if (rows.length === 0) return [columns.map(shownText).join('  ')]
  const titles = columns.map((name, i) => ({
    title: shownText(name),
    ...(rows.some((row) => isNumeric(row[i])) && { align: 'right' as const }),
  }))
  const cells = rows.map((row) => Array.from(row, tableCell))
  return tableOf(titles, cells, Infinity, paint)
}

function tableCell(value: SqlValue): Cell | string {
  if (value === null) return { text: 'NULL', colour: 'gray' }
  if (value instanceof ArrayBuffer) return `x'${new Uint8Array(value).toHex()}'`
  return isNumeric(value) ? String(value) : shownText(value)
}

function shownText(text: string): string {
  return text === '' || text === 'NULL' || sanitize(text).trim() !== text ? safeJson(JSON.stringify(text)) : text
}
