import type { CollectionEntry } from '@mosaik/collections/internal'
import type { Collection, PriorityQueueReader } from '@mosaik/node'
import { quotedValue } from './check.ts'
import type { ReadEntries } from './read.ts'
import { LineError } from './line-error.ts'

/**
 * Number of existing entries to sample from the collection. Their types are compared with those in the imported file.
 */
const SAMPLE = 100

/**
 * Checks that an import has guessed the types of a CSV file's cells correctly. CSV does not say whether `7` is a number
 * or text, so the guess can be wrong.
 *
 * The check compares the file with a sample of the collection's existing entries. Throws `ERR_BAD_LINE` if a field has
 * the same type in all sampled entries, but a different type in the file.
 */
export function checkTypes(
  { file, entries, lines, types }: ReadEntries,
  stored: Iterable<CollectionEntry>,
  fields: readonly string[],
): void {
  if (types.size === 0) return
  const sample = Iterator.from(stored).take(SAMPLE).toArray()
  for (const field of fields) {
    const [type, ...others] = new Set(sample.map((entry) => typeof entry[field]))
    if (type === undefined || others.length > 0 || field === 'index') continue
    const other = entries.findIndex((entry) => typeof entry[field] !== type)
    if (other === -1) continue
    const found = entries[other]?.[field]
    const help =
      type === 'string' ? 'pass --text to read all cells as text' : 'correct the column, or import a JSON file, whose types are not checked'
    const message = `${field} is ${quotedValue(found)}, ${nameOf(typeof found)}, but each stored ${field} is ${nameOf(type)}; ${help}`
    throw new LineError({ line: lines[other] as number }, message).in(file)
  }
}

/** Throws `ERR_BAD_LINE` if the file would overfill a queue. A full queue would silently drop its lowest entry. */
export function checkCapacity({ file, entries, lines }: ReadEntries, handle: Collection<unknown>, skip: number): void {
  const queue = handle as PriorityQueueReader<number, unknown, unknown>
  if (queue.capacity === undefined) return
  let room = queue.capacity - queue.size
  const over = entries.findIndex(({ key }, i) => i >= skip && !queue.has(key) && --room < 0)
  if (over === -1) return
  const message = `the queue has ${queue.size} entries and a capacity of ${queue.capacity}, so this entry does not fit; remove some entries`
  throw new LineError({ line: lines[over] as number }, message).in(file)
}

function nameOf(type: string): string {
  if (type === 'object') return 'an object'
  return type === 'string' ? 'text' : `a ${type}`
}
