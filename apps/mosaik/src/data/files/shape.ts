import type { Entry } from '../collections/kinds.ts'
import type { Place } from './line-error.ts'

/** The entries that a file's records must become. */
export interface Shape {
  /** Parts of an entry in this kind of collection, such as `key` and `value`. */
  readonly fields: readonly string[]
  /** Name of the column or JSON field with the keys. */
  readonly key: string
}

/** An entry with its place in the file. */
export interface Found {
  readonly place: Place
  readonly entry: Entry
}

/** Finds a name, preferably in the same letter case. */
export function findName(names: readonly string[], wanted: string): string | undefined {
  return names.includes(wanted) ? wanted : names.find((name) => name.toLowerCase() === wanted.toLowerCase())
}

/** Whether these names are those of an exported entry without a key: `value`, and for a list perhaps `index`. */
export function isWrapped(names: readonly string[], { fields }: Shape): boolean {
  return names.includes('value') && names.every((name) => fields.includes(name))
}
