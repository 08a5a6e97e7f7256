import type { SqlOptions, SqlResultSet, SqlRow, SqlValue } from '../types.ts'
import { type Outcome, realOf, type ResultCell, type Statement, type StatementResult } from '../wire/messages.ts'
import { throwIfFailed } from './explanations.ts'

export type IntMode = NonNullable<SqlOptions['intMode']>
/** How a client returns rows: as objects with this type of integers, or as the `cells` of a {@link CellResultSet}. */
export type RowForm = IntMode | 'cells'

/** A result for a caller that only encodes it. Its `rows` are empty. */
export interface CellResultSet extends SqlResultSet {
  readonly cells: readonly ResultCell[][]
}

export const emptyResult = (): StatementResult => ({ columns: [], types: [], rows: [], changes: 0, rowid: null })

/** Returns the results of a batch in libSQL's form, or throws its failure. */
export function resultSetsOf(outcome: Outcome, statements: readonly Statement[], form: RowForm): SqlResultSet[] {
  throwIfFailed(outcome, statements, 'batch')
  return outcome.results.map((result) =>
    form === 'cells' ? Object.assign(new ResultSet(result, []), { cells: result.rows }) : new ResultSet(result, rowsOf(result, form)),
  )
}

class ResultSet implements SqlResultSet {
  columns: string[]
  columnTypes: string[]
  rows: SqlRow[]
  rowsAffected: number
  lastInsertRowid: bigint | undefined

  constructor({ columns, types, changes, rowid }: StatementResult, rows: SqlRow[]) {
    this.columns = [...columns]
    this.columnTypes = [...types]
    this.rows = rows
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

const rowsOf = ({ columns, rows }: StatementResult, intMode: IntMode): SqlRow[] => rows.map((cells) => rowOf(columns, cells, intMode))

/** As in libSQL, a row is a plain object whose positions are not enumerable. Defining those is most of a large result's cost. */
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
  if (typeof cell === 'object') return cell instanceof Uint8Array ? new Uint8Array(cell).buffer : realOf(cell)
  if (typeof cell === 'number' && (intMode === 'number' || !Number.isInteger(cell))) return cell
  if (intMode !== 'number') return intMode === 'bigint' ? BigInt(cell) : String(cell)
  throw new RangeError(
    `the statement has run, but its result ${cell} is too large for a number; pass the option intMode: 'bigint' to openSql()`,
  )
}

function jsonOf(value: SqlValue): unknown {
  if (value instanceof ArrayBuffer) return new Uint8Array(value).toBase64()
  return typeof value === 'bigint' ? String(value) : value
}
