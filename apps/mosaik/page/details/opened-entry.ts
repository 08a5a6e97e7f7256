/** Follows the entry that the user has opened while the rows around it change. */
import { keyPlaceIn } from '../../src/ui/display.ts'
import type { Rows } from '../../src/ui/types.ts'

/** The JSON text of each field of an entry. */
export type Row = readonly string[]

export interface OpenedEntry {
  /** The entry's key, as `rowKeyOf` returns it. That of a list item changes when the item moves. */
  readonly key: string
  /** The entry as it was opened. A list item has its present index. */
  readonly original: Row
  /** The entry now: null if it is gone, and undefined if the rows do not say. */
  readonly current: Row | null | undefined
  /** The entry's latest place among the rows. */
  readonly place: number
  /** The rows in which it was last looked for. */
  readonly among: Rows
}

/** Returns the text that identifies a row. A Cell or Once has one entry, which stays the same when its value changes. */
export function rowKeyOf(kind: string, fields: readonly string[], row: Row): string {
  return kind === 'cell' || kind === 'once' ? 'value' : (row[keyPlaceIn(fields)] ?? '')
}

/**
 * Finds the entry with this key in new rows. `elsewhere` is what is known of it if it is not among them. Returns undefined
 * while it has never been seen.
 */
export function followEntry(
  kind: string,
  key: string,
  before: OpenedEntry | undefined,
  among: Rows,
  elsewhere: OpenedEntry['current'],
): OpenedEntry | undefined {
  if (kind === 'vec' && before !== undefined) return followItem(before, among)
  const place = among.rows.findIndex((row) => rowKeyOf(kind, among.fields, row) === key)
  const current = among.rows[place] ?? elsewhere
  const original = before?.original ?? current
  if (original === undefined || original === null) return undefined
  return { key, original, current, place: place === -1 ? (before?.place ?? 0) : place, among }
}

/** A list item has no identity. Once the rows leave a doubt about where it is, it counts as gone for good. */
function followItem(before: OpenedEntry, among: Rows): OpenedEntry {
  const index = before.current === null ? undefined : indexAfter(before, among)
  if (index === undefined) return { ...before, current: null, among }
  const key = String(index)
  const place = among.rows.findIndex(([each]) => each === key)
  const original = before.original.with(0, key)
  return { key, original, current: among.rows[place], place: place === -1 ? before.place : place, among }
}

function indexAfter({ key, original: [, value], among }: OpenedEntry, rows: Rows): number | undefined {
  const index = Number(key)
  if (rows.version === among.version) return index
  const old = itemsOf(among)
  const now = itemsOf(rows)
  if (old.values.get(index) !== value) return undefined
  if (hasStayed(index, old, now)) return index
  const [moved, ...others] = placesOf(value, now)
  if (moved === undefined || others.length > 0 || placesOf(value, old).length > 1) return undefined
  const keepsNeighbour = [-1, 1].some((step) => old.values.get(index + step) === now.values.get(moved + step))
  return moved === index || keepsNeighbour ? moved : undefined
}

/** Whether the item, the items before it and those that equal it are all in their places, as far as the rows show. */
function hasStayed(index: number, old: Items, now: Items): boolean {
  const value = old.values.get(index)
  const isKnown = (at: number): boolean => now.values.has(at) || at >= now.length
  const witnesses = old.values.entries().filter(([at, each]) => isKnown(at) && (at < index || each === value))
  if (!isKnown(index) || witnesses.some(([at, each]) => now.values.get(at) !== each)) return false
  // If a run of equal items has grown or shrunk, nothing tells at which end.
  let end = index
  while (old.values.get(end) === value) end++
  return isKnown(end) ? now.values.get(end) !== value : now.length === old.length
}

/** The items of a list that the page knows, by their index. */
interface Items {
  readonly values: ReadonlyMap<number, string | undefined>
  readonly length: number
}

function itemsOf({ rows, found, list: { length, around } = { length: found, around: [] } }: Rows): Items {
  return { values: new Map([...around, ...rows].map(([index, value]) => [Number(index), value])), length }
}

function placesOf(value: string | undefined, { values }: Items): readonly number[] {
  return [...values.keys()].filter((at) => values.get(at) === value)
}
