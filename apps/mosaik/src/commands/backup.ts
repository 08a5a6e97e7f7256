import { stat } from 'node:fs/promises'
import { Argument, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import { streamBytes } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { type Backup, encodeBackup, readBackup, type SavedCollection, type SavedGroup, savedSize } from '../data/backup/file.ts'
import { adviceOn, titlesOf } from '../data/backup/left-out.ts'
import { restoreCollections } from '../data/backup/restore.ts'
import { saveCollections, type SaveOptions } from '../data/backup/save.ts'
import { type CollectionFilter, collectionTitle, matches, select } from '../data/backup/selection.ts'
import { inputName, readFailure } from '../data/files/input.ts'
import { writeOutput } from '../data/files/output.ts'
import { invalidOption } from '../errors.ts'
import { CONFLICT_STEPS } from '../monitor/advice.ts'
import { createScreen, progressLine } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { formatBytes, formatCount, plural } from '../terminal/units.ts'

interface Flags extends CollectionFilter {
  readonly file: string
  readonly collectionSecret: readonly string[]
}
type BackupFlags = Flags & { readonly stale?: boolean; readonly groupSecret: readonly string[] }
type Saved = SavedCollection | SavedGroup
type RestoreFlags = Flags & {
  readonly replace?: boolean
  readonly check?: boolean
  readonly database?: string
  readonly standalone?: boolean
}

const CHECK_SIDES = `Another side may have the current data, so keep your earlier backups, and follow ${CONFLICT_STEPS}`

/**
 * Creates a flag that is repeated to give several values. A comma-separated list would not work, because names and
 * secrets may contain commas.
 */
const repeatable = (flags: string, description: string): Option =>
  new Option(flags, `${description}, repeatable`).argParser((word, all: readonly string[]) => [...all, word]).default([], 'none')

const sharedFlags = (): readonly Option[] => [
  repeatable('--only <name>', 'include only this collection, database or group'),
  repeatable('--exclude <name>', 'skip this collection, database or group'),
  repeatable('--collection-secret <text>', 'a secret that collections are defined with'),
]

export const backup: ProgramCommand<BackupFlags> = {
  name: 'backup',
  description: 'Saves a consistent copy of each collection and database to a file. Fails if one of them cannot be saved.',
  json: 'values',
  operands: [new Argument('<file>', 'file to write; - for the standard output')],
  flags: [
    ...sharedFlags(),
    repeatable('--group-secret <text>', 'also save groups with your own state machine: a text that members pass to groupKey()'),
    new Option('--stale', 'if a collection has no majority, save the best remaining copy'),
  ],
  main: (run) => failIfStopped(run, 'the backup was stopped, and no file was replaced', () => save(run)),
}

export const restore: ProgramCommand<RestoreFlags> = {
  name: 'restore',
  description: 'Restores a backup into the collections of running programs.',
  json: 'values',
  operands: [new Argument('<file>', 'file written by mosaik backup; - for the standard input')],
  flags: [
    ...sharedFlags(),
    new Option('--replace', 'also change collections that have entries: overwrite them, and remove those that are not in the file'),
    new Option('--database <name>', 'restore all collections into this database').conflicts('standalone'),
    new Option('--standalone', 'restore the collections of a database into standalone collections'),
    new Option('--check', 'only verify the file and list its collections; needs no network'),
  ],
  main: (run) => failIfStopped(run, 'the restore was stopped before its first write', () => load(run)),
}

async function save(run: Run<BackupFlags>): Promise<void> {
  const { options, output, signal, logger } = run
  if (options.file === '-' && (output.isJson || process.stdout.isTTY))
    throw invalidOption(
      'the file name "-" writes binary data to the standard output; redirect the output to a file or pipe, and leave out --json',
    )
  using client = await connectToNetwork(run, 'acting')
  using progress = createProgress(run)
  const streamed = fileWriter(options.file, signal)
  const conflicts: string[] = []
  const saved = await saveCollections(client, {
    ...options,
    save: streamed.save,
    secrets: options.collectionSecret,
    groupSecrets: options.groupSecret,
    stale: options.stale === true,
    signal,
    onProgress: progress.show,
    onConflict: (text) => conflicts.push(text),
    onLeftOut: (leftOut) => logger.warn('the backup leaves out %s%s', titlesOf(leftOut), adviceOn(leftOut)),
    onCopied: (each, staleFrom) => {
      if (streamed.where === undefined) progress.finish(each, formatBytes(each.items.length))
      else progress[Symbol.dispose]()
      if (staleFrom !== undefined)
        logger.warn(
          '%s was copied from the replica on %s without confirmation by a majority, and may lack acknowledged writes',
          collectionTitle(each),
          sanitize(staleFrom),
        )
    },
  })
  const { collections, groups = [], missing } = saved
  const all = [...collections, ...groups]
  const reasons = missing.map(({ title, reason }) => `\n  ${title}: ${reason}`).join('')
  if (all.length === 0)
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no backup was written: ${reasons === '' ? 'no collection was found; SQLite or a group with your own state machine needs --group-secret' : `nothing could be saved:${reasons}`}`,
    )
  const [only] = groups
  const isStreamed = streamed.where !== undefined && only !== undefined
  const flaw = conflicts.length > 0 ? 'conflict' : missing.length > 0 ? 'incomplete' : undefined
  const where = streamed.where ?? (await writeTo(encodeBackup(saved), await targetOf(options.file, flaw), signal))
  for (const each of all) output.value({ ...factsOf(each), ...(isStreamed && { entries: 1, bytes: only.entries }) })
  const summary = `${isStreamed ? `${collectionTitle(only)}: ${formatBytes(only.entries)}` : countOf(all)} saved to ${where}`
  if (flaw === undefined) return createScreen(output, options).note(summary)
  const doubt = [...conflicts, CHECK_SIDES].join('\n')
  if (missing.length === 0) throw new MosaikError('ERR_UNHEALTHY', `${summary}, but ${doubt}`)
  throw new MosaikError(
    'ERR_INCOMPLETE',
    `the backup is incomplete: ${summary}, ${formatCount(missing.length)} could not be saved (--exclude NAME skips one):${reasons}${flaw === 'conflict' ? `\nAlso, ${doubt}` : ''}`,
  )
}

/** Writes the file of a state on disk as it arrives. `where` is its location, once it is complete. */
function fileWriter(file: string, signal: AbortSignal): { where?: string; readonly save: NonNullable<SaveOptions['save']> } {
  let hasBegun = false
  const writer: ReturnType<typeof fileWriter> = {
    async save(bytes, isInConflict) {
      // A pipe cannot take back the part that another member has sent.
      if (hasBegun) throw new MosaikError('ERR_INTERRUPTED', 'the copy has broken off; repeat the backup')
      hasBegun = true
      writer.where = await writeTo(bytes, await targetOf(file, isInConflict ? 'conflict' : undefined), signal)
    },
  }
  return writer
}

/**
 * Returns the file to write, or undefined for the standard output. A backup that lacks some collections, or has only one
 * side of a conflict, never overwrites the given file. It goes to `<file>.<flaw>` instead.
 */
async function targetOf(given: string, flaw: 'conflict' | 'incomplete' | undefined): Promise<string | undefined> {
  if (given === '-') return undefined
  const isKept = flaw !== undefined && given !== '/dev/stdout' && (await stat(given).catch(() => undefined))?.isFile() === true
  return isKept ? `${given}.${flaw}` : given
}

async function writeTo(bytes: AsyncIterable<Uint8Array>, file: string | undefined, signal: AbortSignal): Promise<string> {
  const where = file === undefined ? 'the standard output' : sanitize(file)
  try {
    await writeOutput(bytes, file, { signal, mode: 0o600 })
  } catch (cause) {
    throw new MosaikError('ERR_STORAGE', `${where} cannot be written: ${(cause as Error).message}`, { cause })
  }
  return where
}

async function load(run: Run<RestoreFlags>): Promise<void> {
  const { options, output, signal, logger } = run
  const { createdAt, missing, ...held } = await read(options.file, signal)
  const all = [...held.collections, ...(held.groups ?? [])]
  const selected = select(all, options)
  const collections = selected.filter((each) => each.kind !== 'group')
  for (const word of options.exclude)
    if (!all.some((each) => matches(each, word)))
      logger.warn('--exclude %s matches nothing in the file; check its spelling', sanitize(word))
  for (const { title, reason } of missing) logger.warn('the backup lacks %s: %s', title, reason)
  for (const each of selected)
    if (each.isStale) logger.warn('%s was saved with --stale, and may lack acknowledged writes', collectionTitle(each))
  using progress = createProgress(run)
  const summary = `${countOf(options.check === true ? selected : collections)} of ${sanitize(createdAt)}`
  if (options.check === true) {
    for (const each of selected) {
      progress.finish(each, formatBytes(each.items.length))
      output.value(factsOf(each))
    }
    return createScreen(output, options).line(`the file is intact: ${summary}`)
  }
  for (const each of selected.filter(({ kind }) => kind === 'group')) {
    const way = `this command cannot restore the ${collectionTitle(each)}; start its program with the file in the option restore of groups.join()`
    if (collections.length === 0) throw invalidOption(way)
    logger.warn('%s', way)
  }
  using client = await connectToNetwork(run, 'acting')
  await restoreCollections(client, collections, {
    replace: options.replace === true,
    database: options.standalone === true ? false : options.database,
    names: options.only,
    secrets: options.collectionSecret,
    signal,
    onProgress: progress.show,
    onOthers: (names) => {
      if (names.length === 0 || options.replace !== true) return
      const which = `${plural(names.length, 'other collection')}, such as ${sanitize(names.slice(0, 5).join(', '))}`
      logger.warn('the database also has %s, which the restore leaves unchanged; clear those that must match the backup', which)
    },
    onRestored: (each, { written, removed, differing, hasOtherOptions }) => {
      progress.finish(each, `${formatCount(written)} written, ${formatCount(removed)} removed`)
      output.value({ ...factsOf(each), written, removed, differing })
      if (hasOtherOptions)
        logger.warn(
          '%s was restored, but its options or secret in the running program differ from those in the backup',
          collectionTitle(each),
        )
      if (differing > 0)
        logger.warn(
          '%s differs from the file in %s, because it was written to during the restore or its limits have evicted entries; for an exact and verified copy, stop the writers or raise the limits, and repeat the restore',
          collectionTitle(each),
          plural(differing, 'entry', 'entries'),
        )
    },
  })
  createScreen(output, options).line(`restored ${summary}`)
}

async function read(file: string, signal: AbortSignal): Promise<Backup> {
  if (file === '-' && process.stdin.isTTY)
    throw invalidOption(
      'the file name "-" reads binary data from the standard input, which is a terminal; redirect the input from a file or pipe',
    )
  return readBackup(streamBytes(file, { signal }), inputName(file)).catch((cause: unknown) => {
    throw readFailure(file, cause, signal)
  })
}

/**
 * Runs `work`, and rejects with `ERR_INTERRUPTED` if a signal such as SIGINT stops it. Without this error the command
 * would exit with code 0, and an interrupted backup or restore would look complete.
 */
async function failIfStopped({ signal }: Run, message: string, work: () => Promise<void>): Promise<void> {
  try {
    await work()
  } catch (cause) {
    if (!signal.aborted || MosaikError.is(cause, 'ERR_INTERRUPTED')) throw cause
    throw new MosaikError('ERR_INTERRUPTED', message, { cause })
  }
}

interface Progress extends Disposable {
  readonly show: (title: string, done: number, total: number) => void
  finish(saved: Saved, detail: string): void
}

/**
 * Reports progress on stderr, with one line for each finished collection. A terminal also shows a running count for the
 * current collection.
 */
function createProgress({ options, output }: Run): Progress {
  const line = progressLine(process.stderr, !output.isJson && !options.quiet)
  return {
    show: (title, done, total) => line.show(`${title}: ${formatCount(done)} of ${formatCount(total)}`),
    finish: (saved, detail) => {
      line[Symbol.dispose]()
      createScreen(output, options).note(`${collectionTitle(saved)}: ${plural(savedSize(saved), 'entry', 'entries')}, ${detail}`)
    },
    [Symbol.dispose]: () => line[Symbol.dispose](),
  }
}

function countOf(all: readonly Saved[]): string {
  const groups = all.filter(({ kind }) => kind === 'group').length
  const collections = plural(all.length - groups, 'collection')
  return groups === 0 ? collections : `${groups === all.length ? '' : `${collections} and `}${plural(groups, 'group')}`
}

function factsOf(saved: Saved & Pick<SavedCollection, 'database'>): object {
  const { name, kind, group, version, isStale, database } = saved
  const entries = savedSize(saved)
  return { name, kind, group, entries, version: version.index, isStale, ...(database && { database: database.name ?? database.id }) }
}
