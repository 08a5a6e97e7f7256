/** The flags and the output that `backup` and `restore` share. */
import { Option, type Run } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import { type SavedCollection, type SavedFile, type SavedGroup, savedSize } from '../data/backup/file.ts'
import { type CollectionFilter, collectionTitle } from '../data/backup/selection.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, progressLine } from '../terminal/screen.ts'
import { formatBytes, formatCount, plural } from '../terminal/units.ts'

export const EMPTY_DATABASE =
  'the backup has no collection of the %s, so a restore leaves that unchanged; clear the collections that must match the backup'

export interface SharedFlags extends CollectionFilter {
  readonly file: string
  readonly collectionSecret: readonly string[]
  readonly groupSecret: readonly string[]
}

export type Saved = SavedCollection | SavedGroup | SavedFile

/**
 * Creates a flag that is repeated to give several values. A comma-separated list would not work, because names and
 * secrets may contain commas.
 */
const repeatable = (flags: string, description: string): Option =>
  new Option(flags, `${description}, repeatable`).argParser((word, all: readonly string[]) => [...all, word]).default([], 'none')

export const filterFlags = (): readonly Option[] => [
  repeatable('--only <name>', 'include only this collection, database or group'),
  repeatable('--exclude <name>', 'skip this collection, database or group'),
]

export const sharedFlags = (): readonly Option[] => [
  ...filterFlags(),
  repeatable('--collection-secret <text>', 'a secret that collections are defined with'),
  repeatable('--group-secret <text>', 'the key of SQLite or another group: a text that members pass to groupKey()'),
]

export function checkBinaryOutput(file: string, output: Run['output']): void {
  if (file === '-' && (output.isJson || process.stdout.isTTY))
    throw invalidOption(
      'the file name "-" writes binary data to the standard output; redirect the output to a file or pipe, and leave out --json',
    )
}

/**
 * Runs `work`, and rejects with `ERR_INTERRUPTED` if a signal such as SIGINT stops it. Without this error the command
 * would exit with code 0, and an interrupted backup or restore would look complete.
 */
export async function failIfStopped({ signal }: Run, message: string, work: () => Promise<void>): Promise<void> {
  try {
    await work()
  } catch (cause) {
    if (!signal.aborted || MosaikError.is(cause, 'ERR_INTERRUPTED')) throw cause
    throw new MosaikError('ERR_INTERRUPTED', message, { cause })
  }
}

export interface Progress extends Disposable {
  readonly show: (title: string, done: number, total: number) => void
  note(text: string): void
  /** The `detail` defaults to the size. */
  finish(saved: Saved, detail?: string): void
}

/**
 * Reports progress on stderr, with one line for each finished collection. A terminal also shows a running count for the
 * current collection.
 */
export function createProgress({ options, output }: Run): Progress {
  const line = progressLine(process.stderr, !output.isJson && !options.quiet)
  const note = (text: string): void => {
    line[Symbol.dispose]()
    createScreen(output, options).note(text)
  }
  return {
    show: (title, done, total) => line.show(`${title}: ${formatCount(done)} of ${formatCount(total)}`),
    note,
    finish: (saved, detail) => note(describeSaved(saved, detail)),
    [Symbol.dispose]: () => line[Symbol.dispose](),
  }
}

/** The `detail` defaults to the size. */
export function describeSaved(saved: Saved, detail?: string): string {
  if ('bytes' in saved) return `${collectionTitle(saved)}: ${formatBytes(saved.bytes)}`
  return `${collectionTitle(saved)}: ${plural(savedSize(saved), 'entry', 'entries')}, ${detail ?? formatBytes(saved.items.length)}`
}

export function countOf(all: readonly Pick<Saved, 'kind'>[]): string {
  const groups = all.filter(({ kind }) => kind === 'group').length
  const collections = plural(all.length - groups, 'collection')
  return groups === 0 ? collections : `${groups === all.length ? '' : `${collections} and `}${plural(groups, 'group')}`
}

export function factsOf(saved: Saved & Pick<SavedCollection, 'database'>): object {
  const { name, kind, group, version, isStale, database } = saved
  const entries = 'bytes' in saved ? 1 : savedSize(saved)
  const facts = { name, kind, group, entries, version: version.index, isStale }
  return { ...facts, ...('bytes' in saved && { bytes: saved.bytes }), ...(database && { database: database.name ?? database.id }) }
}
