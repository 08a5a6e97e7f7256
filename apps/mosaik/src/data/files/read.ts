import { type FileRecord, readRecords, type RecordRules } from '@mosaik/cli/files'
import { type CollectionKindName, KIND_ADAPTERS } from '../collections/kinds.ts'
import { type Checked, checkEntries, checkImportLimits } from './check.ts'
import type { ColumnType, TableRow } from './columns.ts'
import { tableDoubts } from './doubts.ts'
import { fromRecords, fromWholeMap, isWholeMap } from './from-json.ts'
import { checkHeader, fromTable } from './from-table.ts'
import { MAX_INPUT_LINE } from './input.ts'
import { LineError } from './line-error.ts'
import type { EntryShape } from './shape.ts'

export interface ReadEntries extends Checked {
  readonly file: string
  /** The inferred type of each column of a CSV file. Empty for a JSON file. */
  readonly types: ReadonlyMap<string, ColumnType>
  /** True if the file is not Unicode and was decoded as Windows-1252, which is only a guess. */
  readonly isWindows1252: boolean
  readonly warnings?: readonly string[]
}

export interface ReadRules {
  readonly kind: CollectionKindName
  /** Name of the column or JSON field with the keys. */
  readonly key: string
  /** Whether to read all cells of a table as text, even those that look like numbers. */
  readonly isText: boolean
  readonly signal: AbortSignal
}

const MAX_BYTES = 512 * 1024 * 1024

/** The parsed contents of a file: `rows` for a table, `records` for JSON. */
interface Contents {
  format?: Parameters<NonNullable<RecordRules['onFormat']>>[0]
  isWindows1252: boolean
  names: readonly string[]
  separator: string
  readonly rows: TableRow[]
  readonly records: FileRecord[]
}

/**
 * Reads and checks all entries of a file. The name `-` means standard input.
 *
 * Throws `ERR_BAD_LINE` for an invalid line, and `ERR_TOO_LARGE` for a file above 512 MiB. Also throws file system
 * errors and `AbortError`.
 */
export async function readEntries(file: string, rules: ReadRules): Promise<ReadEntries> {
  const { kind, key, isText } = rules
  const shape = { fields: KIND_ADAPTERS[kind].fields, key }
  try {
    const contents = await contentsOf(file, shape, rules)
    const { format, records, isWindows1252 } = contents
    if (format === 'table') {
      const { types, found } = fromTable(contents, shape, isText)
      const warnings = tableDoubts(isText ? [] : contents.names, contents.rows, types)
      return { file, types, isWindows1252, warnings, ...checkEntries(found, kind) }
    }
    const only = format === 'json' && records.length === 1 && !/\.(?:jsonl|ndjson)$/i.test(file) ? records[0] : undefined
    const found = kind === 'map' && only !== undefined && isWholeMap(only.value, shape) ? fromWholeMap(only) : fromRecords(records, shape)
    return { file, types: new Map(), isWindows1252, ...checkEntries(found, kind) }
  } catch (error) {
    throw error instanceof LineError ? error.in(file) : error
  }
}

async function contentsOf(file: string, { fields, key }: EntryShape, { kind, signal }: ReadRules): Promise<Contents> {
  const contents: Contents = { isWindows1252: false, names: [], separator: ',', rows: [], records: [] }
  const { rows, records } = contents
  const rules: RecordRules = {
    required: fields.includes('key') ? [key] : [],
    maxLine: MAX_INPUT_LINE,
    maxBytes: MAX_BYTES,
    keepArrays: kind === 'cell' || kind === 'once',
    signal,
    // Identify each column by its position instead of its name, so that columns without a name are read too.
    columns: (cells) => {
      contents.names = cells.map((cell) => cell.trim())
      checkHeader(contents.names)
      return new Map(cells.map((_, place) => [String(place), place]))
    },
    check: (_, separator) => void (contents.separator = separator),
    onFormat: (format) => void (contents.format = format),
    onEncoding: (encoding) => void (contents.isWindows1252 = encoding === 'windows-1252'),
  }
  for await (const record of readRecords(file, rules)) {
    const { line, text, value } = record
    if (value instanceof Error) throw new LineError(record, value.message)
    checkImportLimits(record, rows.length + records.length)
    if (contents.format === 'table') rows.push({ line, text, cells: Object.values(value as Record<string, string>) })
    else records.push(record)
  }
  return contents
}
