/**
 * Orders and verifies the items of a WorkQueue or Topic, which are restored as a whole. docs/protocol/work-queue.md and
 * docs/protocol/topic.md describe the items.
 */
import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { type Collection, MosaikError, type TopicReader, type WorkQueueReader } from '@mosaik/node'
import { formatCount, plural } from '../../terminal/units.ts'
import { decodeKey, type StoredItem, unpack } from '../collections/items.ts'
import { isSectionItem, type SplitSnapshot } from '../collections/sections.ts'
import type { SavedCollection } from './file.ts'

/** The `state` of a completed job. */
const COMPLETED = 3
/** First byte of the keys of a topic's cursors. */
const CURSORS = 0x84
/** Maximum number of schedules in a queue, and of cursors in a topic. */
const MAX_NAMES = 10_000

interface JobValues {
  readonly data: unknown
  readonly result?: unknown
}

/**
 * The reason why a saved item was not restored. It is `refused` if the application's codecs rejected the item, and `full`
 * if the collection had no room for it.
 */
type Loss = 'refused' | 'full' | undefined

/**
 * Returns the items in the order in which they must be written. A queue numbers completed jobs as it receives them, and
 * its retention drops the lowest numbers. So these jobs come first, in the order of their completion.
 */
export function itemsToRestore(saved: SavedCollection): Iterable<StoredItem> {
  const items = itemsOf(saved)
  if (saved.kind === 'topic') return items
  const rankOf = (item: StoredItem): number => (isJobItem(item) ? jobOf(item[1]).completion : undefined) ?? Number.MAX_SAFE_INTEGER
  return Array.from(items, (item) => ({ item, rank: rankOf(item) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item)
}

/**
 * Throws if the restore has lost items. `copy` comes from one of the application's replicas, and `handle` must have
 * reached its version.
 *
 * This node's replica has no codecs, so it accepts every item. If the copy lacks an item that this replica still has, the
 * application's codecs have refused it. An item that both lack may have been removed by a writer or by retention.
 */
export function assertRestored(saved: SavedCollection, copy: SplitSnapshot, handle: Collection<unknown>): void {
  const copied = new Map(itemsOf(copy).map(([key, value]) => [key.toString('latin1'), value]))
  const lossOf = saved.kind === 'topic' ? topicLosses(handle as never) : queueLosses(handle as never)
  const counts = { refused: 0, full: 0 }
  for (const item of itemsOf(saved)) {
    const loss = lossOf(item, copied.get(item[0].toString('latin1')))
    if (loss !== undefined) counts[loss]++
  }
  if (counts.refused > 0) throw refusedError(counts.refused)
  if (counts.full === 0) return
  const names = saved.kind === 'topic' ? 'cursors' : 'schedules'
  throw new MosaikError(
    'ERR_FULL',
    `the collection has no room for ${formatCount(counts.full)} of the saved ${names}, because it already has ${formatCount(MAX_NAMES)}; remove unused ones`,
  )
}

export function refusedError(count: number): MosaikError {
  return new MosaikError(
    'ERR_INVALID_DATUM',
    `the collection's replicas refuse ${plural(count, 'entry', 'entries')}; define the collection with the codecs that it had when the backup was made`,
  )
}

function queueLosses(queue: WorkQueueReader<unknown, unknown>): (item: StoredItem, copied: Buffer | undefined) => Loss {
  const { schedules } = queue
  return (item, copied) => {
    if (isSectionItem(item) || copied?.equals(item[1]) === true) return undefined
    const key = decodeKey(item[0])
    if (typeof key === 'number') return undefined // a pause or a limit, which has no codec and always finds room
    if (typeof key !== 'string') return copied === undefined ? lossOfName(schedules, (key as [string])[0]) : undefined
    const wanted = jobOf(item[1])
    const isWanted = (job: JobValues | undefined): boolean =>
      job !== undefined && isSame(job.data, wanted.data) && (wanted.result === undefined || isSame(job.result, wanted.result))
    return !isWanted(copied && jobOf(copied)) && isWanted(queue.get(key)) ? 'refused' : undefined
  }
}

function topicLosses({ start, cursors }: TopicReader<unknown>): (item: StoredItem, copied: Buffer | undefined) => Loss {
  return (item, copied) => {
    const [key, value] = item
    if (!isSectionItem(item)) return copied?.equals(value) !== true && key.readBigUInt64BE() >= start ? 'refused' : undefined
    return key[0] === CURSORS && copied === undefined ? lossOfName(cursors, decodeKey(key.subarray(1)) as string) : undefined
  }
}

/** Explains why the copy lacks a schedule or cursor. `own` holds those of this node's replica. */
function lossOfName(own: ReadonlyMap<string, unknown>, name: string): Loss {
  if (own.has(name)) return 'refused'
  return own.size >= MAX_NAMES ? 'full' : undefined
}

function itemsOf({ items, extra = new Uint8Array() }: Pick<SplitSnapshot, 'items' | 'extra'>): IteratorObject<StoredItem> {
  return Iterator.from([items, extra]).flatMap(unpack)
}

function isJobItem(item: StoredItem): boolean {
  return !isSectionItem(item) && typeof decodeKey(item[0]) === 'string'
}

/** Decodes a job's item. `completion` is the position of a completed job in the order of completion. */
function jobOf(value: Buffer): JobValues & { readonly completion: number | undefined } {
  const [spec, , state, , serial, , , , , results] = decodeCanonical(value) as readonly unknown[]
  const [[data], [result]] = [spec as readonly unknown[], results as readonly unknown[]]
  return { data, result, completion: state === COMPLETED ? (serial as number) : undefined }
}

function isSame(a: unknown, b: unknown): boolean {
  return a !== undefined && Buffer.compare(canonical(a as CanonicalValue), canonical(b as CanonicalValue)) === 0
}
