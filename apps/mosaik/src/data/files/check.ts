import { getHeapStatistics } from 'node:v8'
import { canonical, canonicalPooled, type CanonicalValue } from '@mosaik/core'
import { type CollectionEntry, type CollectionKindName, KIND_ADAPTERS } from '../collections/kinds.ts'
import { toJson } from '../values.ts'
import { excerpt, type FilePosition, LineError } from './line-error.ts'
import type { LocatedEntry } from './shape.ts'

/** Entries that a collection of their kind can store. The arrays have one item per entry. */
export interface Checked {
  readonly entries: readonly CollectionEntry[]
  readonly lines: readonly number[]
  /** Encoded bytes. `Infinity` for an entry that is too deep to share a write with others. */
  readonly sizes: readonly number[]
  /** Number of omitted repetitions of a set's values. */
  readonly repeated: number
}

export const MAX_IMPORT_ENTRIES = 5_000_000
/** Encoded bytes of one write to a group. */
const MAX_WRITE = 16 * 1024 * 1024
/** Levels of a value in a write of one entry. */
const MAX_DEPTH = 30
/** Share of the heap that an import may fill. The rest is for the collection. */
const MAX_HEAP = 0.6
/** The method that writes one entry. Its name counts towards `MAX_WRITE`. */
const METHODS: Readonly<Record<CollectionKindName, string>> = {
  map: 'insert', vec: 'pushBack', set: 'insert', cell: 'write', once: 'write', 'priority-queue': 'insert',
} // prettier-ignore

/** Checks everything for which a collection would reject or overwrite an entry. Throws a `LineError`. */
export function checkEntries(found: Iterable<LocatedEntry>, kind: CollectionKindName): Checked {
  const fields = KIND_ADAPTERS[kind].fields.filter((field) => field !== 'index')
  const identity = kind === 'set' ? 'value' : fields.find((field) => field === 'key')
  const [entries, lines, sizes]: [CollectionEntry[], number[], number[]] = [[], [], []]
  const client = new Map<unknown, number>()
  let repeated = 0
  let lastIndex = -1
  for (const { place, entry } of found) {
    checkImportLimits(place, entries.length)
    const size = sizeOf(place, entry, fields, METHODS[kind])
    if ((kind === 'cell' || kind === 'once') && entries.length > 0)
      throw new LineError(place, `a ${kind} holds one value, and this is a second`)
    if ('priority' in entry) checkPriority(place, entry['priority'])
    if ('index' in entry) lastIndex = checkIndex(place, entry['index'], lastIndex)
    const first = identity === undefined ? undefined : firstLineOf(place, entry[identity], client)
    if (first !== undefined && kind !== 'set')
      throw new LineError(place, `the key ${quotedValue(entry['key'])} is there twice, first in line ${first}; remove one`)
    if (first !== undefined) repeated++
    else {
      entries.push(entry)
      lines.push(place.line)
      sizes.push(size)
    }
  }
  return { entries, lines, sizes, repeated }
}

/** Refuses the entry after `count` others if that exceeds the limit of an import, or the memory of this process. */
export function checkImportLimits(place: FilePosition, count: number): void {
  if (count >= MAX_IMPORT_ENTRIES)
    throw new LineError({ line: place.line }, `an import has at most ${MAX_IMPORT_ENTRIES} entries; split the file`)
  if (count % 1024 !== 1023) return
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics()
  if (used <= limit * MAX_HEAP) return
  const help = 'split the file, or raise the limit with NODE_OPTIONS=--max-old-space-size=MIB'
  throw new LineError({ line: place.line }, `the file does not fit into a heap of ${Math.round(limit / 2 ** 20)} MiB; ${help}`)
}

/** A value as a message shows it. */
export function quotedValue(value: unknown): string {
  return excerpt(JSON.stringify(toJson(value)))
}

function sizeOf(place: FilePosition, entry: CollectionEntry, fields: readonly string[], method: string): number {
  const command = [method, ...fields.map((field) => entry[field])] as CanonicalValue
  // A collection encodes one entry inside two levels, and an entry among others inside four. Each level has one byte.
  const shared = encodedLength([[[command]]])
  const alone = shared === undefined ? encodedLength([command]) : shared - 2
  if (alone === undefined) throw new LineError(place, whyNotStorable(entry, fields))
  if (alone - 1 > MAX_WRITE) throw new LineError(place, `the entry has ${alone - 1} bytes, and a write at most ${MAX_WRITE}; split it`)
  return shared ?? Infinity
}

function encodedLength(value: CanonicalValue): number | undefined {
  try {
    return canonicalPooled(value).length
  } catch {
    return undefined
  }
}

function whyNotStorable(entry: CollectionEntry, fields: readonly string[]): string {
  try {
    for (const field of fields) canonical(entry[field] as CanonicalValue, field)
  } catch (error) {
    if (!(error as Error).message.includes('nested')) return (error as Error).message
  }
  return `the entry is nested deeper than ${MAX_DEPTH} levels, which a collection cannot store`
}

/** The line of an equal key, or undefined for a new one, which is then remembered. */
function firstLineOf(place: FilePosition, key: unknown, client: Map<unknown, number>): number | undefined {
  if (Number.isNaN(key)) throw new LineError(place, 'NaN cannot be a key: it equals nothing')
  // Stored text has no lone surrogate, so no text equals the identity of an object.
  const identity = typeof key === 'object' ? `\udc00${Buffer.from(canonicalPooled(key as CanonicalValue)).toString('latin1')}` : key
  const first = client.get(identity)
  if (first === undefined) client.set(identity, place.line)
  return first
}

function checkPriority(place: FilePosition, priority: unknown): void {
  if (['number', 'bigint', 'string'].includes(typeof priority) && !Number.isNaN(priority)) return
  throw new LineError(place, `priority is ${quotedValue(priority)}; it must be a number, a bigint or text`)
}

/** Entries are appended in the order of the file, so indexes must not say otherwise. */
function checkIndex(place: FilePosition, index: unknown, last: number): number {
  if (Number.isSafeInteger(index) && (index as number) > last) return index as number
  const wanted = last < 0 ? 'from 0' : `above ${last}`
  throw new LineError(place, `index is ${quotedValue(index)}; it must be a whole number ${wanted}: sort the entries by index, or remove it`)
}
