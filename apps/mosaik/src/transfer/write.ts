import { createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import type { Entry } from '../collections/kinds.ts'
import { textOf, toJson } from '../values/json.ts'
import { cellValue, typeOf } from './cells.ts'

export const FORMATS = ['csv', 'jsonl'] as const
export type Format = (typeof FORMATS)[number]

const CHUNK = 1_000

/** Lines of a file that `readEntries` makes the same entries of. */
export function* linesOf(entries: Iterable<Entry>, fields: readonly string[], format: Format): Generator<string> {
  if (format === 'csv') yield `${fields.join(',')}\n`
  for (const entry of entries) {
    if (format === 'csv') yield `${fields.map((field) => quoted(cellText(entry[field]))).join(',')}\n`
    else yield `${JSON.stringify(Object.fromEntries(fields.map((field) => [field, toJson(entry[field])])))}\n`
  }
}

/** To a file, which appears as a whole or not at all, or to the standard output, as fast as that is read. */
export async function writeLines(lines: Iterable<string>, file: string | undefined, signal: AbortSignal): Promise<void> {
  const chunks = inChunks(lines)
  if (file === undefined) {
    return pipeline(chunks, process.stdout, { signal, end: false }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error // whoever reads it has enough, as `head` does
    })
  }
  const part = `${file}.part`
  try {
    await pipeline(chunks, createWriteStream(part), { signal })
    await rename(part, file)
  } catch (error) {
    await rm(part, { force: true })
    throw error
  }
}

function* inChunks(lines: Iterable<string>): Generator<string> {
  let chunk: string[] = []
  for (const line of lines) {
    chunk.push(line)
    if (chunk.length < CHUNK) continue
    yield chunk.join('')
    chunk = []
  }
  yield chunk.join('')
}

/** Text as it is where reading it gives the same text, whatever else is in its column; everything else as JSON, which keeps an entry in one line. */
function cellText(value: unknown): string {
  if (typeof value !== 'string') return textOf(value)
  const isPlain = value !== '' && value.trim() === value && !/[\r\n]/.test(value)
  const isText = typeOf('', [{ line: 0, text: value.replace(',', '.') }]) === 'text' && cellValue(value, 'text') === value
  return isPlain && isText ? value : JSON.stringify(value)
}

function quoted(text: string): string {
  return /[",;\t|\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
