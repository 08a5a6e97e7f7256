import type { Clock, WaitOptions } from '@mosaik/core'
import { sleep } from '@mosaik/core'
import { toJson } from '../data/values.ts'
import { raceWaits } from './events.ts'
import type { OpenCollection } from './collection-cache.ts'
import type { Rows } from './types.ts'

export interface RowQuery {
  /**
   * Search words. An entry matches if any field contains one of them, ignoring case. If there are none, all entries
   * match.
   */
  readonly words: readonly string[]
  readonly limit: number
}

const MAX_TEXT = 10_000
const MAX_ROWS = 1_000
const MAX_WORDS = 100

/**
 * Minimum pause between two scans of a collection, ms. After a slow scan, the pause grows to `PAUSE_FACTOR` times the
 * scan's duration. Scanning therefore takes at most a fifth of the time.
 */
const PAUSE_MS = 250
const PAUSE_FACTOR = 4
/** Time after which a scan yields to the event loop, ms. */
const SLICE_MS = 8
const ENTRIES_PER_CLOCK_CHECK = 64

export function queryOf(params: URLSearchParams): RowQuery {
  const words = (params.get('find') ?? '').toLowerCase().split(/[\s,;]+/).filter((word) => word !== '') // prettier-ignore
  const limit = Number(params.get('limit') ?? 100)
  return { words: words.slice(0, MAX_WORDS), limit: Number.isInteger(limit) ? Math.min(MAX_ROWS, Math.max(1, limit)) : 100 }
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
    return { ...(await find(open, query, clock, waiting)), version: version.index, isOnline }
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

async function find({ handle, adapter }: OpenCollection, { words, limit }: RowQuery, clock: Clock, waiting: WaitOptions) {
  const { fields } = adapter
  const rows: (readonly string[])[] = []
  const expiresAt: (number | null)[] = []
  let [found, looked, paused] = [0, 0, clock.monotonic()]
  for (const entry of adapter.entries(handle)) {
    if (words.length === 0 && rows.length === limit) return { fields, rows, expiresAt, found: sizeOf(handle) ?? found }
    const texts = fields.map((field) => JSON.stringify(toJson(entry[field])))
    if (words.length === 0 || texts.some((text) => words.some((word) => text.toLowerCase().includes(word)))) {
      found++
      if (rows.length < limit) {
        const ttl = adapter.ttlOf?.(handle, entry)
        rows.push(texts.map(truncated))
        expiresAt.push(ttl === undefined ? null : clock.now() + ttl)
      }
    }
    if (++looked % ENTRIES_PER_CLOCK_CHECK !== 0 || clock.monotonic() - paused < SLICE_MS) continue
    await sleep(clock, 0, waiting)
    paused = clock.monotonic()
  }
  return { fields, rows, expiresAt, found }
}

/**
 * Truncates JSON after `MAX_TEXT` characters and appends an ellipsis. A truncated result is not JSON, so send it as a
 * string.
 */
export function truncated(json: string): string {
  return json.length > MAX_TEXT ? `${json.slice(0, MAX_TEXT).toWellFormed()}…` : json
}

function sizeOf(handle: object): number | undefined {
  const { size, length } = handle as { readonly size?: number; readonly length?: number }
  return size ?? length
}
