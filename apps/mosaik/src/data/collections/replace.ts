/**
 * Replaces the contents of a collection by writing only the differences. Readers of a map, set or queue therefore keep
 * seeing the unchanged entries throughout.
 */
import {
  CHARGED_BYTES,
  decodeKey,
  type EntryKind,
  formatOf,
  type PackedItems,
  type StoredItem,
  unpackItems,
} from '@mosaik/collections/internal'
import { type Clock, sleep } from '@mosaik/core'
import { type CellWriter, type Collection, type MapWriter, MosaikError, type VecWriter } from '@mosaik/node'
import { KIND_ADAPTERS } from './kinds.ts'

/**
 * Size limits of one write, in bytes and in entries. They apply when an import or a replacement is split into several
 * writes.
 */
const BATCH = { bytes: 1024 * 1024, entries: 10_000 }

/** How long and how often `whenRoom` retries. A follower that lags needs some seconds to apply a removal. */
const ROOM = { waitMs: 15_000, pauseMs: 100 }

export interface Replacement {
  readonly kind: EntryKind
  readonly current: PackedItems
  readonly wanted: PackedItems
  /** The `ttl` of the wanted entries of a Map that have one, as `lifetimesOf` returns them. */
  readonly lifetimes?: ReadonlyMap<string, number>
  /** The keys of the current entries that have a `ttl`, in the same form. */
  readonly expiring?: Pick<ReadonlySet<string>, 'has'>
  /** Whether an entry with a wanted `ttl` is written even if its value is unchanged. */
  readonly renews?: boolean
}

/** Numbers of entries that must be written and removed to replace a collection's contents. */
export interface Differences {
  readonly written: number
  readonly removed: number
}

/** An entry is `shortened` if it is overwritten with one that counts less towards a Map's `maxBytes`. */
type Step = keyof Differences | 'shortened'

export function countDifferences(replacement: Replacement): Differences {
  const counts = { written: 0, removed: 0 }
  for (const [step] of differences(replacement)) counts[step === 'removed' ? step : 'written']++
  return counts
}

/**
 * Checks whether the collection's contents can be replaced with the `count` wanted entries. Returns the reason if they
 * cannot, and otherwise undefined.
 */
export function whyNotReplaceable({ kind, current, wanted }: Replacement, count: number, capacity: number | undefined): string | undefined {
  if (capacity !== undefined && count > capacity) return `the queue has a capacity of ${capacity}, but the file has ${count} entries`
  if (kind !== 'once' || current.length === 0 || Buffer.compare(current, wanted) === 0) return undefined
  return 'the once collection already has a different value, which cannot change'
}

/**
 * Replaces the collection's contents by writing the differences. If it fails partway, a second call completes the
 * remaining work. `onProgress` receives the running total of entries written or removed. With `onlyShrinks`, it
 * only makes room.
 */
export async function replaceEntries(
  handle: Collection<unknown>,
  replacement: Replacement,
  options: Patience & { readonly onProgress: (done: number) => void; readonly onlyShrinks?: boolean },
): Promise<void> {
  const { signal, onProgress } = options
  const { kind } = replacement
  if (kind === 'vec') {
    const [, first] = differences(replacement).next().value ?? []
    if (first !== undefined) await (handle as VecWriter<unknown>).truncate(formatOf(kind).entryOf(first)['index'] as number)
  }
  // Making room first keeps the collection from growing beyond both its old and its new size. Otherwise it could reach the
  // memory limit, or a bounded Map or queue could evict an entry that must stay.
  const steps: readonly Step[] = kind === 'vec' ? ['written'] : ['removed', 'shortened', 'written']
  let done = 0
  for (const step of steps) {
    if (step === 'written' && options.onlyShrinks === true) return
    const affected = differences(replacement).flatMap(([each, item]) => (each === step ? [item] : []))
    for (const batch of inBatches(affected, step === 'removed' ? ([key]) => key.length : itemBytes)) {
      signal.throwIfAborted()
      await sendOrSplit(batch, (items) =>
        step === 'removed' ? removeItems(handle, kind, items) : whenRoom(() => writeItems(handle, replacement, items), options),
      )
      onProgress((done += batch.length))
    }
  }
}

export interface Patience {
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Repeats a write that is refused with `ERR_FULL` for a while. A full voter says only after a removal that it has room again. */
export async function whenRoom<T>(write: () => Promise<T>, { clock, signal }: Patience): Promise<T> {
  for (const end = clock.monotonic() + ROOM.waitMs; ; await sleep(clock, ROOM.pauseMs, { signal })) {
    try {
      return await write()
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_FULL') || clock.monotonic() >= end) throw error
    }
  }
}

/**
 * Compares the current and the wanted contents, and yields the stored entries to write and to remove, in key order. A
 * vec is rewritten from its first difference to its end.
 */
function* differences(replacement: Replacement): Generator<readonly [Step, StoredItem], undefined> {
  const { kind, current, wanted, lifetimes, expiring, renews } = replacement
  const [olds, news] = [unpackItems(current), unpackItems(wanted)]
  let [old, next] = [olds.next().value, news.next().value]
  let isRewriting = false
  const isRenewed = ([key]: StoredItem): boolean => renews === true && lifetimes?.has(key.toString('latin1')) === true
  while (old !== undefined || next !== undefined) {
    const order = old === undefined ? 1 : next === undefined ? -1 : Buffer.compare(old[0], next[0])
    if (order < 0) yield ['removed', old as StoredItem]
    else if (order > 0 || isRewriting || isRenewed(next as StoredItem) || !(old as StoredItem)[1].equals((next as StoredItem)[1])) {
      isRewriting = kind === 'vec'
      const [key, value] = next as StoredItem
      const text = key.toString('latin1')
      const addedTtls = Number(lifetimes?.has(text) === true) - Number(expiring?.has(text) === true)
      const isShorter = !isRewriting && order === 0 && value.length + addedTtls * CHARGED_BYTES.ttl < (old as StoredItem)[1].length
      yield [isShorter ? 'shortened' : 'written', next as StoredItem]
    }
    if (order <= 0) old = olds.next().value
    if (order >= 0) next = news.next().value
  }
}

export function itemBytes([key, value]: StoredItem): number {
  return key.length + value.length
}

/** Groups items into writes within the limits of `BATCH`. A larger item gets a write of its own. */
export function* inBatches<T>(items: Iterable<T>, bytesOf: (item: T) => number): Generator<readonly T[]> {
  let batch: T[] = []
  let bytes = 0
  for (const item of items) {
    const size = bytesOf(item)
    if (batch.length > 0 && (bytes + size > BATCH.bytes || batch.length >= BATCH.entries)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(item)
    bytes += size
  }
  if (batch.length > 0) yield batch
}

/**
 * Writes the items as one batch. If the batch is rejected as invalid, splits it in half and retries each half.
 *
 * Splitting helps when a value is nested almost as deeply as the codec allows. Such a value is valid alone. But a batch
 * adds two levels of nesting around its values, which can exceed the limit. Repeated splitting eventually leaves that
 * value on its own, and a single item is sent without the extra levels.
 */
async function sendOrSplit(items: readonly StoredItem[], send: (items: readonly StoredItem[]) => Promise<unknown>): Promise<void> {
  try {
    await send(items)
  } catch (error) {
    if (items.length === 1 || !MosaikError.is(error, 'ERR_INVALID_DATUM')) throw error
    await sendOrSplit(items.slice(0, items.length >> 1), send)
    await sendOrSplit(items.slice(items.length >> 1), send)
  }
}

function writeItems(handle: Collection<unknown>, { kind, lifetimes }: Replacement, items: readonly StoredItem[]): Promise<unknown> {
  const entries = items.map((item) => ({ ...formatOf(kind).entryOf(item), ttl: lifetimes?.get(item[0].toString('latin1')) }))
  return KIND_ADAPTERS[kind].add(handle, entries)
}

function removeItems(handle: Collection<unknown>, kind: EntryKind, items: readonly StoredItem[]): Promise<unknown> {
  if (kind === 'cell') return (handle as CellWriter<unknown>).clear()
  const keyed = handle as MapWriter<unknown, unknown>
  const keys = items.map(([key]) => decodeKey(key))
  return keys.length === 1 ? keyed.remove(keys[0]) : keyed.removeMany(keys)
}
