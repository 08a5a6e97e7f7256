import { MosaikError } from '@mosaik/node'

/** One row of a table, or one JSON value. */
export interface FileRecord {
  /** Number of the line on which the record starts, counted from 1. */
  readonly line: number
  /** The record as it is written in the file. */
  readonly text: string
  /**
   * The record's content. For a table row, it is an object that maps column names to cell strings. For JSON, it is the
   * parsed value. For an invalid record, it is an `Error` that gives the reason.
   */
  readonly value: unknown
  /** True for an error after which the file cannot be read further. */
  readonly isFatal?: boolean
}

/** Options of `readRecords`. */
export interface RecordRules {
  /**
   * Columns that a table's header must name, in any letter case. Default: none. Without required columns, the header is
   * the first row after any title lines above the table.
   */
  readonly required?: readonly string[]
  /** Maps the header's cells to column names and their positions. Default: every name as it is written. May throw. */
  readonly columns?: (names: readonly string[]) => ReadonlyMap<string, number>
  /** Validates a row, and returns an error if it is invalid. Called before the number of cells is checked. */
  readonly check?: (cells: Readonly<Record<string, string>>, separator: string) => Error | undefined
  /** Maximum length of a row or a JSON value, in characters. Default 4 096. */
  readonly maxLine?: number
  /**
   * Maximum size of the file in bytes. Default: no limit. A larger file throws `ERR_TOO_LARGE`. A regular file fails
   * immediately, and a pipe fails when it reaches the limit.
   */
  readonly maxBytes?: number
  /** Whether a top-level JSON array is one record, instead of one record per item. Default false. */
  readonly keepArrays?: boolean
  /**
   * Called with the detected format before the first record. With `json-array` the records are the items of an array;
   * with `json` they are top-level values.
   */
  readonly onFormat?: (format: 'table' | 'json' | 'json-array') => void
  /**
   * Called once the encoding has been detected. It is never called for pure ASCII. `windows-1252` is only a guess, made
   * for any 8-bit text that is not UTF-8.
   */
  readonly onEncoding?: (encoding: 'utf-8' | 'utf-16' | 'windows-1252') => void
  /** Called with the first chunk of the file's bytes, before anything is decoded or checked. May throw to refuse the file. */
  readonly onStart?: (bytes: Buffer) => void
  readonly signal?: AbortSignal
}

export const MAX_LINE = 4_096

export function invalidRecord(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_RECORD', message)
}

/**
 * Returns the error for a record that contains undecodable bytes. The decoder marks such bytes with a lone surrogate.
 */
export function undecodable(): MosaikError {
  return invalidRecord('the line has bytes that are not valid in the encoding of the file; save the file as UTF-8')
}
