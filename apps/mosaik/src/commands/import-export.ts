import type { Run } from '@mosaik/cli'
import { type Collection, MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../connect.ts'
import { copyCollection } from '../data/collections/copy.ts'
import { decodeItem, unpack } from '../data/collections/items.ts'
import { type CollectionEntry, type CollectionKindName, KIND_ADAPTERS, type KindAdapter } from '../data/collections/kinds.ts'
import { checkCapacity, checkTypes } from '../data/files/check-target.ts'
import { exportLines, type Format, writeLines } from '../data/files/export.ts'
import { importEntries, importReplacing } from '../data/files/import.ts'
import { readFailure } from '../data/files/input.ts'
import { readEntries, type ReadEntries } from '../data/files/read.ts'
import type { CollectionState } from '../monitor/index.ts'
import { createScreen, progressLine } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { formatCount, plural } from '../terminal/units.ts'

export interface TransferFlags {
  readonly words: readonly string[]
  readonly format?: Format
  readonly key: string
  readonly text?: boolean
  readonly skip: number
  readonly replace?: boolean
  readonly stale?: boolean
}

/**
 * Throws `ERR_INVALID_OPTION` if `--stale` or `--replace` does not apply to the action, or if `--skip` is combined with
 * `--replace`.
 */
export function checkTransferFlags(action: string, { replace, stale, skip }: TransferFlags): void {
  if (stale === true && action !== 'export') throw new MosaikError('ERR_INVALID_OPTION', `--stale is for export, not for ${action}`)
  if (replace !== true) return
  if (action !== 'import') throw new MosaikError('ERR_INVALID_OPTION', `--replace is for import, not for ${action}`)
  if (skip > 0)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      '--skip cannot be used with --replace, which itself skips the entries that are already written; leave out --skip',
    )
}

/**
 * Implements `export --stale`. Exports the collection's current state if a majority confirms it. Otherwise exports the
 * state of the most up-to-date replica, and logs a warning.
 */
export async function exportStale(
  run: Run<TransferFlags>,
  client: NetworkClient,
  collection: CollectionState,
  secret: string | undefined,
): Promise<void> {
  const kind = collection.kind as CollectionKindName
  const secrets = secret === undefined ? [] : [secret]
  const { items, withLeased = items, staleFrom } = await copyCollection(client, collection, { secrets, stale: true, signal: run.signal })
  if (staleFrom !== undefined)
    run.logger.warn('exporting the replica on %s without confirmation by a majority; it may lack acknowledged writes', sanitize(staleFrom))
  await exportTo(run, kind, Array.from(unpack(withLeased), (item) => decodeItem(kind, item))) // prettier-ignore
}

export async function exportTo(
  { options, output, signal }: Run<TransferFlags>,
  kind: CollectionKindName,
  entries: readonly CollectionEntry[],
): Promise<void> {
  const [file] = options.words
  const format = options.format ?? (file?.toLowerCase().endsWith('.csv') === true ? 'csv' : 'jsonl')
  try {
    await writeLines(exportLines(entries, KIND_ADAPTERS[kind].fields, format), file === '-' ? undefined : file, signal)
  } catch (cause) {
    signal.throwIfAborted()
    throw new MosaikError('ERR_INVALID_OPTION', `${file ?? 'the output'} cannot be written: ${(cause as Error).message}`, { cause })
  }
  const screen = createScreen(output, options)
  if (file !== undefined && file !== '-') screen.note(`${plural(entries.length, 'entry', 'entries')} written to ${sanitize(file)}`)
}

/** Reads and checks the file to import. This step needs no connection, so mistakes in the file are reported at once. */
export async function readFor({ options, signal }: Run<TransferFlags>, kind: CollectionKindName): Promise<ReadEntries> {
  const [file = '-'] = options.words
  try {
    return await readEntries(file, { kind, key: options.key, isText: options.text === true, signal })
  } catch (cause) {
    throw readFailure(file, cause, signal)
  }
}

export async function importFrom(
  run: Run<TransferFlags>,
  { network }: NetworkClient,
  read: ReadEntries,
  kind: CollectionKindName,
  handle: Collection<unknown>,
): Promise<void> {
  const adapter = KIND_ADAPTERS[kind] as KindAdapter<Collection<unknown>>
  const { options, output, signal } = run
  const { entries, types, repeated, isWindows1252 } = read
  if (options.skip > entries.length)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `--skip is ${options.skip}, but the file has only ${plural(entries.length, 'entry', 'entries')}`,
    )
  if (options.replace === true && entries.length === 0)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `${sanitize(read.file)} has no entries, so nothing was replaced; to remove all entries, use clear`,
    )
  checkTypes(read, adapter.entries(handle), adapter.fields)
  for (const warning of read.warnings ?? []) run.logger.warn('%s', warning)
  const screen = createScreen(output, options)
  using line = progressLine(process.stderr, !output.isJson && !options.quiet)
  const progress = (done: number, total = entries.length): void => line.show(`${formatCount(done)} of ${plural(total, 'entry', 'entries')}`)
  const { clock } = network.discovery.endpoint
  const replaced = options.replace === true ? await importReplacing(handle, kind, entries, { clock, signal, progress }) : undefined
  if (replaced === undefined) {
    checkCapacity(read, handle, options.skip)
    await importEntries(handle, adapter, read, { skip: options.skip, signal, progress })
  }
  line[Symbol.dispose]()
  const written = replaced?.written ?? entries.length - options.skip
  output.value({
    written,
    ...replaced,
    types: Object.fromEntries(types),
    ...(repeated > 0 && { repeated }),
    ...(isWindows1252 && { encoding: 'windows-1252' }),
  })
  const readAs = Array.from(types, ([name, type]) => `${sanitize(name)} as ${type}`)
  if (isWindows1252) readAs.unshift('the file as Windows-1252')
  const notes = [
    `${plural(written, 'entry', 'entries')} written`,
    ...(replaced === undefined ? [] : [`${formatCount(replaced.removed)} removed`, `${formatCount(entries.length - written)} unchanged`]),
    ...(repeated > 0 ? [`${plural(repeated, 'repeated value', 'repeated values')} left out`] : []),
    ...(readAs.length > 0 ? [`read ${readAs.join(', ')}`] : []),
  ]
  screen.line(notes.join('; '))
}
