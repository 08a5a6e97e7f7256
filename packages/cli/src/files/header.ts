import { CsvParser } from './csv.ts'
import type { CsvRow } from './csv.ts'
import { invalidRecord, MAX_LINE } from './record.ts'
import type { FileRecord, RecordRules } from './record.ts'
import type { TextStream } from './text.ts'

const SEPARATORS = [',', ';', '\t', '|']
const DECLARATION = /^\s*"?sep=(.)"?[\s,;]*$/i
/**
 * Number of cells from which a row is too full to be a title.
 *
 * A CSV file may have title rows above its header. The search for the header therefore skips a row that lacks a
 * required column. But if the row is too full to be a title, the search fails with one of two errors:
 * - The header is incomplete, if the row names at least this many of the required columns.
 * - Otherwise, the header is missing, if the row has at least this many non-empty cells.
 */
const ENOUGH = 4
const MAX_TITLES = 20
/**
 * Limit on the number of characters that the search for the header reads ahead. The search may exceed it by the maximum
 * length of one row.
 */
const MAX_LOOKAHEAD = 1024 * 1024

export interface Header {
  readonly separator: string
  readonly line: number
  readonly text: string
  readonly cells: readonly string[]
}

/** A row as parsed with one candidate separator. If parsing fails, it has an error and no cells. */
interface Reading extends Header {
  readonly error?: Error
}

/**
 * Looks ahead to the row at `index`, not counting blank rows. Returns the row parsed once with each candidate
 * separator.
 */
type Peek = (index: number) => Promise<readonly Reading[]>

/**
 * Finds a table's header row and separator, without consuming the text. Returns a record with a fatal error if there is
 * no header, and undefined for a blank file.
 */
export async function findHeader(text: TextStream, rules: RecordRules): Promise<Header | FileRecord | undefined> {
  const { required = [], maxLine = MAX_LINE } = rules
  const pieces: string[] = []
  let length = 0
  const pieceAt = async (index: number): Promise<string | undefined> => {
    const next = index < pieces.length || length > MAX_LOOKAHEAD + maxLine ? undefined : await text.read()
    if (next !== undefined) pieces.push(next)
    length += next?.length ?? 0
    return pieces[index]
  }
  const peekWith = (separators: readonly string[], skipped: number): Peek => {
    const readers = separators.map((separator) => readerOf(pieceAt, separator, maxLine))
    return async (index) => {
      const readings: (Reading | undefined)[] = []
      for (const reader of readers) readings.push(await reader(skipped + index))
      return readings.filter((reading) => reading !== undefined)
    }
  }
  const [first] = await peekWith([','], 0)(0)
  const declared = DECLARATION.exec(first?.text ?? '')?.[1]
  const peek = declared === undefined ? peekWith(SEPARATORS, 0) : peekWith([...new Set([declared, ...SEPARATORS])], 1)
  const found = await (required.length > 0 ? namingHeader(peek, required) : firstHeader(peek, declared))
  text.unread(pieces)
  if (first !== undefined || length <= MAX_LOOKAHEAD + maxLine) return found
  return {
    line: 1,
    text: '',
    value: invalidRecord(`the first ${MAX_LOOKAHEAD} characters of the file are blank; remove them`),
    isFatal: true,
  }
}

function readerOf(
  pieceAt: (index: number) => Promise<string | undefined>,
  separator: string,
  maxLine: number,
): (index: number) => Promise<Reading | undefined> {
  async function* all(): AsyncGenerator<CsvRow, void, undefined> {
    const parser = new CsvParser({ separator, maxLine })
    for (let i = 0, piece: string | undefined = ''; piece !== undefined; i++) yield* parser.take((piece = await pieceAt(i)))
  }
  const rows = all()
  const readings: Reading[] = []
  return async (index) => {
    while (readings.length <= index) {
      const { value } = await rows.next()
      if (value === undefined) break
      const { line, text, cells } = value
      // A row that contains only separators counts as blank, whichever separator is being tried.
      if (/^[\s,;|"]*$/.test(text) && !(cells instanceof Error && text.length > maxLine)) continue
      readings.push({ separator, line, text, ...(cells instanceof Error ? { cells: [], error: cells } : { cells }) })
    }
    return readings[index]
  }
}

/** Finds a table's header: the first row that contains the names of all `required` columns. */
async function namingHeader(peek: Peek, required: readonly string[]): Promise<Header | FileRecord | undefined> {
  const missingIn = ({ cells }: Reading): string[] => {
    const names = new Set(cells.map((cell) => cell.trim().toLowerCase()))
    return required.filter((column) => !names.has(column.toLowerCase()))
  }
  for (let index = 0; index < MAX_TITLES; index++) {
    const readings = await peek(index)
    const [best] = readings.toSorted((a, b) => missingIn(a).length - missingIn(b).length)
    if (best === undefined) break
    const missing = missingIn(best)
    if (missing.length === 0) return best
    if (required.length - missing.length >= ENOUGH) return fatal(best, missingColumnsError(missing))
    if (readings.some((reading) => filledIn(reading) >= ENOUGH)) return fatal(best, missingColumnsError(required))
  }
  const [first] = await peek(0)
  return first && fatal(first, first.error ?? missingColumnsError(required))
}

/**
 * Uses the first row of the table as the header, skipping any title lines above it. Prefers a separator that gives the
 * header and the next row the same number of cells.
 */
async function firstHeader(peek: Peek, declared: string | undefined): Promise<Header | FileRecord | undefined> {
  const index = await countTitles(peek)
  const readings = await peek(index)
  const splitting = readings.filter(({ cells, separator }) => (declared === undefined ? cells.length > 1 : separator === declared))
  const below = splitting.length > 1 ? await peek(index + 1) : []
  const alike = splitting.filter((one) => below.some((row) => row.separator === one.separator && row.cells.length === one.cells.length))
  const [best = splitting[0] ?? readings[0]] = alike.toSorted((a, b) => b.cells.length - a.cells.length)
  return best?.error === undefined ? best : fatal(best, best.error)
}

/**
 * Counts the title rows that spreadsheets often put above a table. A title row has one non-empty cell.
 *
 * A table with a single column has such rows too. So the rows count as titles only if both of these conditions hold;
 * otherwise the result is 0:
 * - The last of them ends in empty cells, or is followed by a blank line.
 * - The two rows after it each have several non-empty cells.
 */
async function countTitles(peek: Peek): Promise<number> {
  const isWide = async (index: number): Promise<boolean> => (await peek(index)).some((reading) => filledIn(reading) > 1)
  for (let index = 0; index < MAX_TITLES && !(await isWide(index)); index++) {
    const readings = await peek(index)
    const [[row], [next]] = [readings, await peek(index + 1)]
    if (row === undefined || next === undefined) break
    const isSetOff = next.line > row.line + 1 || readings.some(({ cells }) => cells.length > 1)
    if (isSetOff && (await isWide(index + 1)) && (await isWide(index + 2))) return index + 1
    // The file is a table with one column. Stop here, because reading further ahead could block if the input is a pipe.
    if (!isSetOff && index > 0) break
  }
  return 0
}

function filledIn({ cells }: Reading): number {
  return cells.filter((cell) => cell !== '').length
}

function fatal({ line, text }: Reading, error: Error): FileRecord {
  return { line, text, value: error, isFatal: true }
}

function missingColumnsError(missing: readonly string[]): Error {
  return invalidRecord(
    `the first row must name the columns, with commas, semicolons or tabs between them; ${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`,
  )
}
