import type { Run } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import type { Collection } from '@mosaik/node'
import type { Handling, Kind } from '../collections/kinds.ts'
import { createScreen } from '../terminal/screen.ts'
import { progressLine } from '../terminal/progress.ts'
import { shown } from '../terminal/text.ts'
import { count, plural } from '../terminal/units.ts'
import { checkCapacity, checkTypes } from '../transfer/fit.ts'
import { importEntries } from '../transfer/import.ts'
import { readEntries } from '../transfer/read.ts'
import type { ReadEntries } from '../transfer/read.ts'
import { linesOf, writeLines } from '../transfer/write.ts'
import type { Format } from '../transfer/write.ts'

export interface TransferFlags {
  readonly words: readonly string[]
  readonly format?: Format
  readonly key: string
  readonly text?: boolean
  readonly skip: number
}

type Opened = { readonly handle: Collection<unknown>; readonly handling: Handling<Collection<unknown>> }

export async function exportTo({ options, output, signal }: Run<TransferFlags>, { handle, handling }: Opened): Promise<void> {
  const [file] = options.words
  const format = options.format ?? (file?.toLowerCase().endsWith('.csv') === true ? 'csv' : 'jsonl')
  const entries = [...handling.entries(handle)]
  try {
    await writeLines(linesOf(entries, handling.fields, format), file === '-' ? undefined : file, signal)
  } catch (cause) {
    signal.throwIfAborted()
    throw new MosaikError('ERR_INVALID_OPTION', `${file ?? 'the output'} cannot be written: ${(cause as Error).message}`, { cause })
  }
  const screen = createScreen(output, options)
  if (file !== undefined && file !== '-') screen.note(`${plural(entries.length, 'entry', 'entries')} written to ${shown(file)}`)
}

/** Reads and checks the file of an import. This needs no connection, so a mistake is reported at once. */
export async function readFor({ options, signal }: Run<TransferFlags>, kind: Kind): Promise<ReadEntries> {
  const [file = '-'] = options.words
  try {
    return await readEntries(file, { kind, key: options.key, isText: options.text === true, signal })
  } catch (cause) {
    signal.throwIfAborted()
    if (MosaikError.is(cause)) throw cause
    throw new MosaikError('ERR_INVALID_OPTION', `${file} cannot be read: ${(cause as Error).message}`, { cause })
  }
}

export async function importFrom(run: Run<TransferFlags>, read: ReadEntries, { handle, handling }: Opened): Promise<void> {
  const { options, output, signal } = run
  const { entries, types, repeated, isWindows1252 } = read
  if (options.skip > entries.length)
    throw new MosaikError('ERR_INVALID_OPTION', `--skip is ${options.skip}, and the file has ${plural(entries.length, 'entry', 'entries')}`)
  checkTypes(read, handling.entries(handle), handling.fields)
  checkCapacity(read, handle, options.skip)
  const screen = createScreen(output, options)
  using line = progressLine(process.stderr, !output.isJson && !options.quiet)
  const progress = (written: number): void => line.show(`${count(written)} of ${plural(entries.length, 'entry', 'entries')}`)
  await importEntries(handle, handling, read, { skip: options.skip, signal, progress })
  line[Symbol.dispose]()
  const written = entries.length - options.skip
  output.value({
    written,
    types: Object.fromEntries(types),
    ...(repeated > 0 && { repeated }),
    ...(isWindows1252 && { encoding: 'windows-1252' }),
  })
  const readAs = Array.from(types, ([name, type]) => `${shown(name)} as ${type}`)
  if (isWindows1252) readAs.unshift('the file as Windows-1252')
  const notes = [
    `${plural(written, 'entry', 'entries')} written`,
    ...(repeated > 0 ? [`${plural(repeated, 'repeated value', 'repeated values')} left out`] : []),
    ...(readAs.length > 0 ? [`read ${readAs.join(', ')}`] : []),
  ]
  screen.line(notes.join('; '))
}
