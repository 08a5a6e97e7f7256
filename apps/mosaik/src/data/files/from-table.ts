import { NUMBER } from './cells.ts'
import { cellValue, type ColumnType, type CsvColumn, type TableRow, typeOf } from './columns.ts'
import { EXPIRES, expiryAt } from './lifetimes.ts'
import { excerpt, LineError } from './line-error.ts'
import { type EntryShape, findName, isWrapped, type LocatedEntry } from './shape.ts'

export interface CsvTable {
  /** Cells of the header. A column without a name has the empty string. */
  readonly names: readonly string[]
  readonly separator: string
  readonly rows: readonly TableRow[]
}

/** What the user has stated about the cells of a table. */
export interface CellRules {
  /** Whether to read all cells as text, even those that look like numbers. */
  readonly isText: boolean
  /** Whether a comma in a number is a decimal mark, even where it could mean something else. */
  readonly hasDecimalComma?: boolean
}

/** Throws if the first row does not look like a header, or if it repeats a name. */
export function checkHeader(names: readonly string[]): void {
  if (names.every((name) => name === '' || NUMBER.test(name)))
    throw new Error('the first row must name the columns, but has only numbers; add a header row, such as "value"')
  const client = new Set<string>()
  for (const name of names) {
    if (name !== '' && client.has(name)) throw new Error(`the column ${excerpt(name)} appears twice; rename or remove one`)
    client.add(name)
  }
}

/**
 * Converts the rows of a CSV table to collection entries. Returns the entries as the iterable `found`, and the type of
 * each column as `types`.
 *
 * The header alone determines which columns form which part of an entry, such as its key. All cells of a column are
 * read as the same type. Both this function and iterating over `found` can throw a `LineError`.
 */
export function fromTable(
  table: CsvTable,
  shape: EntryShape,
  { isText, hasDecimalComma = false }: CellRules,
): { readonly types: ReadonlyMap<string, ColumnType>; readonly found: Iterable<LocatedEntry> } {
  checkUnnamed(table)
  const { separator, rows } = table
  const expiry = shape.hasLifetimes ? table.names.indexOf(findName(table.names, EXPIRES) ?? EXPIRES) : -1
  const names = table.names.filter((name, place) => name !== '' && place !== expiry)
  const parts = partsOf(names, shape)
  const isExport = names.every((name) => shape.fields.includes(name.toLowerCase()))
  const columns = table.names
    .map((name, place): CsvColumn => ({ name, place, separator, isExport, hasDecimalComma, isKey: name === parts.get('key') }))
    .filter(({ name, place }) => name !== '' && place !== expiry)
  const types = new Map(columns.map((column) => [column.name, isText ? 'text' : typeOf(column, rows)]))
  const read = (row: TableRow, column: CsvColumn): unknown =>
    isText ? row.cells[column.place] : cellValue(row, column, types.get(column.name) ?? 'text')
  const own = shape.fields.flatMap((field) =>
    parts.has(field) ? [{ field, column: columns.find(({ name }) => name === parts.get(field)) }] : [],
  )
  const rest = columns.filter((column) => !own.some((part) => part.column === column))
  function* found(): Generator<LocatedEntry> {
    for (const row of rows) {
      // Reject a row that has no separator at all. It is probably a footer or a comment, or it uses a different
      // separator. Other rows may omit their trailing cells.
      if (names.length > 1 && row.text?.includes(separator) === false)
        throw new LineError(row, `the row has 1 cell, but the header has ${table.names.length}; add the missing cells, or remove the row`)
      const entry: Record<string, unknown> = {}
      for (const { field, column } of own) {
        const isEmpty = column === undefined || (row.cells[column.place] === '' && !(isText && field === 'value'))
        if (isEmpty && field !== 'index') throw new LineError(row, `${parts.get(field)} is missing`)
        if (!isEmpty) entry[field] = field === 'index' && isText ? Number(read(row, column)) : read(row, column)
      }
      if (!parts.has('value'))
        entry['value'] = Object.fromEntries(
          rest.map((column) => [column.name, read(row, column)]).filter(([, value]) => value !== undefined),
        )
      yield { place: row, entry: Object.assign(entry, expiryAt(row, row.cells[expiry]?.trim())) }
    }
  }
  return { types, found: found() }
}

/**
 * Maps each field of an entry (such as `key` or `value`) to the column that supplies it. If there is no `value` column,
 * the value is an object built from the remaining columns.
 */
function partsOf(names: readonly string[], shape: EntryShape): ReadonlyMap<string, string> {
  const { fields, key } = shape
  if (!fields.includes('key')) {
    const own = new Map(names.map((name) => [name.toLowerCase(), name]))
    return own.size === names.length && isWrapped([...own.keys()], shape) ? own : new Map()
  }
  const parts = new Map([['key', findName(names, key) ?? key]])
  if (fields.includes('priority')) parts.set('priority', findName(names, 'priority') ?? 'priority')
  const used = new Set(parts.values())
  const [only = 'value', ...others] = names.filter((name) => !used.has(name))
  return others.length === 0 ? parts.set('value', only) : parts
}

/**
 * Checks that unnamed columns are empty, because their data would not be imported. The first column is exempt if it
 * holds row numbers, as in files from pandas and R.
 */
function checkUnnamed({ names, rows }: CsvTable): void {
  for (const [place, name] of names.entries()) {
    const row = name === '' ? rows.find(({ cells }) => cells[place] !== '') : undefined
    const first = row?.cells[place] === '0' ? 0 : 1
    if (row === undefined || (place === 0 && rows.every(({ cells }, i) => cells[0] === String(first + i)))) continue
    throw new LineError(row, `cell ${place + 1} is filled, but its column has no name; name the column in the header, or remove it`)
  }
}
