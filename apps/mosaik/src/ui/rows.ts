import type { CollectionEntry } from '@mosaik/collections/internal'
import type { Clock, WaitOptions } from '@mosaik/core'
import { sleep } from '@mosaik/core'
import type { VecWriter } from '@mosaik/node'
import type { Queue } from '../data/collections/kinds.ts'
import { parseJson, SAMPLE, toJson } from '../data/values.ts'
import { hasKeys, keyPlaceIn, MAX_ROWS, truncated, valueTypeOf } from './display.ts'
import { raceWaits } from './events.ts'
import type { OpenCollection } from './collection-cache.ts'
import { rankingFor } from './search.ts'
import type { Rows } from './types.ts'

export interface RowQuery {
  /** The search as the user has typed it. A blank one matches all entries. */
  readonly search: string
  readonly limit: number
  /** The key or index of the entry that the window has open, as JSON. */
  readonly opened: string | undefined
}

/**
 * Minimum pause between two scans of a collection, ms. After a slow scan, the pause grows to `PAUSE_FACTOR` times the
 * scan's duration. Scanning therefore takes at most a fifth of the time.
 */
const PAUSE_MS = 250
const PAUSE_FACTOR = 4
/** Time after which a scan yields to the event loop, ms. */
const SLICE_MS = 8
const ENTRIES_PER_CLOCK_CHECK = 64
/** Number of items on each side of an open list item that the page gets, so that it can follow an item that is not listed. */
const AROUND = 50

export function queryOf(params: URLSearchParams): RowQuery {
  const limit = Number(params.get('limit') ?? 100)
  return {
    search: params.get('find') ?? '',
    limit: Number.isInteger(limit) ? Math.min(MAX_ROWS, Math.max(1, limit)) : 100,
    opened: params.get('open') ?? undefined,
  }
}

/** Yields the matching rows now and after each change, until the collection closes. */
export function followRows(
  open: OpenCollection,
  query: RowQuery,
  clock: Clock,
  waiting: WaitOptions,
): AsyncGenerator<Rows, void, undefined> {
  return followChanges(open.handle, clock, waiting, async () => {
    const { version, isOnline } = open.handle
    const opened = query.opened === undefined ? undefined : rowWith(open, query.opened)
    const list = open.kind === 'vec' && { list: listAround(open, Number(query.opened)) }
    return {
      ...(await find(open, query, clock, waiting)),
      ...list,
      search: query.search,
      types: typesIn(open),
      opened,
      version: version.index,
      isOnline,
    }
  })
}

/** Yields what `scan` returns now and after each change, with the pauses of `PAUSE_MS`, until the collection closes. */
export async function* followChanges<T>(
  handle: OpenCollection['handle'],
  clock: Clock,
  waiting: WaitOptions,
  scan: () => T | Promise<T>,
): AsyncGenerator<T, void, undefined> {
  for (;;) {
    const { version, isOnline } = handle
    const begun = clock.monotonic()
    yield await scan()
    await sleep(clock, Math.max(PAUSE_MS, PAUSE_FACTOR * (clock.monotonic() - begun)), waiting)
    if (handle.version.index === version.index && handle.isOnline === isOnline) await nextChange(handle, waiting)
  }
}

function nextChange({ when, isOnline }: OpenCollection['handle'], { signal }: WaitOptions): Promise<void> {
  return raceWaits(signal, (within) => [when.updated({ signal: within }), (isOnline ? when.offline : when.online)({ signal: within })])
}

async function find(open: OpenCollection, { search, limit }: RowQuery, clock: Clock, waiting: WaitOptions) {
  const { handle, adapter } = open
  const { fields } = adapter
  const rankOf = rankingFor(search)
  const keyPlace = keyPlaceIn(fields)
  /** The first `limit` entries of each rank. */
  const ranked: CollectionEntry[][] = []
  let found = 0
  let looked = 0
  let paused = clock.monotonic()
  for (const entry of adapter.entries(handle)) {
    if (rankOf === undefined && found === limit) {
      found = sizeOf(handle) ?? found
      break
    }
    const values = fields.map((field) => toJson(entry[field]))
    const rank = rankOf === undefined ? 0 : rankOf(values[keyPlace], values)
    if (rank !== undefined) {
      found++
      const peers = (ranked[rank] ??= [])
      if (peers.length < limit) peers.push(entry)
    }
    if (++looked % ENTRIES_PER_CLOCK_CHECK !== 0 || clock.monotonic() - paused < SLICE_MS) continue
    await sleep(clock, 0, waiting)
    paused = clock.monotonic()
  }
  const shown = ranked.flat().slice(0, limit)
  const expiresAt = shown.map((entry) => adapter.ttlOf?.(handle, entry)).map((ttl) => (ttl === undefined ? null : clock.now() + ttl))
  return { fields, rows: shown.map((entry) => rowOf(fields, entry)), expiresAt, found }
}

/** Returns the types that each field has among the first entries, whatever the window searches for. */
function typesIn({ handle, adapter }: OpenCollection): Rows['types'] {
  const sample = Iterator.from(adapter.entries(handle)).take(SAMPLE).toArray()
  return Object.fromEntries(adapter.fields.map((field) => [field, [...new Set(sample.map((entry) => valueTypeOf(entry[field])))]]))
}

function rowOf(fields: readonly string[], entry: CollectionEntry): readonly string[] {
  return fields.map((field) => truncated(JSON.stringify(toJson(entry[field]))))
}

/** Returns the row of the entry with this key in a Map, Set or PriorityQueue, or null if there is none. */
function rowWith({ kind, handle, adapter }: OpenCollection, json: string): Rows['opened'] {
  if (!hasKeys(kind)) return undefined
  const keyed = handle as Queue
  const key = parseJson(json)
  if (!keyed.has(key)) return null
  if (kind === 'set') return rowOf(adapter.fields, { value: key })
  return rowOf(adapter.fields, { key, value: keyed.get(key), ...(kind === 'priority-queue' && { priority: keyed.priorityOf(key) }) })
}

function listAround({ handle, adapter }: OpenCollection, opened: number): NonNullable<Rows['list']> {
  const vec = handle as VecWriter<unknown>
  const near = Number.isSafeInteger(opened) ? Array.from({ length: 2 * AROUND + 1 }, (_, i) => opened - AROUND + i) : []
  const present = near.filter((index) => index >= 0 && index < vec.length)
  return { length: vec.length, around: present.map((index) => rowOf(adapter.fields, { index, value: vec.get(index) })) }
}

function sizeOf(handle: object): number | undefined {
  const { size, length } = handle as { readonly size?: number; readonly length?: number }
  return size ?? length
}
