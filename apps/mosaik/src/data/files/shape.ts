import type { CollectionEntry } from '@mosaik/collections/internal'
import type { FilePosition } from './line-error.ts'

/** The shape of the entries that a file's records are converted to. */
export interface EntryShape {
  /** Parts of an entry in this kind of collection, such as `key` and `value`. */
  readonly fields: readonly string[]
  /** Name of the column or JSON field with the keys. */
  readonly key: string
  /** Whether entries can expire, as in a Map. */
  readonly hasLifetimes: boolean
}

export type Fields = Readonly<Record<string, unknown>>

/** An entry with its position in the file. */
export interface LocatedEntry {
  readonly place: FilePosition
  readonly entry: CollectionEntry
}

/** Finds `wanted` among column or field names regardless of letter case, but prefers an exact match. */
export function findName(names: readonly string[], wanted: string): string | undefined {
  return names.includes(wanted) ? wanted : names.find((name) => name.toLowerCase() === wanted.toLowerCase())
}

/**
 * Returns whether a JSON object with these field names only wraps the real value. An export writes such wrappers for
 * collections without keys: `{ value }`, or `{ index, value }` for a vec.
 */
export function isWrapped(names: readonly string[], { fields }: EntryShape): boolean {
  return names.includes('value') && names.every((name) => fields.includes(name))
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
