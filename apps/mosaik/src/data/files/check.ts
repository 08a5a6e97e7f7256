import { getHeapSpaceStatistics } from 'node:v8'
import { type CollectionEntry, type EntryKind, formatOf } from '@mosaik/collections/internal'
import { canonical, type CanonicalValue } from '@mosaik/core'
import { canonicalPooled, reasonOfError, systemMemory } from '@mosaik/core/internal'
import { KIND_ADAPTERS } from '../collections/kinds.ts'
import { toJson } from '../values.ts'
import { excerpt, type FilePosition, LineError } from './line-error.ts'
import type { LocatedEntry } from './shape.ts'

/**
 * The entries of an import file, after they have passed all checks. The arrays are parallel, with one element per
 * entry.
 */
export interface Checked {
  readonly entries: readonly CollectionEntry[]
  readonly lines: readonly number[]
  /**
   * Encoded size of each entry in bytes. `Infinity` means that the entry is too deeply nested for a batch, and must be
   * written alone.
   */
  readonly sizes: readonly number[]
  /**
   * Number of duplicate values in the file that were left out. Duplicates are tolerated only when importing into a set.
   */
  readonly repeated: number
}

const MAX_IMPORT_ENTRIES = 5_000_000
/** Maximum encoded size of one write to a group, in bytes. */
const MAX_WRITE = 16 * 1024 * 1024
/** Maximum nesting depth of a value that a collection can store with a single write, such as `insert`. */
const MAX_DEPTH = 30
/**
 * Maximum fraction of the heap that the file's entries may use. The rest is reserved for this node's replica of the
 * collection.
 */
const MAX_HEAP = 0.6
/** The heap is checked once for about this many characters of the file, and at least at every 256th entry. */
const CHECK_LENGTH = 64 * 1024
/** The size of V8's old space. Its `heap_size_limit` is up to 192 MiB higher, which lasting data cannot use. */
export const IMPORT_HEAP_BYTES: number = systemMemory().heap

/**
 * Checks the entries of an import file. Throws a `LineError` at the first one that the collection would reject, or that
 * would overwrite an earlier entry of the file.
 */
export function checkEntries(found: Iterable<LocatedEntry>, kind: EntryKind): Checked {
  const fields = KIND_ADAPTERS[kind].fields.filter((field) => field !== 'index')
  const { commandOf } = formatOf(kind)
  const identity = kind === 'set' ? 'value' : fields.find((field) => field === 'key')
  const [entries, lines, sizes]: [CollectionEntry[], number[], number[]] = [[], [], []]
  const firstLines = new Map<unknown, number>()
  let repeated = 0
  let lastIndex = -1
  for (const { place, entry } of found) {
    checkImportLimits(place, entries.length)
    const size = sizeOf(place, entry, fields, commandOf(entry) as CanonicalValue)
    if ((kind === 'cell' || kind === 'once') && entries.length > 0)
      throw new LineError(place, `a ${kind} collection holds one value at most, but the file has a second one`)
    if ('priority' in entry) checkPriority(place, entry['priority'])
    if ('index' in entry) lastIndex = checkIndex(place, entry['index'], lastIndex)
    const first = identity === undefined ? undefined : firstLineOf(place, entry[identity], firstLines)
    if (first !== undefined && kind !== 'set')
      throw new LineError(place, `the key ${quotedValue(entry['key'])} appears twice, first in line ${first}; remove one`)
    if (first !== undefined) repeated++
    else {
      entries.push(entry)
      lines.push(place.line)
      sizes.push(size)
    }
  }
  return { entries, lines, sizes, repeated }
}

/**
 * Checks that the import has room for another entry, given that `count` have been read. Throws a `LineError` if the
 * import limit or this process's memory would be exceeded.
 */
export function checkImportLimits(place: FilePosition, count: number): void {
  if (count >= MAX_IMPORT_ENTRIES)
    throw new LineError({ line: place.line }, `an import may have at most ${MAX_IMPORT_ENTRIES} entries; split the file`)
  if ((count + 1) % Math.min(256, Math.ceil(CHECK_LENGTH / (place.text?.length ?? 0))) !== 0 || IMPORT_HEAP_BYTES === Infinity) return
  // Much of the young generation is garbage, so it counts half.
  const used = getHeapSpaceStatistics().reduce((sum, space) => sum + space.space_used_size / (space.space_name === 'new_space' ? 2 : 1), 0)
  if (used <= IMPORT_HEAP_BYTES * MAX_HEAP) return
  const help = 'split the file, or raise the limit with NODE_OPTIONS=--max-old-space-size=MIB'
  throw new LineError({ line: place.line }, `the file does not fit into a heap of ${Math.round(IMPORT_HEAP_BYTES / 2 ** 20)} MiB; ${help}`)
}

/** Formats a value as shortened JSON for an error message. */
export function quotedValue(value: unknown): string {
  return excerpt(JSON.stringify(toJson(value)))
}

function sizeOf(place: FilePosition, entry: CollectionEntry, fields: readonly string[], command: CanonicalValue): number {
  // Compute two encoded sizes of the entry:
  // - `shared`, if it is sent in a batch with other entries. `command` is then wrapped in three arrays.
  // - `alone`, if it is sent as a write of its own. `command` is then wrapped in one array.
  //
  // Each array adds one byte, so the sizes differ by 2.
  const shared = encodedLength([[[command]]])
  const alone = shared === undefined ? encodedLength([command]) : shared - 2
  if (alone === undefined) throw new LineError(place, whyNotStorable(entry, fields))
  if (alone - 1 > MAX_WRITE)
    throw new LineError(place, `the entry has ${alone - 1} bytes, but the limit of a write is ${MAX_WRITE}; split it`)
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
    if (reasonOfError(error) !== 'too-deep') return (error as Error).message
  }
  return `the entry is nested deeper than ${MAX_DEPTH} levels, which a collection cannot store`
}

/**
 * Detects duplicate keys in a file. `firstLines` holds the line number of every key seen so far. If `key` is in it,
 * returns that line number. Otherwise adds the key and returns undefined.
 */
function firstLineOf(place: FilePosition, key: unknown, firstLines: Map<unknown, number>): number | undefined {
  if (Number.isNaN(key)) throw new LineError(place, 'NaN cannot be a key, because it is not equal to any value')
  // Convert an object key to a string, so that equal objects count as the same key. The `\udc00` prefix prevents
  // collisions with text keys: it is a lone surrogate, which stored text never contains.
  const identity = typeof key === 'object' ? `\udc00${Buffer.from(canonicalPooled(key as CanonicalValue)).toString('latin1')}` : key
  const first = firstLines.get(identity)
  if (first === undefined) firstLines.set(identity, place.line)
  return first
}

function checkPriority(place: FilePosition, priority: unknown): void {
  if (['number', 'bigint', 'string'].includes(typeof priority) && !Number.isNaN(priority)) return
  throw new LineError(place, `priority is ${quotedValue(priority)}; it must be a number, a bigint or text`)
}

/**
 * Checks that this vec entry's `index` is greater than the previous one (`last`), and returns it. Indexes must increase
 * because entries are appended in file order.
 */
function checkIndex(place: FilePosition, index: unknown, last: number): number {
  if (Number.isSafeInteger(index) && (index as number) > last) return index as number
  const wanted = last < 0 ? 'from 0' : `above ${last}`
  throw new LineError(place, `index is ${quotedValue(index)}; it must be a whole number ${wanted}: sort the entries by index, or remove it`)
}
