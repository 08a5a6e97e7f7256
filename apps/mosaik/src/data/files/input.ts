/** The limits and messages that all commands share when they read a file or the standard input. */
import { fstatSync } from 'node:fs'
import type { Run } from '@mosaik/cli'
import { type FileRecord, readLines, readText, type RecordRules } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/node'
import { sanitize } from '../../terminal/text.ts'
import { valueOf } from '../values.ts'

/**
 * Maximum length of a row, line or JSON value, in characters. It allows for the largest possible entry, even if JSON
 * escapes each of its bytes as six characters.
 */
export const MAX_INPUT_LINE: number = 128 * 1024 * 1024
/** Number of characters of a regular file that are checked before any of their values is sent. */
const CHECKED_AHEAD = 16 * 1024 * 1024

type Reading = Pick<Run, 'signal' | 'logger'>

export function inputName(file: string): string {
  return file === '-' ? 'the standard input' : sanitize(file)
}

/** Returns the error to throw for a failed read. An error of the file system becomes `ERR_INVALID_OPTION`. */
export function readFailure(file: string, cause: unknown, signal: AbortSignal): unknown {
  if (signal.aborted) return signal.reason
  if (MosaikError.is(cause)) return cause
  return new MosaikError('ERR_INVALID_OPTION', `${inputName(file)} cannot be read: ${(cause as Error).message}`, { cause })
}

/** Reads all of the standard input as text. */
export function inputText(run: Reading): Promise<string> {
  return readText('-', rulesOf(run))
}

/**
 * Yields the lines of the standard input as values, and skips blank lines. A sent value cannot be taken back, so the
 * lines that are at hand are checked first. Throws `ERR_INVALID_DATUM`, which says how far the input was sent.
 */
export async function* inputValues(run: Reading): AsyncGenerator<unknown> {
  const ahead = fstatSync(0).isFile() ? CHECKED_AHEAD : 0
  const values: unknown[] = []
  let [length, sentLines] = [0, 0]
  try {
    for await (const lines of readLines('-', rulesOf(run))) {
      for (const line of lines) {
        values.push(lineValue(line, sentLines))
        length += line.text.length
      }
      if (length < ahead) continue
      yield* values.splice(0)
      length = 0
      sentLines = lines.at(-1)?.line ?? sentLines
    }
  } catch (cause) {
    throw readFailure('-', cause, run.signal)
  }
  yield* values
}

function lineValue({ line, text, value }: FileRecord, sentLines: number): unknown {
  try {
    if (value instanceof Error) throw value
    return valueOf(text)
  } catch (cause) {
    const sent = sentLines === 0 ? 'nothing was sent' : `the input was sent up to line ${sentLines}`
    throw new MosaikError('ERR_INVALID_DATUM', `line ${line}: ${(cause as Error).message}. Each line is one value; ${sent}`, { cause })
  }
}

function rulesOf({ signal, logger }: Reading): RecordRules {
  return {
    signal,
    maxLine: MAX_INPUT_LINE,
    onEncoding: (encoding) => {
      if (encoding === 'windows-1252')
        logger.warn('the input is not Unicode, so it is read as Windows-1252; convert any other encoding to UTF-8')
    },
  }
}
