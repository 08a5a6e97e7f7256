import { jsonLines, jsonValues } from './json.ts'
import { MAX_LINE, notText } from './record.ts'
import type { FileRecord, RecordRules } from './record.ts'
import { tableRecords } from './table.ts'
import { TextStream } from './text.ts'

/** Maximum number of characters read to detect the format. */
const MAX_START = 65_536
/**
 * Matches the start of a binary file, such as a workbook, an archive or a compressed file. These have a control
 * character among their first four characters.
 */
const BINARY = /^[^]{0,3}(?!\t)\p{Cc}/u
const ARRAY = /^\[\s*(?:[[{\]"]|$|(?:-?\d[\d.eE+-]*|true|false|null)\s*(?:,|\]\s*$|$))/
const OBJECT = /^\{\s*(?:["}]|$)/
/** Matches a line of JSON that continues on the next line. */
const CONTINUED = /[,{[]\s*$/
const JSON_LINES_NAME = /\.(?:jsonl|ndjson)$/i
const JSON_NAME = /\.json$/i

/**
 * Yields the records of a file of any size, in order. The file name `-` means standard input. Records from a pipe are
 * yielded as they arrive.
 *
 * The file is read as JSON if its name or its first line indicates JSON. Otherwise it is read as a table.
 *
 * Throws `ERR_INVALID_RECORD` if the bytes are not valid in the encoding. A regular file then yields no record, and a pipe only those that
 * have arrived earlier. Throws `ERR_TOO_LARGE` if the file exceeds `maxBytes`. Also throws file system errors and `AbortError`.
 */
export async function* readRecords(file: string, rules: RecordRules = {}): AsyncGenerator<FileRecord, void, undefined> {
  const { maxLine = MAX_LINE, keepArrays = false, onFormat } = rules
  await using stream = new TextStream(file, rules)
  const [first = ''] = await peekLines(stream, 1)
  if (BINARY.test(first)) {
    yield { line: 1, text: '', value: notText('the file is not text', rules.encoding), isFatal: true }
  } else if (!ARRAY.test(first) && !OBJECT.test(first) && !JSON_NAME.test(file) && !JSON_LINES_NAME.test(file)) {
    onFormat?.('table')
    yield* tableRecords(stream, rules)
  } else if (await hasValuePerLine(file, first, stream)) {
    onFormat?.('json')
    yield* jsonLines(stream, maxLine)
  } else {
    onFormat?.(first.startsWith('[') && !keepArrays ? 'json-array' : 'json')
    yield* jsonValues(stream, maxLine, keepArrays)
  }
}

async function hasValuePerLine(file: string, first: string, stream: TextStream): Promise<boolean> {
  const isNamedSo = JSON_LINES_NAME.test(file)
  const isCut = first.length >= MAX_START
  if (!first.startsWith('[')) return isCut ? !JSON_NAME.test(file) : isJson(first) || !(CONTINUED.test(first) || JSON_NAME.test(file))
  // Decide how to read a file that starts with an array of objects (`hasObjects`).
  // - Normally each object in the array is one record, so the file is not read line by line. That holds even if more
  //   arrays follow, as in paginated output. It also holds if the name does not end in `.json`, because programs write
  //   such arrays under any name.
  // - If the file's name indicates JSON Lines (`isNamedSo`), each line may instead be one record that happens to be an
  //   array. The checks below decide that.
  const hasObjects = /^\[\s*(?:\{|\]|$)/.test(first)
  if (hasObjects && !isNamedSo) return false
  if (isCut) return isNamedSo && !hasObjects
  return isJson(first) && ((isNamedSo && !hasObjects) || (await peekLines(stream, 2)).length > 1)
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Returns up to `count` lines that are not blank, without consuming them. Removes a byte order mark. */
async function peekLines(stream: TextStream, count: number): Promise<readonly string[]> {
  let read = ''
  let lines: string[] = []
  // Read until `lines` has `count + 1` elements. The last element may be an unfinished line, so one extra element is
  // needed to be sure of `count` complete lines.
  while (lines.length <= count && read.length < 2 * MAX_START) {
    const piece = await stream.read()
    if (piece === undefined) break
    read += piece
    lines = read.trimStart().split(/[\r\n]\s*/, count + 1)
  }
  stream.unread([read.replace(/^\uFEFF/, '')])
  return lines.filter((line) => line !== '').slice(0, count)
}
