import type { CollectionEntry } from '@mosaik/collections/internal'
import { toJson } from '../values.ts'
import { isPlainText, safeJson, safeJsonCell } from './cells.ts'
import { EXPIRES } from './lifetimes.ts'
import { writeOutput } from './output.ts'

export const FORMATS = ['csv', 'jsonl'] as const
export type Format = (typeof FORMATS)[number]

/** Number of characters of the export that are buffered before they are written out. */
const CHUNK = 65_536

/** Yields the lines of an export file. Importing that file with `readEntries` gives the same entries back. */
export function* exportLines(entries: readonly CollectionEntry[], fields: readonly string[], format: Format): Generator<string> {
  if (format === 'jsonl') {
    for (const entry of entries) {
      const line = { ...Object.fromEntries(fields.map((field) => [field, toJson(entry[field])])), [EXPIRES]: expiryOf(entry) }
      yield `${safeJson(JSON.stringify(line))}\n`
    }
    return
  }
  // Find the columns that contain a number, a boolean or null. In such a column, text must be written as a JSON string,
  // with quotes, or the other values would lose their type.
  //
  // The reason is that an import reads a whole column as text if it finds any plain text in it. For example, a column
  // with the cells `abc` and `7` would come back as the strings "abc" and "7".
  const hasLiterals = fields.map((field) => entries.some((entry) => isLiteral(entry[field])))
  const hasExpiry = entries.some((entry) => 'expiresAt' in entry)
  yield `${fields.join(',')}${hasExpiry ? `,${EXPIRES}` : ''}\n`
  for (const entry of entries) {
    const cells = fields.map((field, i) => csvQuoted(cellText(entry[field], hasLiterals[i] === true)))
    yield `${cells.join(',')}${hasExpiry ? `,${expiryOf(entry) ?? ''}` : ''}\n`
  }
}

function expiryOf({ expiresAt }: CollectionEntry): string | undefined {
  return expiresAt === undefined ? undefined : new Date(expiresAt as number).toISOString()
}

/** Writes lines to a file, which is replaced atomically, or to the standard output, with backpressure. */
export async function writeLines(lines: Iterable<string>, file: string | undefined, signal: AbortSignal): Promise<void> {
  await writeOutput(inChunks(lines), file, { signal }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error // EPIPE means that the reader stopped early, as `head` does
  })
}

function* inChunks(lines: Iterable<string>): Generator<string> {
  let chunk = ''
  for (const line of lines) {
    chunk += line
    if (chunk.length < CHUNK) continue
    yield chunk
    chunk = ''
  }
  yield chunk
}

function isLiteral(value: unknown): boolean {
  return value === null || typeof value === 'boolean' || typeof value === 'number'
}

export function cellText(value: unknown, hasLiterals: boolean): string {
  if (typeof value === 'string' && !hasLiterals && isPlainText(value)) return value
  // Use exponent notation for an integer beyond 2^53. If it were written as plain digits, an import would mistake it
  // for an id and read it as text.
  if (typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value)) return value.toExponential()
  return safeJsonCell(JSON.stringify(toJson(value)))
}

export function csvQuoted(text: string): string {
  return /[",;|]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
