import { Option, type ProgramCommand, type Run, wholeNumber } from '@mosaik/cli'
import { type CellWriter, type Collection, type MapWriter, MosaikError } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { commandNameOf, locateCollection } from '../data/collections/find.ts'
import { type CollectionEntry, type CollectionKindName, keyIn, KIND_ADAPTERS, type KindAdapter } from '../data/collections/kinds.ts'
import { openFound } from '../data/collections/open.ts'
import { FORMATS } from '../data/files/export.ts'
import { isExpiring } from '../data/files/lifetimes.ts'
import { displayText, parseLifetime, possibleKeys, toJson } from '../data/values.ts'
import { createScreen, outputDrained } from '../terminal/screen.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { sanitize } from '../terminal/text.ts'
import { formatDuration, plural } from '../terminal/units.ts'
import { checkWords, databaseFlag, groupFlag, operandsOf, reportLeaderless, secretFlag } from './actions.ts'
import { checkTransferFlags, exportCurrent, exportStale, importFrom, readFor, type TransferFlags } from './import-export.ts'

const ACTIONS = ['get', 'set', 'delete', 'ls', 'watch', 'export', 'import', 'clear'] as const
type Action = (typeof ACTIONS)[number] | 'ttl' | 'expire'
const MAP_ACTIONS: readonly Action[] = [...ACTIONS, 'ttl', 'expire']
type AnyMap = MapWriter<unknown, unknown>

/**
 * Number of entries with lifetimes above which an import joins a database, which copies all of it. Each such entry is a
 * write, and without joining, each write waits for the previous one.
 */
const MAX_REMOTE_WRITES = 200

interface Flags extends TransferFlags {
  readonly name: string
  readonly action: Action
  readonly collectionSecret?: string
  readonly ttl?: string
  readonly group?: string
  readonly database?: string
}

/** The inputs of an action such as `get` or `set`: the open collection and the parsed command line. */
interface ActionContext {
  readonly run: Run<Flags>
  readonly kind: CollectionKindName
  readonly handle: Collection<unknown>
  /** The reported number of entries, if the handle has only a sample of them. */
  readonly total: number | undefined
  readonly adapter: KindAdapter<Collection<unknown>>
}

const DESCRIPTIONS: Readonly<Record<CollectionKindName, string>> = {
  map: 'Reads and writes a Map',
  vec: 'Reads and writes a list',
  set: 'Reads and writes a Set',
  cell: 'Reads and writes a single value',
  once: 'Reads or sets a value that can be written only once',
  'priority-queue': 'Reads and writes entries ordered by priority',
}

/** One command for each kind of collection: `mosaik map`, `mosaik vec` and so on. */
export const collectionCommands: readonly ProgramCommand<Flags>[] = Object.keys(KIND_ADAPTERS).map((kind) =>
  collectionCommand(kind as CollectionKindName),
)

function collectionCommand(kind: CollectionKindName): ProgramCommand<Flags> {
  const actions = kind === 'map' ? MAP_ACTIONS : ACTIONS.filter((action) => action !== 'clear' || kind !== 'once')
  const takes = actions.map((action) => `${action} ${usageOf(kind, action)}`.trim())
  return {
    name: commandNameOf(kind),
    description: `${DESCRIPTIONS[kind]}: ${takes.join(', ')}.`,
    json: 'values',
    operands: operandsOf(actions),
    flags: [
      secretFlag(),
      ...(kind === 'map' ? [new Option('--ttl <time>', 'time after which the entry of set is removed, like 10m; default: never')] : []),
      new Option(
        '--format <format>',
        "format of an export; default: from the file's extension, or jsonl. For an import, whether JSON is a dump of Redis",
      ).choices(kind === 'map' ? [...FORMATS, 'redis'] : FORMATS),
      ...(kind === 'map' ? [new Option('--prefix <text>', 'import only the keys that begin with this text, and remove it from them')] : []),
      new Option('--key <column>', 'column or field that holds the keys of an import').default('key'),
      new Option('--text', 'import all CSV cells as text, even numbers'),
      new Option('--skip <number>', 'number of entries to skip, to resume an interrupted import').argParser(wholeNumber(0)).default(0),
      new Option('--replace', 'make an import also remove the entries that are not in the file'),
      new Option('--stale', 'without a majority, export the best remaining copy'),
      databaseFlag(),
      groupFlag(),
    ],
    async main(run) {
      const { name, action, words, collectionSecret: secret, group, database } = run.options
      checkWords(action, usageOf(kind, action), words)
      checkTransferFlags(action, run.options)
      if (run.options.ttl !== undefined && action !== 'set')
        throw new MosaikError('ERR_INVALID_OPTION', `--ttl is for set, not for ${action}`)
      const read = action === 'import' ? await readFor(run, kind) : undefined
      using client = await connectToNetwork(run, 'acting')
      const found = await locateCollection(client, { name, kind, secret, group, database }, run.signal)
      if (run.options.stale === true) return await exportStale(run, client, found, secret)
      // A copy of single keys has no timers, so `ttl` needs the whole collection.
      const keys =
        (kind === 'map' || kind === 'set') && ['get', 'set', 'delete', 'clear', 'expire'].includes(action)
          ? (action === 'set' ? words.slice(0, 1) : words).flatMap(possibleKeys)
          : undefined
      const isLive = action === 'watch' || (read?.entries.filter(isExpiring).length ?? 0) > MAX_REMOTE_WRITES
      const handle = await openFound(client, found, { secret, signal: run.signal, isLive, keys })
      using _outages = reportLeaderless(run, client, handle)
      const open: ActionContext = {
        run,
        kind,
        handle,
        total: keys !== undefined && found.database !== undefined ? found.size : undefined,
        adapter: KIND_ADAPTERS[kind] as KindAdapter<never> as KindAdapter<Collection<unknown>>,
      }
      if (read !== undefined) await importFrom(run, client, read, kind, handle)
      else if (action === 'export') await exportCurrent(run, client, kind, handle)
      else await HANDLERS[action as keyof typeof HANDLERS](open)
    },
  }
}

const HANDLERS: Readonly<Record<Exclude<Action, 'export' | 'import'>, (open: ActionContext) => Promise<void>>> = {
  async get({ run: { options, output }, handle, adapter, total }) {
    const found = adapter.get(handle, options.words)
    if (found === undefined) throw missing(options, adapter, handle, total)
    output.value(toJson(found.value))
    createScreen(output, options).line(sanitize(displayText(found.value)))
  },
  async set({ run: { options, output, signal }, handle, adapter }) {
    signal.throwIfAborted()
    const { version, result } = await adapter.set(handle, options.words, parseLifetime(options.ttl ?? 'never'))
    output.value({ version: version.index, result: toJson(result) })
    createScreen(output, options).line(`written as version ${version.index}`)
  },
  async ttl({ run, handle, adapter, total }) {
    const map = handle as AnyMap
    const key = keyIn(map, run.options.words[0] ?? '')
    if (!map.has(key)) throw missing(run.options, adapter, handle, total)
    printTtl(run, map.ttlOf(key))
  },
  async expire({ run, handle, adapter, total }) {
    const map = handle as AnyMap
    const [word = '', time = ''] = run.options.words
    const { ttl } = parseLifetime(time)
    const { result: exists } = await map.expire(keyIn(map, word), ttl ?? 'never', { signal: run.signal })
    if (!exists) throw missing(run.options, adapter, handle, total)
    printTtl(run, ttl)
  },
  async delete({ run: { options, output }, handle, adapter, total }) {
    const deleted = await adapter.delete(handle, options.words)
    if (deleted === 0) throw missing(options, adapter, handle, total)
    output.value({ deleted })
    createScreen(output, options).line(`deleted ${plural(deleted, 'entry', 'entries')}`)
  },
  async clear({ run: { options, output }, kind, handle }) {
    const { result } = await (handle as Collection<unknown> & Pick<CellWriter<unknown>, 'clear'>).clear()
    const deleted = kind === 'cell' ? Number(result !== undefined) : (result as number)
    output.value({ deleted })
    createScreen(output, options).line(`deleted ${plural(deleted, 'entry', 'entries')}`)
  },
  async ls({ run: { options, output, signal }, handle, adapter }) {
    const entries = [...adapter.entries(handle)]
    if (output.isJson) {
      for (const entry of entries) {
        await outputDrained(signal)
        output.value(plain(entry))
      }
      return
    }
    const columns = adapter.fields.map((field) => ({ title: field.toUpperCase(), min: 12 }))
    createScreen(output, options).table(
      [...columns, { title: 'TTL', align: 'right' }],
      entries.map((entry) => {
        const ttl = process.stdout.isTTY ? adapter.ttlOf?.(handle, entry) : undefined // a script expects the value last
        return [...adapter.fields.map((field) => displayText(entry[field])), ttl === undefined ? '' : formatDuration(ttl)]
      }),
    )
  },
  async watch({ run: { options, output, signal }, handle }) {
    const screen = createScreen(output, options)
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
  },
}

function printTtl({ options, output }: Run<Flags>, ttl: number | undefined): void {
  output.value({ ttl: ttl ?? null })
  createScreen(output, options).line(ttl === undefined ? 'never expires' : `expires in ${formatDuration(ttl)}`)
}

function plain(entry: CollectionEntry): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(entry).map(([name, value]) => [name, toJson(value)]))
}

function missing(
  { words, name }: Flags,
  { entries, fields }: KindAdapter<Collection<unknown>>,
  handle: Collection<unknown>,
  total: number | undefined,
): MosaikError {
  const [word] = words
  if (word === undefined) return new MosaikError('ERR_NOT_FOUND', `${JSON.stringify(sanitize(name))} is empty`)
  const field = fields.includes('key') ? 'key' : (fields[0] as string)
  const known = (function* (): Generator<string> {
    for (const entry of entries(handle)) yield displayText(entry[field])
  })()
  return new MosaikError(
    'ERR_NOT_FOUND',
    `there is no ${JSON.stringify(sanitize(word))} in ${JSON.stringify(sanitize(name))}${suggestNames(word, known, total)}`,
  )
}

function usageOf(kind: CollectionKindName, action: Action): string {
  const shared = { ls: '', watch: '', export: '[FILE]', import: '[FILE]', clear: '', ttl: 'KEY', expire: 'KEY TIME' }
  return { ...KIND_ADAPTERS[kind].usage, ...shared }[action]
}
