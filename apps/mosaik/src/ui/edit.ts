import type { EntryKind } from '@mosaik/collections/internal'
import { type CellWriter, type Committed, type MapWriter, MosaikError, type OnceWriter, type SetWriter, type VecWriter } from '@mosaik/node'
import { KIND_ADAPTERS, type Queue } from '../data/collections/kinds.ts'
import { parseJson, parseLifetime, toJson } from '../data/values.ts'
import type { OpenCollection } from './collection-cache.ts'
import { isCut } from './display.ts'
import { parseTyped } from './typed-json.ts'
import type { WriteAnswer } from './types.ts'

/** An entry as the page displays it: the JSON text of each field. */
export type DisplayedEntry = Readonly<Record<string, string>>

/** A change that a user made to a collection on the page. */
export interface CollectionEdit {
  /** The entries to remove, or the one entry that `put` replaces. */
  readonly old: readonly DisplayedEntry[]
  /** The JSON text of each field. A Map also takes `ttl` as plain text; if it is blank, the entry keeps its own. */
  readonly put?: Readonly<Record<string, string>>
}

/** Validates the body of an edit request. Throws `ERR_INVALID_OPTION`. */
export function editIn(body: unknown): CollectionEdit & { readonly group: string } {
  const { group, old, put } = (body ?? {}) as Partial<CollectionEdit & { readonly group: string }>
  const isEntry = (entry: unknown): boolean =>
    typeof entry === 'object' && entry !== null && Object.values(entry).every((text) => typeof text === 'string')
  if (typeof group !== 'string' || !Array.isArray(old) || !old.every(isEntry) || (put !== undefined && !isEntry(put)))
    return fail('ERR_INVALID_OPTION', 'an edit must have the form {"group": id, "old": [{field: json}], "put": {field: json}}')
  return { group, old: old as readonly DisplayedEntry[], ...(put !== undefined && { put }) }
}

type Fields = Readonly<Record<string, unknown>>

interface Changes<Writer> {
  add(handle: Writer, typed: Fields): Promise<Committed<unknown>>
  replace(handle: Writer, old: Fields, typed: Fields): Promise<Committed<unknown>>
  remove(handle: Writer, old: readonly Fields[]): Promise<Committed<unknown>>
}

/**
 * The most recent edit of each collection, which the next edit waits for. Edits run one at a time, so that each
 * conflict check sees the result of the previous edit.
 */
const latest = new WeakMap<object, Promise<unknown>>()

/**
 * Writes an edit and returns the collection's new version. The affected entries must still match what the page
 * displayed.
 *
 * Rejects with `ERR_SUPERSEDED` if an entry has changed, and with `ERR_INVALID_OPTION` or `ERR_INVALID_DATUM` if the
 * edit is unusable. Errors of the write itself are passed on.
 */
export async function writeEdit(open: OpenCollection, edit: CollectionEdit): Promise<WriteAnswer & { readonly version: number }> {
  const run = (): Promise<Committed<unknown>> => apply(open, edit)
  const written = (latest.get(open.handle) ?? Promise.resolve()).then(run, run)
  latest.set(open.handle, written)
  const { version, result } = await written
  const isKnown = open.kind === 'set' && edit.put !== undefined && result === false
  return { version: version.index, ...(isKnown && { summary: 'the set already has this value, so nothing has changed' }) }
}

async function apply({ kind, handle, adapter }: OpenCollection, { old, put }: CollectionEdit): Promise<Committed<unknown>> {
  const changes = CHANGES[kind] as Changes<never> as Changes<typeof handle>
  const shown = old.map((entry) => complete(mapped(entry, shownValue), adapter.fields))
  const [replaced, ...others] = shown
  if (put === undefined)
    return replaced === undefined ? fail('ERR_INVALID_OPTION', 'the edit is empty; set "old" or "put"') : changes.remove(handle, shown)
  if (others.length > 0) fail('ERR_INVALID_OPTION', `"put" replaces one entry, but "old" has ${shown.length}`)
  const typed = mapped(put, (text, field) => (field === 'ttl' ? text.trim() : parseTyped(text)))
  // The user never enters an index, and enters a key only for a new entry.
  const required = adapter.fields.filter((field) => field !== 'index' && (field !== 'key' || replaced === undefined))
  complete(typed, required)
  return replaced === undefined ? changes.add(handle, typed) : changes.replace(handle, replaced, typed)
}

const map: Changes<MapWriter<unknown, unknown>> = {
  add: async (handle, { key, value, ttl }) => {
    const written = await handle.compareExchange(key, undefined, value, parseLifetime((ttl as string) || 'never'))
    return written.result ? written : exists(key)
  },
  replace: async (handle, { key, value }, { value: next, ttl }) => {
    if (ttl) return checked(await handle.compareExchange(key, value, next, parseLifetime(ttl as string)))
    // The remaining time must come from a current replica.
    const current = await KIND_ADAPTERS.map.noOp(handle)
    if (!isEqual(handle.get(key), value)) changed()
    // Writing the same value again would only end the entry's lease.
    return isEqual(value, next) ? current : checked(await handle.compareExchange(key, value, next, remaining(handle, key)))
  },
  remove: async (handle, old) => {
    await KIND_ADAPTERS.map.noOp(handle)
    return removeEach(
      old,
      ({ key, value }) => handle.compareExchange(key, value),
      ({ key, value }) => isEqual(handle.get(key), value),
    )
  },
}

/** Returns the option that keeps an entry's time to live. A write without it makes the entry permanent. */
function remaining(handle: MapWriter<unknown, unknown>, key: unknown): { readonly ttl?: number } {
  const ttl = handle.ttlOf(key)
  return ttl === undefined ? {} : { ttl: Math.max(1, ttl) }
}

const set: Changes<SetWriter<unknown>> = {
  add: (handle, { value }) => handle.insert(value),
  replace: () => fail('ERR_INVALID_OPTION', 'a value in a set cannot be edited; remove it and add another one'),
  remove: (handle, old) => handle.removeMany(old.map(({ value }) => value)),
}

/**
 * Implements the web page's edits for a vec. A vec has no conditional write, so an edit that replaces or removes an
 * entry takes three steps:
 * 1. It checks that the entry still has the value that the page displays.
 * 2. It makes the write.
 * 3. It checks which value the write has overwritten or removed. After a concurrent change, that may be a different
 *    value, and the edit then undoes the write.
 */
const vec: Changes<VecWriter<unknown>> = {
  add: (handle, { value }) => handle.pushBack(value),
  replace: async (handle, old, { value }) => {
    const index = await indexOf(handle, old)
    return keptOrUndone(await handle.set(index, value), old, (hit) => handle.set(index, hit))
  },
  remove: async (handle, [old, ...others]) => {
    if (old === undefined || others.length > 0)
      return fail('ERR_INVALID_OPTION', 'remove one list item at a time: each removal shifts the later items')
    const index = await indexOf(handle, old)
    return keptOrUndone(await handle.remove(index), old, (hit) => handle.insert(Math.min(index, handle.length), hit))
  },
}

const cell: Changes<CellWriter<unknown>> = {
  add: async (handle, { value }) => checked(await handle.compareExchange(undefined, value)),
  replace: async (handle, old, { value }) => checked(await handle.compareExchange(old['value'], value)),
  remove: async (handle, [old]) => checked(await handle.compareExchange(old?.['value'])),
}

const once: Changes<OnceWriter<unknown>> = {
  add: async (handle, { value }) => checked(await handle.write(value)),
  replace: () => fail('ERR_INVALID_OPTION', 'the value of a once collection cannot be changed or removed'),
  remove: () => fail('ERR_INVALID_OPTION', 'the value of a once collection cannot be changed or removed'),
}

/**
 * Implements the web page's edits of a priority queue.
 *
 * Some edits have a condition: the key must be absent, or the entry's priority must be unchanged. The queue's
 * `compareExchangeValue` compares only values, so it cannot check these conditions. Such an edit takes three steps
 * instead:
 * 1. It calls `compareExchangeValue` to replace a value with itself. That changes nothing, but once the call returns,
 *    this node's replica is up to date.
 * 2. It checks the condition on that replica.
 * 3. If the condition holds, it makes the real write.
 */
const queue: Changes<Queue> = {
  add: async (handle, { priority, key, value }) => {
    await handle.compareExchangeValue(key, value, value)
    return handle.has(key) ? exists(key) : handle.insert(priority as number, key, value)
  },
  replace: async (handle, old, { priority, value }) => {
    if (!['number', 'bigint', 'string'].includes(typeof priority) || Number.isNaN(priority))
      fail('ERR_INVALID_DATUM', `${textOf(priority)} is not a priority; enter a number or text`)
    await handle.compareExchangeValue(old['key'], old['value'], old['value'])
    if (!isQueued(handle, old)) changed()
    const written = checked(await handle.compareExchangeValue(old['key'], old['value'], value))
    return isEqual(priority, old['priority']) ? written : handle.updatePriority(old['key'], priority as number)
  },
  remove: async (handle, old) => {
    await KIND_ADAPTERS['priority-queue'].noOp(handle)
    return removeEach(
      old,
      ({ key, value }) => handle.compareExchangeValue(key, value),
      (entry) => isQueued(handle, entry),
    )
  },
}

const CHANGES: Readonly<Record<EntryKind, Changes<never>>> = { map, set, vec, cell, once, 'priority-queue': queue }

/**
 * Removes entries that still match what the page displayed. If any entry had already changed before the call, nothing
 * is removed. An entry that changes during the call is kept, and the error names it.
 *
 * The caller first makes a write that changes nothing, which completes only once this replica has applied all earlier writes.
 */
async function removeEach(
  old: readonly Fields[],
  remove: (entry: Fields) => Promise<Committed<boolean>>,
  isAsShown: (entry: Fields) => boolean,
): Promise<Committed<unknown>> {
  if (!old.every(isAsShown)) changed()
  const written = await Promise.all(old.map(remove))
  const kept = old.filter((_, i) => written[i]?.result !== true).map(({ key }) => textOf(key))
  if (kept.length === 0) return written.at(-1) as Committed<boolean>
  if (kept.length === old.length) changed()
  return fail('ERR_SUPERSEDED', `somebody has changed ${kept.join(', ')} meanwhile; only the other entries were removed`)
}

function isQueued(handle: Queue, { priority, key, value }: Fields): boolean {
  return isEqual(handle.get(key), value) && isEqual(handle.priorityOf(key), priority)
}

async function indexOf(handle: VecWriter<unknown>, { index, value }: Fields): Promise<number> {
  // Bring this node's replica up to date with a write that changes nothing. Once a write has returned, the replica is
  // current.
  await handle.truncate(Number.MAX_SAFE_INTEGER)
  return typeof index === 'number' && isEqual(handle.get(index), value) ? index : changed()
}

async function keptOrUndone(
  written: Committed<unknown>,
  old: Fields,
  undo: (hit: unknown) => Promise<unknown>,
): Promise<Committed<unknown>> {
  if (isEqual(written.result, old['value'])) return written
  if (written.result === undefined) changed()
  await undo(written.result)
  return fail(
    'ERR_SUPERSEDED',
    `somebody has changed the list during the edit; ${textOf(written.result)} was put back, so check its position`,
  )
}

/** Parses a value that the page displayed as JSON. Throws if the value was truncated. */
function shownValue(json: string): unknown {
  if (isCut(json)) fail('ERR_INVALID_DATUM', 'an entry is too long to be shown in full and cannot be compared; use the command line')
  return parseJson(json)
}

function complete(entry: Fields, fields: readonly string[]): Fields {
  const missing = fields.find((field) => entry[field] === undefined)
  return missing === undefined
    ? entry
    : fail('ERR_INVALID_DATUM', `the ${missing} is missing or undefined; an entry needs ${fields.join(', ')}`)
}

function exists(key: unknown): never {
  return fail('ERR_ALREADY_EXISTS', `${textOf(key)} is already in the collection; edit the existing entry`)
}

function checked(written: Committed<boolean>): Committed<boolean> {
  return written.result ? written : changed()
}

function changed(): never {
  return fail('ERR_SUPERSEDED', 'somebody has changed the entry meanwhile; nothing was written')
}

function fail(code: 'ERR_SUPERSEDED' | 'ERR_ALREADY_EXISTS' | 'ERR_INVALID_OPTION' | 'ERR_INVALID_DATUM', message: string): never {
  throw new MosaikError(code, message)
}

function isEqual(a: unknown, b: unknown): boolean {
  return textOf(a) === textOf(b)
}

function textOf(value: unknown): string {
  return JSON.stringify(toJson(value))
}

function mapped(texts: DisplayedEntry, read: (text: string, field: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(texts).map(([field, text]) => [field, read(text, field)]))
}
