import type { CollectionEntry, EntryKind } from '@mosaik/collections/internal'
import type {
  CellWriter,
  Collection,
  Committed,
  MapWriter,
  OnceWriter,
  PriorityEntry,
  PriorityQueueWriter,
  SetWriter,
  VecWriter,
} from '@mosaik/node'
import { invalidOption } from '../../errors.ts'
import { displayText, possibleKeys, valueOf } from '../values.ts'

/** Whether a kind has plain entries. The other kinds have commands of their own. */
export function hasAdapter(kind: string): kind is EntryKind {
  return Object.hasOwn(KIND_ADAPTERS, kind)
}

type Written = Promise<Committed<unknown>>

/**
 * Implements the command-line actions for one kind of collection. `Handle` is the collection's writer, and `words` are
 * the action's arguments.
 */
export interface KindAdapter<Handle = Collection<unknown>> {
  /** The first words of the command's help text. */
  readonly description: string
  /** The property names of a `CollectionEntry`. */
  readonly fields: readonly string[]
  /** The arguments of `set`, `get` and `delete`, as help texts show them. */
  readonly usage: { readonly set: string; readonly get: string; readonly delete: string }
  entries(handle: Handle): Iterable<CollectionEntry>
  /** Returns the value that the command-line arguments (`words`) identify, or undefined if there is none. */
  get(handle: Handle, words: readonly string[]): { readonly value: unknown } | undefined
  /** Only a Map takes a `lifetime`. */
  set(handle: Handle, words: readonly string[], lifetime?: { readonly ttl?: number }): Written
  /** Returns the time in ms until an entry expires, if it does. */
  ttlOf?(handle: Handle, entry: CollectionEntry): number | undefined
  /** Deletes the entries that the command-line arguments (`words`) identify, and returns how many existed. */
  delete(handle: Handle, words: readonly string[]): Promise<number>
  /**
   * Adds the entries in one write, except that each entry of a Map with a `ttl`, in ms, takes a write of its own.
   *
   * A single entry has the same limits on size and nesting depth as in `set`. With several entries, the maximum nesting
   * depth of each is two levels lower, because they are sent inside a list of tuples.
   */
  add(handle: Handle, entries: readonly CollectionEntry[]): Promise<unknown>
  /** Makes a write that goes through consensus but changes nothing. */
  noOp(handle: Handle): Written
}

/** A key that no real collection is expected to contain. */
const UNUSED_KEY = 'mosaik.bench 5d0f7b1c'

const map: KindAdapter<MapWriter<unknown, unknown>> = {
  description: 'Reads and writes a Map',
  fields: ['key', 'value'],
  usage: { set: 'KEY VALUE', get: 'KEY', delete: 'KEY…' },
  *entries(handle) {
    for (const [key, value] of handle) yield { key, value }
  },
  get: (handle, [word = '']) => found(handle.get(keyIn(handle, word))),
  set: (handle, [key = '', value = ''], lifetime) => handle.insert(keyIn(handle, key), valueOf(value, handle.values()), lifetime),
  ttlOf: (handle, { key }) => handle.ttlOf(key),
  delete: async (handle, words) => numberOf(await handle.removeMany(words.map((word) => keyIn(handle, word)))),
  add: (handle, entries) => {
    const { expiring = [], lasting = [] } = Object.groupBy(entries, ({ ttl }) => (ttl === undefined ? 'lasting' : 'expiring'))
    const writes: Written[] = expiring.map(({ key, value, ttl }) => handle.set(key, value, { ttl: ttl as number }))
    if (lasting.length === 1) writes.push(handle.insert(lasting[0]?.['key'], onlyOne(lasting)))
    else if (lasting.length > 1) writes.push(handle.extend(lasting.map(({ key, value }) => [key, value])))
    return Promise.all(writes)
  },
  noOp: (handle) => handle.removeMany([UNUSED_KEY]),
}

const vec: KindAdapter<VecWriter<unknown>> = {
  description: 'Reads and writes a list',
  fields: ['index', 'value'],
  usage: { set: 'INDEX VALUE (to append, pass the length as INDEX)', get: 'INDEX', delete: 'INDEX' },
  *entries(handle) {
    let index = 0
    for (const value of handle) yield { index: index++, value }
  },
  get: (handle, [word = '']) => found(handle.at(indexOf(word))),
  set: async (handle, [word = '', text = '']) => {
    const index = indexOf(word)
    const value = valueOf(text, handle)
    if (index === handle.length) return handle.pushBack(value)
    if (handle.at(index) === undefined)
      throw invalidOption(`there is no index ${index}: the list has ${handle.length} items; use index ${handle.length} to append`)
    return handle.set(index < 0 ? handle.length + index : index, value)
  },
  delete: async (handle, [word = '', ...others]) => {
    if (others.length > 0) throw invalidOption('pass only one index: each removal shifts the later items')
    const index = indexOf(word)
    if (handle.at(index) === undefined) return 0
    await handle.remove(index < 0 ? handle.length + index : index)
    return 1
  },
  add: (handle, entries) => (entries.length === 1 ? handle.pushBack(onlyOne(entries)) : handle.extend(entries.map(({ value }) => value))),
  noOp: (handle) => handle.truncate(Number.MAX_SAFE_INTEGER),
}

const set: KindAdapter<SetWriter<unknown>> = {
  description: 'Reads and writes a Set',
  fields: ['value'],
  usage: { set: 'VALUE', get: 'VALUE', delete: 'VALUE…' },
  *entries(handle) {
    for (const value of handle) yield { value }
  },
  get: (handle, [word = '']) => {
    const value = keyIn(handle, word)
    return handle.has(value) ? { value } : undefined
  },
  set: (handle, [word = '']) => handle.insert(keyIn(handle, word)),
  delete: async (handle, words) => numberOf(await handle.removeMany(words.map((word) => keyIn(handle, word)))),
  add: (handle, entries) => (entries.length === 1 ? handle.insert(onlyOne(entries)) : handle.extend(entries.map(({ value }) => value))),
  noOp: (handle) => handle.removeMany([UNUSED_KEY]),
}

/** What the adapters of a Cell and a Once share. */
const single: Pick<KindAdapter<CellWriter<unknown> | OnceWriter<unknown>>, 'fields' | 'usage' | 'entries' | 'get'> = {
  fields: ['value'],
  usage: { set: 'VALUE', get: '', delete: '' },
  entries: (handle) => (handle.isEmpty ? [] : [{ value: handle.get() }]),
  get: (handle) => found(handle.get()),
}

const cell: KindAdapter<CellWriter<unknown>> = {
  ...single,
  description: 'Reads and writes a single value',
  set: (handle, [word = '']) => handle.write(valueOf(word, handle.isEmpty ? [] : [handle.get()])),
  delete: async (handle) => ((await handle.clear()).result === undefined ? 0 : 1),
  add: (handle, entries) => handle.write(onlyOne(entries)),
  noOp: (handle) => handle.compareExchange(UNUSED_KEY, UNUSED_KEY),
}

const once: KindAdapter<OnceWriter<unknown>> = {
  ...single,
  description: 'Reads or sets a value that can be written only once',
  set: async (handle, [word = '']) => writeOnce(handle, valueOf(word)),
  delete: () => Promise.reject(invalidOption('the value of a once collection cannot be deleted')),
  add: async (handle, entries) => writeOnce(handle, onlyOne(entries)),
  noOp: (handle) => {
    if (!handle.isEmpty) return handle.write(UNUSED_KEY)
    throw invalidOption('an empty once collection cannot be measured: the first write would set its value permanently')
  },
}

const queue: KindAdapter<Queue> = {
  description: 'Reads and writes entries ordered by priority',
  fields: ['priority', 'key', 'value'],
  usage: { set: 'PRIORITY KEY VALUE', get: 'KEY', delete: 'KEY…' },
  *entries(handle) {
    for (const [priority, key, value] of handle) yield { priority, key, value }
  },
  get: (handle, [word = '']) => found(handle.get(keyIn(keysOf(handle), word))),
  set: (handle, [priority = '', key = '', value = '']) =>
    handle.insert(valueOf(priority, partOf(handle, 0)) as number, keyIn(keysOf(handle), key), valueOf(value, partOf(handle, 2))),
  delete: async (handle, words) => numberOf(await handle.removeMany(words.map((word) => keyIn(keysOf(handle), word)))),
  add: (handle, entries) => {
    const all = entries.map(({ priority, key, value }): PriorityEntry<number, unknown, unknown> => [priority as number, key, value])
    const [first] = all
    return first !== undefined && all.length === 1 ? handle.insert(...first) : handle.extend(all)
  },
  noOp: (handle) => handle.removeMany([UNUSED_KEY]),
}

/** The adapter for each kind of collection. */
export const KIND_ADAPTERS: Readonly<Record<EntryKind, KindAdapter>> = { map, vec, set, cell, once, 'priority-queue': queue }

interface Keyed {
  has(key: unknown): boolean
  keys(): Iterable<unknown>
}

/**
 * Converts a command-line argument to a key of the collection. An argument such as `7` is ambiguous: it could mean the
 * number or the text. If the collection has a matching key, that key is returned. Otherwise the type is guessed from
 * the existing keys.
 */
export function keyIn(handle: Keyed, word: string): unknown {
  const value = possibleKeys(word).at(-1)
  return value !== word && !handle.has(value) && handle.has(word) ? word : valueOf(word, handle.keys())
}

export type Queue = PriorityQueueWriter<number | string | bigint, unknown, unknown>

function keysOf(handle: Queue): Keyed {
  return { has: (key) => handle.has(key), keys: () => partOf(handle, 1) }
}

function* partOf(handle: Queue, part: 0 | 1 | 2): Generator<unknown> {
  for (const entry of handle) yield entry[part]
}

function found(value: unknown): { readonly value: unknown } | undefined {
  return value === undefined ? undefined : { value }
}

function numberOf({ result }: Committed<unknown>): number {
  return result as number
}

function indexOf(word: string): number {
  if (!/^-?\d+$/.test(word)) throw invalidOption(`${JSON.stringify(word)} is not an index; pass a whole number, -1 for the last item`)
  return Number(word)
}

function onlyOne(entries: readonly CollectionEntry[]): unknown {
  const [entry, ...others] = entries
  if (entry === undefined || others.length > 0)
    throw invalidOption(`the collection takes exactly one value, but ${entries.length} were passed`)
  return entry['value']
}

async function writeOnce(handle: OnceWriter<unknown>, value: unknown): Promise<Committed<boolean>> {
  const written = await handle.write(value)
  if (!written.result) throw invalidOption(`the once collection has a value already, which cannot change: ${displayText(handle.get())}`)
  return written
}
