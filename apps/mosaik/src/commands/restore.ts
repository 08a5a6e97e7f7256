import { createReadStream, realpathSync, statSync } from 'node:fs'
import { Argument, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import { streamBytes } from '@mosaik/cli/files'
import { type GroupId, shortId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { backupOfFile, hasChecksum, loadRestoring, SQL_MACHINE_NAME } from '@mosaik/sqlite/internal'
import { connectToNetwork } from '../connect.ts'
import { type Backup, encodeBackup, hasNoMachine, isDatabaseFile, PLAIN_NAME, type PlainDatabase, readBackup } from '../data/backup/file.ts'
import type { SavedCollection, SavedFile, SavedGroup } from '../data/backup/file.ts'
import { assertHasKey, OWN_MACHINE_STEPS, type PreparedDatabase, SqlRestores, sqlTitle } from '../data/backup/restore-sql.ts'
import { restoreCollections, type RestoreOptions } from '../data/backup/restore.ts'
import { Scratch, scratchFailure } from '../data/backup/scratch.ts'
import { collectionTitle, isExcludedBy, passes, select } from '../data/backup/selection.ts'
import { outputName, writeFile } from '../data/backup/write.ts'
import { inputName, readFailure } from '../data/files/input.ts'
import { invalidOption } from '../errors.ts'
import { createScreen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { formatBytes, formatCount, formatDuration, plural } from '../terminal/units.ts'
import { durationFlag } from './actions.ts'
import {
  countOf,
  createProgress,
  describeSaved,
  factsOf,
  failIfStopped,
  EMPTY_DATABASE,
  type Progress,
  type SharedFlags,
  sharedFlags,
} from './backup-shared.ts'

interface RestoreFlags extends SharedFlags {
  readonly replace?: boolean
  readonly check?: boolean
  readonly extract?: string
  readonly age?: number
  readonly database?: string
  readonly standalone?: boolean
  readonly dropSecret?: boolean
  readonly addSecret?: boolean
}

/** What the flags select of a file. */
interface Selected {
  /** Undefined for a plain SQLite file. */
  readonly createdAt: string | undefined
  readonly collections: readonly SavedCollection[]
  /** The collections of the file, also those that the flags leave out. */
  readonly inFile: readonly SavedCollection[]
  readonly groups: readonly SavedGroup[]
  readonly missing: Backup['missing']
  /** The ids of all groups of the file, selected or not. */
  readonly savedGroups: ReadonlySet<GroupId>
  readonly files: readonly { readonly path: string | undefined; readonly saved: SavedFile | undefined }[]
}

const UNVERIFIED =
  'the file is a SQLite database that can be restored, but it cannot be checked for damage: it has no checksum, because another program or a version before 0.15 has written or edited it'

export const restore: ProgramCommand<RestoreFlags> = {
  name: 'restore',
  description: 'Restores a backup into the collections and the SQLite database of running programs.',
  json: 'values',
  operands: [new Argument('<file>', 'file written by mosaik backup, or a SQLite database; - for the standard input')],
  flags: [
    ...sharedFlags(),
    new Option('--replace', 'also change what has data: overwrite entries, remove those that are not in the file, and replace tables'),
    new Option('--age <time>', "the backup's age, by which entries expire and delays shrink; default: by the clocks").argParser(
      durationFlag,
    ),
    new Option('--database <name>', 'restore all collections into this database').conflicts('standalone'),
    new Option('--standalone', 'restore the collections of a database into standalone collections'),
    new Option('--drop-secret', 'with --standalone, restore a database that has a secret into collections that have none'),
    new Option('--add-secret', 'restore what was saved without a secret into a database or collection that has one'),
    new Option('--check', 'only verify the file and list its contents; needs no network'),
    new Option(
      '--extract <file>',
      'only write the SQLite database, or what --only and --exclude select, to a file; needs no network',
    ).conflicts('check'),
  ],
  main: (run) => failIfStopped(run, 'the restore was stopped before its first write', () => load(run)),
}

async function load(run: Run<RestoreFlags>): Promise<void> {
  using scratch = new Scratch()
  using progress = createProgress(run)
  const selected = selectIn(await read(run, scratch), run)
  if (run.options.check === true) await check(run, selected, scratch, progress)
  else if (run.options.extract !== undefined) await extract(run, selected, run.options.extract)
  else if (selected.createdAt === undefined && selected.files.length === 0)
    createScreen(run.output, run.options).line('nothing to restore: the file has only a SQLite database, which --exclude skips')
  else {
    assertRestorable(selected, run.options)
    await write(run, selected, await prepare(run, selected, scratch), progress)
  }
}

async function read({ options, signal }: Run<RestoreFlags>, scratch: Scratch): Promise<Backup | PlainDatabase> {
  const { file } = options
  if (file === '-' && process.stdin.isTTY)
    throw invalidOption(
      'the file name "-" reads binary data from the standard input, which is a terminal; redirect the input from a file or pipe',
    )
  try {
    // SQLite must open such a file itself, because its latest writes may be in a write-ahead log beside it.
    if (await isDatabaseFile(file)) return { path: file }
    const wants = (group: Parameters<typeof passes>[0]): boolean => options.check !== true && passes(group, options)
    return await readBackup(streamBytes(file, { signal }), inputName(file), { scratch, wants })
  } catch (cause) {
    throw readFailure(file, cause, signal)
  }
}

function selectIn(file: Backup | PlainDatabase, { options, logger }: Run<RestoreFlags>): Selected {
  if ('path' in file) {
    const isSkipped = options.check !== true && options.exclude.includes(PLAIN_NAME)
    const files = isSkipped ? [] : [{ path: file.path, saved: undefined }]
    return { createdAt: undefined, collections: [], inFile: [], groups: [], files, missing: [], savedGroups: new Set() }
  }
  const { createdAt, collections, groups = [], files = [], missing, emptyDatabases = [] } = file
  const all = [...collections, ...groups, ...files]
  const selected = new Set(select(all, options))
  for (const word of options.exclude)
    if (!all.some((each) => isExcludedBy(each, word)))
      logger.warn('--exclude %s matches nothing in the file; check its spelling', sanitize(word))
  for (const { title, reason } of missing) logger.warn('the backup lacks %s: %s', title, reason)
  for (const database of emptyDatabases) if (passes(database, options)) logger.warn(EMPTY_DATABASE, collectionTitle(database))
  for (const each of selected)
    if (each.isStale) logger.warn('%s was saved with --stale, and may lack acknowledged writes', collectionTitle(each))
  return {
    createdAt,
    missing,
    savedGroups: new Set(all.map(({ group }) => group)),
    collections: collections.filter((each) => selected.has(each)),
    inFile: collections,
    groups: groups.filter((each) => selected.has(each)),
    files: files.filter((each) => selected.has(each)).map((saved) => ({ path: saved.path, saved })),
  }
}

function summaryOf({ createdAt, collections, groups, files }: Selected): string {
  if (createdAt === undefined) return 'a SQLite database'
  return `${countOf([...collections, ...groups, ...files.flatMap(({ saved }) => saved ?? [])])} of ${sanitize(createdAt)}`
}

/** Only a conversion shows whether a plain SQLite file can be restored. */
async function check(run: Run<RestoreFlags>, selected: Selected, scratch: Scratch, progress: Progress): Promise<void> {
  const { options, output } = run
  for (const each of [...selected.collections, ...selected.groups, ...selected.files.flatMap(({ saved }) => saved ?? [])]) {
    progress.note(`${describeSaved(each)}, group id ${shortId(each.group)}`)
    output.value(factsOf(each))
  }
  const plain = selected.createdAt === undefined ? await prepare(run, selected, scratch) : []
  for (const { bytes, isVerified } of plain) output.value({ kind: 'group', entries: 1, bytes, isVerified })
  if (selected.missing.length > 0)
    throw new MosaikError(
      'ERR_INCOMPLETE',
      `the backup was saved as incomplete. It has ${summaryOf(selected)}, and lacks ${selected.missing.map(({ title }) => sanitize(title)).join(', ')}. What it has can be restored`,
    )
  createScreen(output, options).line(
    plain.every(({ isVerified }) => isVerified) ? `the file is intact: ${summaryOf(selected)}` : UNVERIFIED,
  )
}

/** Writes a state on disk as the file that it is, and anything else as a backup of an earlier format. */
async function extract({ options, output, signal }: Run<RestoreFlags>, selected: Selected, to: string): Promise<void> {
  const { createdAt, collections, groups, files, missing } = selected
  const isFiltered = options.only.length + options.exclude.length > 0
  const [file, ...others] = files
  if (file?.path === options.file && hasWriteAheadLog(options.file))
    throw invalidOption(`${inputName(options.file)} is a SQLite database already, and a copy would lack its -wal file; leave out --extract`)
  if (to === '-' && (output.isJson || process.stdout.isTTY))
    throw invalidOption('--extract - writes binary data to the standard output; redirect it to a file or pipe, and leave out --json')
  if (isSameFile(options.file, to)) throw invalidOption(`--extract would replace the backup ${sanitize(to)}; pass another file`)
  if (others.length > 0 || (file !== undefined && isFiltered && collections.length + groups.length > 0)) {
    const titles = files.flatMap(({ saved }) => (saved === undefined ? [] : `${collectionTitle(saved)} (${saved.group.slice(0, 10)})`))
    const rest = collections.length + groups.length > 0 ? ', or --exclude each of them to write the rest' : ''
    throw invalidOption(`--extract writes a state on disk to a file of its own; pass --only just one of ${titles.join(', ')}${rest}`)
  }
  if (file === undefined && (!isFiltered || collections.length + groups.length === 0))
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `there is no SQLite database to extract from ${inputName(options.file)}; --check lists its contents`,
    )
  const bytes =
    file === undefined
      ? encodeBackup({ createdAt: createdAt as string, collections, groups, missing })
      : await extractedBytes(file.path as string, file.saved, signal)
  await writeFile(bytes, to, { signal })
  const written = file?.saved === undefined ? [...collections, ...groups] : [file.saved]
  for (const each of written) output.value(factsOf(each))
  const what = createdAt === undefined ? summaryOf(selected) : `${countOf(written)} of ${sanitize(createdAt)}`
  createScreen(output, options).note(`${what} extracted to ${outputName(to)}`)
}

/** A SQLite file that was `saved` in a backup of an earlier version gets the form that a backup has now, with a checksum of its own. */
async function extractedBytes(
  path: string,
  saved: SavedFile | undefined,
  signal: AbortSignal,
): Promise<Iterable<Uint8Array> | AsyncIterable<Uint8Array>> {
  if (!(await isDatabaseFile(path))) return createReadStream(path)
  if (saved !== undefined && !hasChecksum(path)) return backupOfFile(path, saved.group)
  const { verifyBackup } = await loadRestoring()
  await verifyBackup(path, signal)
  return createReadStream(path)
}

function hasWriteAheadLog(database: string): boolean {
  return (statSync(`${realpathSync(database)}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0
}

function isSameFile(a: string, b: string): boolean {
  const [first, second] = [a, b].map((path) => statSync(path, { throwIfNoEntry: false }))
  return first?.isFile() === true && first.ino === second?.ino && first.dev === second.dev
}

/** Throws if a selected group has a program's own state machine, which only that program can load. */
function assertRestorable({ collections, groups, files }: Selected, { groupSecret }: RestoreFlags): void {
  const inMemory = groups.filter((each) => !hasNoMachine(each))
  const onDisk = files.flatMap(({ saved }) => (saved === undefined || saved.machine.name === SQL_MACHINE_NAME ? [] : [saved]))
  const steps = [
    ...inMemory.map(
      (each) =>
        `\n  ${collectionTitle(each)}: stop all its members, and start them with a new key and the file in the option restore of groups.join()`,
    ),
    ...onDisk.map(
      (each) =>
        `\n  ${collectionTitle(each)}: write its file with --only ${each.group.slice(0, 10)} --extract PATH. Then ${OWN_MACHINE_STEPS}`,
    ),
  ]
  if (steps.length > 0) {
    const message = `nothing was changed, since this command cannot restore a group that has its own state machine:${steps.join('')}`
    if (collections.length + files.length === onDisk.length) throw invalidOption(message)
    throw new MosaikError('ERR_NOT_ALLOWED', `${message}\nTo restore the rest of the file, skip each such group with --exclude NAME`)
  }
  if (files.length > 0) assertHasKey(groupSecret)
}

async function prepare({ options, signal, logger }: Run<RestoreFlags>, { files }: Selected, scratch: Scratch): Promise<PreparedDatabase[]> {
  const prepared: PreparedDatabase[] = []
  for (const { path: from, saved } of files) {
    const { prepareRestore } = await loadRestoring()
    const path = scratch.newPath()
    const { warnings, ...copy } = await prepareRestore(from as string, path, { signal, isCopy: from !== options.file }).catch(
      (cause: Error) => {
        signal.throwIfAborted()
        if (!MosaikError.is(cause, 'ERR_INVALID_DATUM')) throw scratchFailure(cause)
        throw new MosaikError(
          'ERR_INVALID_DATUM',
          `nothing was changed: ${cause.message.replaceAll(from as string, inputName(options.file))}`,
          { cause },
        )
      },
    )
    for (const warning of warnings) logger.warn('%s', sanitize(warning))
    prepared.push({ ...copy, path, saved })
  }
  return prepared
}

async function write(run: Run<RestoreFlags>, selected: Selected, files: readonly PreparedDatabase[], progress: Progress): Promise<void> {
  const { options, output, signal } = run
  const { createdAt, collections } = selected
  const shared = { replace: options.replace === true, signal, onProgress: progress.show }
  const replaced: string[] = []
  using client = await connectToNetwork(run, 'acting')
  await using first = new SqlRestores(client, {
    ...shared,
    only: options.only,
    exclude: options.exclude,
    groupSecrets: options.groupSecret,
    savedGroups: selected.savedGroups,
    onReplaced: (group, bytes) => {
      replaced.push(sqlTitle(group))
      progress.note(`${sqlTitle(group)}: ${formatBytes(bytes)}, replaced`)
      output.value({ name: group.name, kind: 'group', group: group.id, entries: 1, bytes })
    },
  })
  await first.check(files)
  try {
    await restoreCollections(client, collections, {
      ...shared,
      ...reports(run, selected, progress),
      database: options.standalone === true ? false : options.database,
      names: options.only,
      dropSecret: options.dropSecret === true,
      addSecret: options.addSecret === true,
      savedGroups: selected.savedGroups,
      secrets: options.collectionSecret,
      createdAt,
      age: options.age,
      first,
      inFile: selected.inFile,
      withSql: files.length > 0,
    })
  } catch (cause) {
    if (replaced.length === 0) throw cause
    const rest = (cause as Error).message
    throw new MosaikError('ERR_INTERRUPTED', `the ${replaced.join(' and the ')} is back, but the rest is not: ${rest}`, { cause })
  }
  createScreen(output, options).line(`restored ${summaryOf(selected)}`)
}

function reports(
  run: Run<RestoreFlags>,
  selected: Selected,
  progress: Progress,
): Pick<RestoreOptions, 'onAge' | 'onOthers' | 'onRestored'> {
  const { options, output, logger } = run
  return {
    onAge: (ms) => {
      const override = options.age === undefined ? ' (--age overrides that)' : ''
      if (selected.createdAt !== undefined) progress.note(`the backup's age is ${formatDuration(ms)}${override}`)
    },
    onOthers: (names) => {
      if (names.length === 0 || options.replace !== true) return
      const which = `${plural(names.length, 'other collection')}, such as ${sanitize(names.slice(0, 5).join(', '))}`
      logger.warn('the database also has %s, which the restore leaves unchanged; clear those that must match the backup', which)
    },
    onRestored: (each, { written, removed, differing, hasOtherOptions }, expired, age) => {
      const leftOut = expired === 0 ? '' : `, ${formatCount(expired)} expired`
      const isRefilled = (each.kind === 'work-queue' || each.kind === 'topic') && removed > 0
      const counts = isRefilled
        ? `emptied (${formatCount(removed)} removed) and then refilled (${formatCount(written)} written)`
        : `${formatCount(written)} written, ${formatCount(removed)} removed`
      progress.finish(each, counts + leftOut)
      output.value({ ...factsOf(each), written, removed, differing, expired, age })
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
  }
}
