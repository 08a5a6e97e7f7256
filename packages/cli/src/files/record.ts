import { MosaikError } from '@mosaik/node'

/** One row of a table, or one JSON value. */
export interface FileRecord {
  /** Line in which the record begins, from 1. */
  readonly line: number
  /** The record as it is written in the file. */
  readonly text: string
  /** A row's cells as text, by column name; or the JSON value; or an `Error` that says why the record is invalid. */
  readonly value: unknown
  /** True for an error after which the file cannot be read further. */
  readonly isFatal?: boolean
}

export interface RecordRules {
  /** Columns that a table's header must name, in any letter case. Default: none; the header is then the first row that is not a title. */
  readonly required?: readonly string[]
  /** Maps the header's cells to column names and their positions. Default: every name as it is written. May throw. */
  readonly columns?: (names: readonly string[]) => ReadonlyMap<string, number>
  /** Returns the error of an invalid row. Called before the row's cells are counted. */
  readonly check?: (cells: Readonly<Record<string, string>>, separator: string) => Error | undefined
  /** Most characters of a row or a JSON value. Default 4 096. */
  readonly maxLine?: number
  /** Most bytes of the file. Default: no limit. A larger file throws `ERR_TOO_LARGE`: a regular file at once, a pipe at the limit. */
  readonly maxBytes?: number
  /** Whether a top-level JSON array is one record, instead of one record per item. Default false. */
  readonly keepArrays?: boolean
  /** Called before the first record. `json-array`: the records are the items of an array. `json`: they are top-level values. */
  readonly onFormat?: (format: 'table' | 'json' | 'json-array') => void
  /** Called when the encoding is known, so never for ASCII. `windows-1252` is a guess: it stands for all 8-bit text that is not UTF-8. */
  readonly onEncoding?: (encoding: 'utf-8' | 'utf-16' | 'windows-1252') => void
  readonly signal?: AbortSignal
}

export const MAX_LINE = 4_096

export function invalidRecord(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_RECORD', message)
}

/** The error for text with a lone surrogate, which is how the decoder marks bytes that it cannot decode. */
export function undecodable(): MosaikError {
  return invalidRecord('the line has bytes that do not fit the encoding of the file; save the file as UTF-8')
}
