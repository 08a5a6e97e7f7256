import { Argument, Option, type ProgramCommand, type Run, wholeNumber } from '@mosaik/cli'
import { type CellWriter, type Collection, type Definition, MosaikError } from '@mosaik/node'
import { visit } from '../connect.ts'
import { definitionOf, findCollection, verbOf } from '../data/collections/find.ts'
import { type Entry, type Handling, HANDLING, type Kind } from '../data/collections/kinds.ts'
import { openCollection } from '../data/collections/open.ts'
import { FORMATS } from '../data/files/export.ts'
import { textOf, toJson } from '../data/values.ts'
import { reportOutages } from '../terminal/outages.ts'
import { createScreen } from '../terminal/screen.ts'
import { similar } from '../terminal/suggestions.ts'
import { shown } from '../terminal/text.ts'
import { plural } from '../terminal/units.ts'
import { checkTransferFlags, exportStale, exportTo, importFrom, readFor, type TransferFlags } from './import-export.ts'

const ACTIONS = ['get', 'set', 'delete', 'ls', 'watch', 'export', 'import', 'clear'] as const
type Action = (typeof ACTIONS)[number]

interface Flags extends TransferFlags {
  readonly name: string
  readonly action: Action
  readonly collectionSecret?: string
  readonly group?: string
}

/** What an action works with. */
interface Open {
  readonly run: Run<Flags>
  readonly kind: Kind
  readonly handle: Collection<unknown>
  readonly handling: Handling<Collection<unknown>>
}

const DESCRIPTIONS: Readonly<Record<Kind, string>> = {
  map: 'Reads and writes a Map',
  vec: 'Reads and writes a list',
  set: 'Reads and writes a Set',
  cell: 'Reads and writes a single value',
  once: 'Reads or decides a value that is written once',
  'priority-queue': 'Reads and writes entries ordered by priority',
}

/** `mosaik map`, `mosaik vec` and so on. */
export const collectionVerbs: readonly ProgramCommand<Flags>[] = Object.keys(HANDLING).map((kind) => collectionVerb(kind as Kind))

function collectionVerb(kind: Kind): ProgramCommand<Flags> {
  const actions = ACTIONS.filter((action) => action !== 'clear' || kind !== 'once')
  const takes = actions.map((action) => `${action} ${usageOf(kind, action)}`.trim())
  return {
    name: verbOf(kind),
    description: `${DESCRIPTIONS[kind]}: ${takes.join(', ')}.`,
    json: 'values',
    operands: [
      new Argument('<name>', 'of the collection, as `mosaik ls collections` shows it'),
      new Argument('<action>', 'what to do').choices(actions),
      new Argument('[words...]', 'values are JSON, or text'),
    ],
    flags: [
      new Option('--collection-secret <text>', 'the secret that the collection is defined with'),
      new Option('--format <format>', 'of an export; default: by the name of the file, or jsonl').choices(FORMATS),
      new Option('--key <column>', 'that has the keys of an import').default('key'),
      new Option('--text', 'import cells of CSV as text, whatever they look like'),
      new Option('--skip <number>', 'entries of an import that are written already').argParser(wholeNumber(0)).default(0),
      new Option('--replace', 'an import also removes the entries that are not in the file'),
      new Option('--stale', 'without a majority, export the best remaining copy'),
      new Option('--group <id>', 'beginning of its group id, where several collections have one name'),
    ],
    async main(run) {
      const { name, action, words, collectionSecret: secret, group } = run.options
      checkWords(kind, action, words)
      checkTransferFlags(action, run.options)
      const read = action === 'import' ? await readFor(run, kind) : undefined
      using seen = await visit(run, 'acting')
      const overview = await seen.lookout.refresh({ signal: run.signal, only: ({ groups }) => groups.size > 0 })
      if (run.options.stale === true)
        return await exportStale(run, seen, findCollection({ name, kind, secret, group }, overview.collections), secret)
      const definition = definitionOf({ name, kind, secret, group }, overview) as Definition<unknown, Collection<unknown>>
      const handle = await openCollection(seen, definition, run)
      using _outages = reportOutages(seen.network.discovery.endpoint.clock, run.logger, {
        isUp: () => handle.isOnline,
        down: `${shown(name)} has no leader that this node can reach`,
        up: `${shown(name)} has a leader again`,
      })
      const open: Open = { run, kind, handle, handling: HANDLING[kind] as Handling<never> as Handling<Collection<unknown>> }
      if (read !== undefined) await importFrom(run, read, kind, handle)
      else if (action === 'export') await exportTo(run, kind, [...open.handling.entries(handle)])
      else await DO[action as keyof typeof DO](open)
    },
  }
}

const DO: Readonly<Record<Exclude<Action, 'export' | 'import'>, (open: Open) => Promise<void>>> = {
  async get({ run: { options, output }, handle, handling }) {
    const found = handling.get(handle, options.words)
    if (found === undefined) throw missing(options, handling, handle)
    output.value(toJson(found.value))
    createScreen(output, options).line(shown(textOf(found.value)))
  },
  async set({ run: { options, output, signal }, handle, handling }) {
    signal.throwIfAborted()
    const { version, result } = await handling.set(handle, options.words)
    output.value({ version: version.index, result: toJson(result) })
    createScreen(output, options).line(`written as version ${version.index}`)
  },
  async delete({ run: { options, output }, handle, handling }) {
    const deleted = await handling.delete(handle, options.words)
    if (deleted === 0) throw missing(options, handling, handle)
    output.value({ deleted })
    createScreen(output, options).line(`deleted ${plural(deleted, 'entry', 'entries')}`)
  },
  async clear({ run: { options, output }, kind, handle }) {
    const { result } = await (handle as Collection<unknown> & Pick<CellWriter<unknown>, 'clear'>).clear()
    const deleted = kind === 'cell' ? Number(result !== undefined) : (result as number)
    output.value({ deleted })
    createScreen(output, options).line(`deleted ${plural(deleted, 'entry', 'entries')}`)
  },
  async ls({ run: { options, output }, handle, handling }) {
    const entries = [...handling.entries(handle)]
    for (const entry of entries) output.value(plain(entry))
    const columns = handling.fields.map((field) => ({ title: field.toUpperCase(), min: 12 }))
    createScreen(output, options).table(columns, entries.map((entry) => handling.fields.map((field) => shown(textOf(entry[field]))))) // prettier-ignore
  },
  async watch({ run: { options, output, signal }, handle }) {
    const screen = createScreen(output, options)
    const print = (title: string, fields: readonly [string, unknown][]): void => {
      const words = fields.map(([name, value]) => `${screen.paint('gray', name)} ${shown(textOf(value))}`)
      screen.line([screen.paint('bold', title), ...words].join('  '))
    }
    for await (const change of handle.changes({ signal })) {
      const { type, version, ...detail } = change as { readonly type: string; readonly version?: { readonly index: number } }
      output.value({ type, version: version?.index, ...plain(detail) })
      const { method = type, displaced = [], ...rest } = detail as Entry & { readonly displaced?: readonly Entry[] }
      print(String(method), Object.entries(rest))
      for (const each of displaced)
        print(
          'displaced',
          Object.entries(each).filter(([, value]) => value !== undefined),
        )
    }
  },
}

function plain(entry: Entry): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(entry).map(([name, value]) => [name, toJson(value)]))
}

function missing({ words, name }: Flags, { entries, fields }: Handling<Collection<unknown>>, handle: Collection<unknown>): MosaikError {
  const [word] = words
  if (word === undefined) return new MosaikError('ERR_NOT_FOUND', `${JSON.stringify(shown(name))} is empty`)
  const field = fields.includes('key') ? 'key' : (fields[0] as string)
  const known = (function* (): Generator<string> {
    for (const entry of entries(handle)) yield textOf(entry[field])
  })()
  return new MosaikError(
    'ERR_NOT_FOUND',
    `there is no ${JSON.stringify(shown(word))} in ${JSON.stringify(shown(name))}${similar(word, known)}`,
  )
}

function usageOf(kind: Kind, action: Action): string {
  return { ...HANDLING[kind].usage, ls: '', watch: '', export: '[FILE]', import: '[FILE]', clear: '' }[action]
}

/** Before anything is connected. */
function checkWords(kind: Kind, action: Action, words: readonly string[]): void {
  const usage = usageOf(kind, action)
  const wanted = usage.replace(/\s*\(.*/, '').split(' ').filter((word) => word !== '') // prettier-ignore
  const least = wanted.filter((word) => !word.startsWith('[')).length
  if (words.length >= least && (usage.includes('…') || words.length <= wanted.length)) return
  const given = words.length === 0 ? 'nothing' : words.map((word) => JSON.stringify(word)).join(' ')
  throw new MosaikError('ERR_INVALID_OPTION', `${action} takes ${usage === '' ? 'nothing' : usage}, and was given ${given}`)
}
