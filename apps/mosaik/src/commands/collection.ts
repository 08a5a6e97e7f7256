import { Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { encodingFlag } from '@mosaik/cli/internal'
import type { CollectionEntry, EntryKind } from '@mosaik/collections/internal'
import { type CellWriter, type Collection, type MapWriter, MosaikError } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { auditedOf, declare } from '../data/audit.ts'
import { commandNameOf, locateCollection } from '../data/collections/find.ts'
import { keyIn, KIND_ADAPTERS, type KindAdapter } from '../data/collections/kinds.ts'
import { withExcerpt } from '../data/collections/map-excerpt.ts'
import { openFound } from '../data/collections/open.ts'
import { FORMATS } from '../data/files/export.ts'
import type { ReadEntries } from '../data/files/read.ts'
import { displayText, parseLifetime, possibleKeys, toJson } from '../data/values.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, outputDrained } from '../terminal/screen.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { formatDuration, plural } from '../terminal/units.ts'
import {
  type ActionFlags,
  type ActionRun,
  assertAvailable,
  checkWords,
  databaseFlag,
  groupFlag,
  helpOf,
  PRINTING_ACTIONS,
  READING_ACTIONS,
  reportLeaderless,
  secretFlag,
} from './actions.ts'
import { checkTransferFlags, exportCurrent, exportStale, importFrom, readFor, type TransferFlags } from './import-export.ts'

type AnyMap = MapWriter<unknown, unknown>

type Flags = TransferFlags & ActionFlags & { readonly ttl?: string }

interface EntryRun extends ActionRun<Collection<unknown>, Flags> {
  readonly kind: EntryKind
  readonly adapter: KindAdapter
  /** The reported number of entries, if the handle has only a sample of them. */
  readonly total: number | undefined
  /** The file of an import. */
  readonly read: ReadEntries | undefined
}

interface EntryAction {
  /** The action's arguments, as help texts show them. */
  readonly usage: string
  /**
   * Returns the arguments that are keys, if the action reads no other keys of a Map. Only those are then fetched from a
   * database, and without their timers.
   */
  keysIn?(flags: Flags): readonly string[] | undefined
  run(run: EntryRun): Promise<void> | void
}

function actionsOf(kind: EntryKind): Readonly<Record<string, EntryAction>> {
  const { usage } = KIND_ADAPTERS[kind]
  const keysIn = ({ words }: Flags): readonly string[] => words
  return {
    get: { usage: usage.get, keysIn, run: getEntry },
    set: { usage: usage.set, keysIn: ({ words }) => words.slice(0, 1), run: setEntry },
    delete: { usage: usage.delete, keysIn, run: deleteEntries },
    ls: { usage: '', run: listEntries },
    watch: { usage: '', run: watchEntries },
    export: { usage: '[FILE]', run: (run) => exportCurrent(run, kind) },
    import: {
      usage: '[FILE]',
      keysIn: ({ replace }) => (replace === true ? undefined : []),
      run: (run) => importFrom(run, kind, run.read as ReadEntries),
    },
    ...(kind !== 'once' && { clear: { usage: '', keysIn, run: clearEntries } }),
    ...(kind === 'map' && { ttl: { usage: 'KEY', run: showTtl }, expire: { usage: 'KEY TIME', keysIn, run: setTtl } }),
  }
}

/** One command for each kind of collection: `mosaik map`, `mosaik vec` and so on. */
export const collectionCommands: readonly ProgramCommand<Flags>[] = Object.keys(KIND_ADAPTERS).map((kind) =>
  collectionCommand(kind as EntryKind),
)

function collectionCommand(kind: EntryKind): ProgramCommand<Flags> {
  const [adapter, actions] = [KIND_ADAPTERS[kind], actionsOf(kind)]
  return {
    ...helpOf(kind, adapter.description, actions),
    flags: [
      secretFlag(),
      ...(kind === 'map' ? [new Option('--ttl <time>', 'time after which the entry of set is removed, like 10m; default: never')] : []),
      new Option(
        '--format <format>',
        "format of an export; default: from the file's extension, or jsonl. For an import, whether JSON is a dump of Redis",
      ).choices(kind === 'map' ? [...FORMATS, 'redis'] : FORMATS),
      ...(kind === 'map' ? [new Option('--prefix <text>', 'import only the keys that begin with this text, and remove it from them')] : []),
      new Option('--key <column>', 'column or field that holds the keys of an import').default('key'),
      encodingFlag('the file to import'),
      new Option('--text', 'import all CSV cells as text, even numbers'),
      new Option('--decimal-comma', 'import CSV cells such as "1,10" as decimal numbers').conflicts('text'),
      new Option('--skip <number>', 'number of entries to skip, to resume an interrupted import').argParser(wholeNumber(0)).default(0),
      new Option('--replace', 'make an import also remove the entries that are not in the file'),
      new Option('--stale', 'without a majority, export the best remaining copy'),
      databaseFlag(),
      groupFlag(),
    ],
    hasResult: ({ action }) => PRINTING_ACTIONS.has(action),
    async main(run) {
      const { name, action, words, collectionSecret: secret, group, database } = run.options
      const chosen = actions[action] as EntryAction
      checkWords(action, chosen.usage, words)
      checkTransferFlags(action, run.options)
      if (run.options.ttl !== undefined && action !== 'set') throw invalidOption(`--ttl is for set, not for ${action}`)
      const read = action === 'import' ? await readFor(run, kind) : undefined
      using client = await connectToNetwork(run, 'acting')
      const found = await locateCollection(client, { name, kind, secret, group, database }, run.signal)
      if (run.options.stale === true) return await exportStale(run, client, found, secret)
      if (action !== 'watch') assertAvailable(client, found)
      const keys = kind === 'map' && found.database !== undefined ? chosen.keysIn?.(run.options)?.flatMap(possibleKeys) : undefined
      const opened = await openFound(client, found, { secret, signal: run.signal, copy: keys === undefined })
      const handle = keys === undefined ? opened : await withExcerpt(opened, keys, run.signal)
      using _outages = reportLeaderless(run, client, handle)
      if (!READING_ACTIONS.has(action)) await declare(client, auditedOf(found, secret), `${commandNameOf(kind)} ${action}`, run.signal)
      const total = keys === undefined ? undefined : found.size
      await chosen.run({ ...run, client, handle, screen: createScreen(run.output, run.options), kind, adapter, total, read })
    },
  }
}

function getEntry(run: EntryRun): void {
  const found = run.adapter.get(run.handle, run.options.words)
  if (found === undefined) throw missing(run)
  run.output.value(toJson(found.value))
  run.screen.line(sanitize(displayText(found.value)))
}

async function setEntry({ options, output, screen, signal, handle, adapter }: EntryRun): Promise<void> {
  signal.throwIfAborted()
  const { version, result } = await adapter.set(handle, options.words, parseLifetime(options.ttl ?? 'never'))
  output.value({ version: version.index, result: toJson(result) })
  screen.line(`written as version ${version.index}`)
}

function showTtl(run: EntryRun): void {
  const map = run.handle as AnyMap
  const key = keyIn(map, run.options.words[0] ?? '')
  if (!map.has(key)) throw missing(run)
  printTtl(run, map.ttlOf(key))
}

async function setTtl(run: EntryRun): Promise<void> {
  const map = run.handle as AnyMap
  const [word = '', time = ''] = run.options.words
  const { ttl } = parseLifetime(time)
  const { result: exists } = await map.expire(keyIn(map, word), ttl ?? 'never', { signal: run.signal })
  if (!exists) throw missing(run)
  printTtl(run, ttl)
}

async function deleteEntries(run: EntryRun): Promise<void> {
  const deleted = await run.adapter.delete(run.handle, run.options.words)
  if (deleted === 0) throw missing(run)
  printDeleted(run, deleted)
}

async function clearEntries(run: EntryRun): Promise<void> {
  const { result } = await (run.handle as CellWriter<unknown>).clear()
  printDeleted(run, run.kind === 'cell' ? Number(result !== undefined) : (result as number))
}

async function listEntries({ output, screen, signal, handle, adapter }: EntryRun): Promise<void> {
  const entries = [...adapter.entries(handle)]
  if (output.isJson) {
    for (const entry of entries) {
      await outputDrained(signal)
      output.value(plain(entry))
    }
    return
  }
  const columns = adapter.fields.map((field) => ({ title: field.toUpperCase(), min: 12 }))
  screen.table(
    [...columns, { title: 'TTL', align: 'right' }],
    entries.map((entry) => {
      const ttl = process.stdout.isTTY ? adapter.ttlOf?.(handle, entry) : undefined // a script expects the value last
      return [...adapter.fields.map((field) => displayText(entry[field])), ttl === undefined ? '' : formatDuration(ttl)]
    }),
  )
}

async function watchEntries({ output, screen, signal, handle }: EntryRun): Promise<void> {
  const print = (title: string, fields: readonly [string, unknown][]): void => {
    const words = fields
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${screen.paint('gray', name)} ${sanitize(displayText(value))}`)
    screen.line([screen.paint('bold', title), ...words].join('  '))
  }
  for await (const change of handle.changes({ signal })) {
    const { type, version, ...detail } = change as { readonly type: string; readonly version?: { readonly index: number } }
    output.value({ type, version: version?.index, ...plain(detail) })
    const { method = type, displaced = [], ...rest } = detail as CollectionEntry & { readonly displaced?: readonly CollectionEntry[] }
    print(String(method), Object.entries(rest))
    for (const each of displaced) print('displaced', Object.entries(each))
  }
}

function printTtl({ output, screen }: EntryRun, ttl: number | undefined): void {
  output.value({ ttl: ttl ?? null })
  screen.line(ttl === undefined ? 'never expires' : `expires in ${formatDuration(ttl)}`)
}

function printDeleted({ output, screen }: EntryRun, deleted: number): void {
  output.value({ deleted })
  screen.line(`deleted ${plural(deleted, 'entry', 'entries')}`)
}

function plain(entry: CollectionEntry): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(entry).map(([name, value]) => [name, toJson(value)]))
}

function missing({ options: { words, name }, adapter: { entries, fields }, handle, total }: EntryRun): MosaikError {
  const [word] = words
  if (word === undefined) return new MosaikError('ERR_NOT_FOUND', `${quoted(name)} is empty`)
  const field = fields.includes('key') ? 'key' : (fields[0] as string)
  const known = Iterator.from(entries(handle)).map((entry) => displayText(entry[field]))
  return new MosaikError('ERR_NOT_FOUND', `there is no ${quoted(word)} in ${quoted(name)}${suggestNames(word, known, total)}`)
}
