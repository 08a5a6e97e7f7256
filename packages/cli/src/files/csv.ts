import { invalidRecord } from './record.ts'

/** A row of a table. It spans several lines where a quoted cell contains line breaks. */
export interface CsvRow {
  /** Number of the row's first line, starting at 1. */
  readonly line: number
  readonly text: string
  /**
   * The cells, or an error if the row is invalid. Quotes around a cell are removed, and so is white space outside the
   * quotes.
   */
  readonly cells: readonly string[] | Error
  /** False if the file ends without a line break after this row. */
  readonly isEnded: boolean
}

export interface Dialect {
  readonly separator: string
  /** Maximum length of a row in characters. */
  readonly maxLine: number
  /** Number of cells in the header. Undefined while the header is not known. */
  readonly width?: number
}

/**
 * The parser's state within a cell. Two of the states need explaining:
 * - `quote`: the parser has just read a quote character inside a quoted cell. That character closes the cell, unless a
 *   second quote follows.
 * - `skip`: the line was reported as invalid, and the parser is discarding the rest of it.
 */
type State = 'start' | 'plain' | 'quoted' | 'quote' | 'closed' | 'skip'

const [LF, CR, QUOTE] = [10, 13, 34]
const LINE_END = /\r\n?|\n/
const UNCLOSED = 'a quote is not closed'
const MISMATCHED = 'the quotes do not match; inside a quoted cell, write each quote as ""'

/**
 * Parses CSV (RFC 4180) as a stream, in linear time. It differs from the csv-parse package in two ways:
 * - It returns a row as soon as the row's line ends, which is needed for reading from a pipe.
 * - It continues after an error. An unclosed quote invalidates only its own line, and the following lines are parsed
 *   again as rows of their own.
 */
export class CsvParser {
  readonly #dialect: Dialect
  readonly #separator: number
  /** Stack of text chunks that have not been parsed yet. The last element is parsed next. */
  readonly #pending: string[] = []
  #state: State = 'start'
  #line = 1
  /**
   * State of the row being parsed. `#text` is its text from earlier chunks. `#cuts` holds the offsets of its
   * separators, and `#breaks` counts its line breaks.
   */
  #text = ''
  #cuts: number[] = []
  #breaks = 0
  #isAfterReturn = false

  constructor(dialect: Dialect) {
    this.#dialect = dialect
    this.#separator = dialect.separator.charCodeAt(0)
  }

  /**
   * Parses the next chunk of the file, and yields the non-blank rows that end in it. Pass undefined at the end of the
   * file.
   */
  *take(piece: string | undefined): Generator<CsvRow, void, undefined> {
    if (piece !== undefined) this.#pending.push(piece)
    for (;;) {
      const next = this.#pending.pop()
      if (next === undefined && (piece !== undefined || this.#text === '')) return
      const row = next === undefined ? this.#finish('') : this.#scan(next)
      if (row !== undefined && (row.cells instanceof Error || row.cells.some((cell) => cell !== ''))) yield row
    }
  }

  /** Parses a chunk of text up to the end of a row or an error. The rest of the chunk is queued for the next call. */
  #scan(piece: string): CsvRow | undefined {
    const { maxLine, width = Infinity } = this.#dialect
    for (let i = 0; i < piece.length; i++) {
      const code = piece.charCodeAt(i)
      const isSecondHalf = code === LF && this.#isAfterReturn
      this.#isAfterReturn = code === CR
      if (code === LF || code === CR) {
        if (this.#state !== 'quoted') return this.#endLine(piece, i, isSecondHalf)
        if (!isSecondHalf) this.#breaks++
      }
      if (this.#state === 'skip') continue
      const offset = this.#text.length + i
      const isMismatched = !this.#step(code, offset)
      // Detect an unclosed quote early, because it makes one row swallow the following lines. A row that spans several
      // lines is rejected once it has twice as many separators (`#cuts`) as the header has cells (`width`).
      //
      // After a rejection, the parser goes back to the row's second line and parses the swallowed lines again.
      // Rejecting early keeps that repeated work small.
      if (!isMismatched && offset < maxLine && (this.#breaks === 0 || this.#cuts.length < 2 * width)) continue
      return this.#fail(piece, i, isMismatched ? MISMATCHED : `the row has more than ${maxLine} characters`)
    }
    if (this.#state !== 'skip') this.#text += piece
    return undefined
  }

  /** Advances the state by one character. Returns false for a character that must not follow a closing quote. */
  #step(code: number, offset: number): boolean {
    const state = this.#state
    if (state === 'quoted') {
      if (code === QUOTE) this.#state = 'quote'
    } else if (code === this.#separator) {
      this.#cuts.push(offset)
      this.#state = 'start'
    } else if (state === 'plain') return true
    else if (code === QUOTE && state !== 'closed') this.#state = 'quoted'
    else if (isSpace(code)) this.#state = state === 'start' ? 'start' : 'closed'
    else if (state === 'start') this.#state = 'plain'
    else return false
    return true
  }

  #endLine(piece: string, at: number, isSecondHalf: boolean): CsvRow | undefined {
    this.#pending.push(piece.slice(at + 1))
    if (isSecondHalf) return undefined
    if (this.#state !== 'skip') this.#text += piece.slice(0, at)
    return this.#finish(piece.charAt(at))
  }

  /** Completes the current row. `lineEnd` is the line break just read, or empty at the end of the file. */
  #finish(lineEnd: string): CsvRow {
    if (this.#state === 'quoted' || (this.#breaks > 0 && this.#hasSwallowedRows())) return this.#unclosed(lineEnd)
    const [line, text] = [this.#line, this.#text]
    const cells: string[] = []
    let from = 0
    for (const cut of [...this.#cuts, text.length]) {
      const cell = text.slice(from, cut).trim()
      cells.push(cell.charCodeAt(0) === QUOTE ? cell.slice(1, -1).replaceAll('""', '"') : cell)
      from = cut + 1
    }
    this.#reset(this.#breaks + 1)
    // Decide whether a quote inside an unquoted cell makes the row invalid. Such a quote is normally just text, as in
    // `12" pipe`. The row is reported as having an unclosed quote only if it has both an odd number of quotes and the
    // wrong number of cells.
    const isStray = cells.length !== (this.#dialect.width ?? cells.length) && text.split('"').length % 2 === 0
    return { line, text, cells: isStray ? invalidRecord(UNCLOSED) : cells, isEnded: lineEnd !== '' }
  }

  /**
   * Returns true if an unclosed quote seems to have pulled later rows into the current row. Both of these must hold:
   * - The current row has the wrong number of cells.
   * - One of its lines after the first has enough cells to be a row by itself.
   */
  #hasSwallowedRows(): boolean {
    const { separator, width } = this.#dialect
    if (width === undefined || this.#cuts.length + 1 === width) return false
    return this.#text.split(LINE_END).some((line, i) => i > 0 && line.split(separator).length >= width)
  }

  #fail(piece: string, at: number, message: string): CsvRow {
    this.#pending.push(piece.slice(at + 1))
    this.#text += piece.slice(0, at + 1)
    if (this.#breaks > 0) return this.#unclosed('')
    const row = { line: this.#line, text: this.#text, cells: invalidRecord(message), isEnded: true }
    this.#reset(0)
    this.#state = 'skip'
    return row
  }

  /**
   * Recovers from a quote that was never closed, and that has therefore pulled the following lines into the current
   * row. Returns only the row's first line, marked as invalid. The following lines are put back, to be parsed again as
   * rows of their own.
   */
  #unclosed(lineEnd: string): CsvRow {
    const end = this.#text.search(LINE_END)
    const row = {
      line: this.#line,
      text: end === -1 ? this.#text : this.#text.slice(0, end),
      cells: invalidRecord(UNCLOSED),
      isEnded: true,
    }
    if (end !== -1) this.#pending.push(this.#text.slice(end) + lineEnd)
    this.#reset(0)
    this.#state = 'skip'
    this.#isAfterReturn = false
    return row
  }

  #reset(lines: number): void {
    this.#line += lines
    this.#state = 'start'
    this.#text = ''
    this.#cuts = []
    this.#breaks = 0
  }
}

/** Returns true for the characters that `trim` removes. */
function isSpace(code: number): boolean {
  return (code <= 32 || code >= 0xa0) && /\s/.test(String.fromCharCode(code))
}
