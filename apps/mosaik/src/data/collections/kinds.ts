import {
  type CellWriter,
  type Committed,
  type MapWriter,
  MosaikError,
  type OnceWriter,
  type PriorityEntry,
  type PriorityQueueWriter,
  type SetWriter,
  type VecWriter,
} from '@mosaik/node'
import { displayText, possibleKeys, valueOf } from '../values.ts'

// prettier-ignore

export type CollectionKindName = 'map' | 'vec' | 'set' | 'cell' | 'once' | 'priority-queue'

/** Every kind of collection: those with plain entries, which have a `KindAdapter`, and those with commands of their own. */
export type AnyKindName = CollectionKindName | 'locks' | 'work-queue' | 'topic'

export function hasAdapter(kind: string): kind is CollectionKindName {
  return Object.hasOwn(KIND_ADAPTERS, kind)
}

/**
 * An entry of a collection, as an object such as `{ key, value }`. `KindAdapter.fields` lists the property names for
 * each kind of collection.
 */
export type CollectionEntry = Readonly<Record<string, unknown>>

type Written = Promise<Committed<unknown>>

/**
 * Implements the command-line actions for one kind of collection. `Handle` is the collection's writer, and `words` are
 * the action's arguments.
 */
export interface KindAdapter<Handle> {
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
}

const map: KindAdapter<MapWriter<unknown, unknown>> = {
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
    const writes: Written[] = expiring.map(({ key, value, ttl }) => handle.insert(key, value, { ttl: ttl as number }))
    if (lasting.length === 1) writes.push(handle.insert(lasting[0]?.['key'], onlyOne(lasting)))
    else if (lasting.length > 1) writes.push(handle.extend(lasting.map(({ key, value }) => [key, value])))
    return Promise.all(writes)
  },
}

const vec: KindAdapter<VecWriter<unknown>> = {
  fields: ['index', 'value'],
  usage: { set: 'INDEX VALUE (to append, give the length as INDEX)', get: 'INDEX', delete: 'INDEX' },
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
      throw refused(`there is no index ${index}: the list has ${handle.length} items; use index ${handle.length} to append`)
    return handle.set(index < 0 ? handle.length + index : index, value)
  },
  delete: async (handle, [word = '', ...others]) => {
    if (others.length > 0) throw refused('give only one index: each removal shifts the later items')
    const index = indexOf(word)
    if (handle.at(index) === undefined) return 0
    await handle.remove(index < 0 ? handle.length + index : index)
    return 1
  },
  add: (handle, entries) => (entries.length === 1 ? handle.pushBack(onlyOne(entries)) : handle.extend(entries.map(({ value }) => value))),
}

const set: KindAdapter<SetWriter<unknown>> = {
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
}

const cell: KindAdapter<CellWriter<unknown>> = {
  fields: ['value'],
  usage: { set: 'VALUE', get: '', delete: '' },
  *entries(handle) {
    if (!handle.isEmpty) yield { value: handle.get() }
  },
  get: (handle) => found(handle.get()),
  set: (handle, [word = '']) => handle.write(valueOf(word, handle.isEmpty ? [] : [handle.get()])),
  delete: async (handle) => ((await handle.clear()).result === undefined ? 0 : 1),
  add: (handle, entries) => handle.write(onlyOne(entries)),
}

const once: KindAdapter<OnceWriter<unknown>> = {
  fields: ['value'],
  usage: { set: 'VALUE', get: '', delete: '' },
  *entries(handle) {
    if (!handle.isEmpty) yield { value: handle.get() }
  },
  get: (handle) => found(handle.get()),
  set: async (handle, [word = '']) => writeOnce(handle, valueOf(word)),
  delete: () => Promise.reject(refused('the value of a once collection cannot be deleted')),
  add: async (handle, entries) => writeOnce(handle, onlyOne(entries)),
}

const queue: KindAdapter<Queue> = {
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
}

/** The adapter for each kind of collection. */
export const KIND_ADAPTERS: Readonly<Record<CollectionKindName, KindAdapter<never>>> = {
  map,
  vec,
  set,
  cell,
  once,
  'priority-queue': queue,
}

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

type Queue = PriorityQueueWriter<number | string | bigint, unknown, unknown>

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
  if (!/^-?\d+$/.test(word)) throw refused(`${JSON.stringify(word)} is not an index; give a whole number, -1 for the last item`)
  return Number(word)
}

function onlyOne(entries: readonly CollectionEntry[]): unknown {
  const [entry, ...others] = entries
  if (entry === undefined || others.length > 0) throw refused(`the collection takes exactly one value, but ${entries.length} were given`)
  return entry['value']
}

async function writeOnce(handle: OnceWriter<unknown>, value: unknown): Promise<Committed<boolean>> {
  const written = await handle.write(value)
  if (!written.result) throw refused(`the once collection has a value already, which cannot change: ${displayText(handle.get())}`)
  return written
}

function refused(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
