import type { SqlOptions, SqlResultSet, SqlRow, SqlValue } from '../types.ts'
import type { Outcome, ResultCell, Statement, StatementResult } from '../wire/messages.ts'
import { throwIfFailed } from './explanations.ts'

export type IntMode = NonNullable<SqlOptions['intMode']>

export const emptyResult = (): StatementResult => [[], [], [], 0, null]

/** Returns the results of a batch in libSQL's form, or throws its failure. */
export function resultSetsOf(outcome: Outcome, statements: readonly Statement[], intMode: IntMode): SqlResultSet[] {
  throwIfFailed(outcome, statements, 'batch')
  return outcome.results.map((result) => new ResultSet(result, intMode))
}

class ResultSet implements SqlResultSet {
  columns: string[]
  columnTypes: string[]
  rows: SqlRow[]
  rowsAffected: number
  lastInsertRowid: bigint | undefined

  constructor([columns, types, rows, changes, rowid]: StatementResult, intMode: IntMode) {
    this.columns = columns
    this.columnTypes = types
    this.rows = rows.map((cells) => rowOf(columns, cells, intMode))
    this.rowsAffected = changes
    this.lastInsertRowid = rowid === null ? undefined : BigInt(rowid)
  }

  toJSON(): unknown {
    const { columns, columnTypes, rowsAffected, lastInsertRowid = null } = this
    return {
      columns,
      columnTypes,
      rows: this.rows.map((row) => Array.from(row, jsonOf)),
      rowsAffected,
      lastInsertRowid: jsonOf(lastInsertRowid),
    }
  }
}

function rowOf(columns: readonly string[], cells: readonly ResultCell[], intMode: IntMode): SqlRow {
  const row = Object.defineProperty({}, 'length', { value: cells.length }) as SqlRow
  cells.forEach((cell, i) => Object.defineProperty(row, i, { value: valueOfCell(cell, intMode) }))
  columns.forEach((name, i) => {
    if (!(name in row)) row[name] = row[i] as SqlValue
    else if (!Object.hasOwn(row, name))
      Object.defineProperty(row, name, { value: row[i], enumerable: true, writable: true, configurable: true })
  })
  return row
}

function valueOfCell(cell: ResultCell, intMode: IntMode): SqlValue {
  if (cell === null || typeof cell === 'string') return cell
  if (typeof cell === 'object') return cell instanceof Uint8Array ? new Uint8Array(cell).buffer : cell[0]
  if (typeof cell === 'number' && (intMode === 'number' || !Number.isInteger(cell))) return cell
  if (intMode !== 'number') return intMode === 'bigint' ? BigInt(cell) : String(cell)
  throw new RangeError(
    `the statement has run, but its result ${cell} is too large for a number; give openSql() the option intMode: 'bigint'`,
  )
}

function jsonOf(value: SqlValue): unknown {
  if (value instanceof ArrayBuffer) return Buffer.from(value).toString('base64')
  return typeof value === 'bigint' ? String(value) : value
}
