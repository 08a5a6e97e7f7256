/** Compares one saved collection with its target, and writes it. */
import {
  type EntryKind,
  formatOf,
  lifetimesOf,
  packEntries,
  type SplitSnapshot,
  type StoredItem,
  unpackItems,
  type WholeKind,
} from '@mosaik/collections/internal'
import type { Codec } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { type Collection, MosaikError, type WorkQueueReader } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState } from '../../monitor/index.ts'
import { formatCount, plural } from '../../terminal/units.ts'
import type { CollectionCopy } from '../collections/copy.ts'
import { hasAdapter, KIND_ADAPTERS } from '../collections/kinds.ts'
import { openFound } from '../collections/open.ts'
import {
  countDifferences,
  type Differences,
  inBatches,
  itemBytes,
  replaceEntries,
  type Replacement,
  whenRoom,
  whyNotReplaceable,
} from '../collections/replace.ts'
import { type SavedCollection, savedSize } from './file.ts'
import type { Step } from './restore-steps.ts'
import { collectionTitle } from './selection.ts'
import type { RestoreTargets } from './targets.ts'

/** Timeout for a wait on the replicas that has none of its own, ms. It outlasts an election and a replica's restart. */
const REPLICAS_MS = 60_000

export interface Restoring {
  /** Whether the restore may overwrite a collection that already has entries (`--replace`). */
  readonly replace: boolean
  readonly targets: RestoreTargets
  readonly signal: AbortSignal
  readonly onProgress: (title: string, done: number, total: number) => void
}

export interface RestoreResult extends Differences {
  /** Number of entries that differ from the file after the restore, because other nodes wrote meanwhile. */
  readonly differing: number
  /** Whether the running program defines the collection with options that differ from the saved ones. */
  readonly hasOtherOptions: boolean
}

/** A saved collection that is restored entry by entry. A WorkQueue or Topic is restored as a whole instead. */
type SavedEntries = SavedCollection & { readonly kind: EntryKind }

export function hasEntries(saved: SavedCollection): saved is SavedEntries {
  return hasAdapter(saved.kind)
}

/** The internal method with which the writer of a WorkQueue or Topic loads snapshot items. `isFirst` empties it first. */
interface Restorable extends Collection<unknown> {
  restoreItems(items: readonly StoredItem[], isFirst: boolean): Promise<unknown>
}

/**
 * A stand-in codec for the priorities of a priority queue. An application may encode priorities with a custom codec,
 * which this tool does not have. The stand-in leaves their bytes unchanged, and represents them as hex strings.
 *
 * Without the real priorities, this node's replica may sort the entries wrongly. The application's own replicas still
 * sort them correctly.
 */
const OPAQUE_PRIORITY: Codec<unknown> = {
  encode: (priority) => (typeof priority === 'string' ? Uint8Array.fromHex(priority) : (priority as Uint8Array)),
  decode: (bytes) => bytes.toHex(),
}

/** Limits a wait that would last for ever if the replicas vanished. */
export function fromReplicas<T>({ network }: NetworkClient, signal: AbortSignal, wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `no replica has responded within ${REPLICAS_MS / 1_000} s`)
  return deadline(network.discovery.endpoint.clock, REPLICAS_MS, wait, late, { signal })
}

/** Whether a database's queue has running attempts. They could write to restored collections, unless the queue is emptied. */
export async function hasAttempts(client: NetworkClient, saved: SavedCollection, options: Restoring): Promise<boolean> {
  const { targets, signal } = options
  const target = await targets.find(saved, [saved])
  assertMayReplace(target, options)
  const { secret } = await targets.joined(target)
  await using queue = (await openFound(client, target, { secret, signal })) as WorkQueueReader<unknown, unknown>
  return queue.counts.active > 0
}

/** Does the part of a step that needs no memory. It empties a WorkQueue or Topic, and cuts a list. */
export async function shrinkOne(client: NetworkClient, { saved, target }: Step, options: Restoring): Promise<void> {
  if (hasEntries(saved)) {
    await restoreOne(client, saved, target, options, true)
    return
  }
  const { targets, signal } = options
  const { secret } = await targets.copy(target, signal)
  await using handle = (await openFound(client, target, { secret, signal })) as Restorable
  await handle.restoreItems([], true)
}

/**
 * Compares the backup with the current contents of the running collection. Rejects if those contents cannot be
 * replaced. Also rejects if the restore would change a non-empty collection and the user has not passed `--replace`.
 */
export async function compare(
  { kind, items: wanted, entries, extra }: SavedEntries,
  target: CollectionState,
  { replace, targets, signal }: Restoring,
): Promise<Replacement & Differences & { readonly copy: CollectionCopy }> {
  const copy = await targets.copy(target, signal)
  const replacement = { kind, current: copy.items, wanted, lifetimes: lifetimesOf(extra), expiring: lifetimesOf(copy.extra) }
  const obstacle = whyNotReplaceable(replacement, entries, target.definition.options.capacity)
  if (obstacle !== undefined) throw new MosaikError('ERR_NOT_ALLOWED', obstacle)
  if (target.database !== undefined && hasEncodedPriorities(replacement))
    throw new MosaikError('ERR_NOT_ALLOWED', 'its priorities have a codec, which a database cannot order; keep it standalone')
  const { written, removed } = countDifferences(replacement)
  if (!replace && copy.count > 0 && written + removed > 0) {
    const has = plural(copy.count, 'entry', 'entries')
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      `the collection already has ${has}; pass --replace to write ${formatCount(written)} and remove ${formatCount(removed)}`,
    )
  }
  return { ...replacement, written, removed, copy }
}

/**
 * Restores one collection from the backup. The restore as a whole begins by comparing all collections with the backup,
 * but that may have been minutes ago. So this function first compares its collection again.
 */
export async function restoreOne(
  client: NetworkClient,
  saved: SavedEntries,
  target: CollectionState,
  options: Restoring,
  onlyShrinks: boolean = false,
): Promise<RestoreResult> {
  const { targets, signal } = options
  const { written, removed, copy: before, ...replacement } = await compare(saved, target, options)
  const result = { written, removed, differing: 0, hasOtherOptions: hasOtherOptions(saved, target) }
  if (written + removed === 0) return result
  const types = hasEncodedPriorities(replacement) ? { priority: OPAQUE_PRIORITY } : undefined
  await using handle = await openFound(client, target, { secret: before.secret, types, signal })
  const onProgress = (done: number): void => options.onProgress(collectionTitle(saved), done, written + removed)
  await replaceEntries(handle, replacement, { clock: client.network.discovery.endpoint.clock, signal, onProgress, onlyShrinks })
  if (onlyShrinks) return result
  const copy = await targets.copy(target, signal)
  const left = countDifferences({ ...replacement, current: copy.items })
  const differing = left.written + left.removed
  if (differing > 0 && (await isRefused(client, handle, copy, replacement, signal))) throw refusedError(left.written)
  return { ...result, differing }
}

/**
 * Checks that a WorkQueue or Topic can be read, and that it is empty unless the user has passed `--replace`. Schedules
 * and cursors do not count, since a program creates them when it starts. Returns its contents.
 */
export async function checkWhole(target: CollectionState, options: Restoring): Promise<CollectionCopy> {
  assertMayReplace(target, options)
  return await options.targets.copy(target, options.signal)
}

function assertMayReplace(target: CollectionState, { replace }: Restoring): void {
  if (!replace && target.size > 0)
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      `the collection already has ${plural(target.size, 'entry', 'entries')}; pass --replace to remove them`,
    )
}

/** Restores a WorkQueue or Topic. Without `--replace`, a queue keeps the schedules that are not in the file. */
export async function restoreWhole(
  client: NetworkClient,
  saved: SavedCollection,
  planned: CollectionState,
  options: Restoring,
): Promise<RestoreResult> {
  // Look again, since the program may have written to the collection while other collections were restored.
  const target = await options.targets.findAgain(saved, planned)
  const { secret, items, extra } = await checkWhole(target, options)
  const result = { written: savedSize(saved), removed: target.size, differing: 0, hasOtherOptions: hasOtherOptions(saved, target) }
  if ([items, extra, saved.items, saved.extra].every((each) => (each?.length ?? 0) === 0)) return result
  await using handle = (await openFound(client, target, { secret, signal: options.signal })) as Restorable
  const patience = { clock: client.network.discovery.endpoint.clock, signal: options.signal }
  let isFirst = options.replace || saved.kind === 'topic'
  let done = 0
  for (const batch of inBatches(formatOf(saved.kind as WholeKind).restoreOrder(itemsOf(saved)), itemBytes)) {
    options.signal.throwIfAborted()
    const empties = isFirst
    await whenRoom(() => handle.restoreItems(batch, empties), patience)
    isFirst = false
    options.onProgress(collectionTitle(saved), Math.min((done += batch.length), saved.entries), saved.entries)
  }
  if (isFirst) await handle.restoreItems([], true) // the file has no items, so the collection is only emptied
  const { targets, signal } = options
  const copy = await targets.copy(target, signal)
  if (copy.lineage === handle.version.lineage) {
    await catchUp(client, handle, copy.index, signal)
    assertRestored(saved, copy, handle)
  }
  return result
}

/**
 * Throws if the restore of a WorkQueue or Topic has lost items. `copy` comes from one of the application's replicas, and
 * `handle` must have reached its version.
 */
function assertRestored(saved: SavedCollection, copy: SplitSnapshot, handle: Collection<unknown>): void {
  const copied = new Map(itemsOf(copy).map(([key, value]) => [key.toString('latin1'), value]))
  const { losses, named } = formatOf(saved.kind as WholeKind)
  const lossOf = losses(handle)
  const counts = { refused: 0, full: 0 }
  for (const item of itemsOf(saved)) {
    const loss = lossOf(item, copied.get(item[0].toString('latin1')))
    if (loss !== undefined) counts[loss]++
  }
  if (counts.refused > 0) throw refusedError(counts.refused)
  if (counts.full > 0)
    throw new MosaikError(
      'ERR_FULL',
      `the collection cannot take ${formatCount(counts.full)} of the saved ${named.noun}, because it already has ${formatCount(named.max)}; remove unused ones`,
    )
}

function itemsOf({ items, extra = new Uint8Array() }: Pick<SplitSnapshot, 'items' | 'extra'>): IteratorObject<StoredItem> {
  return Iterator.from([items, extra]).flatMap(unpackItems)
}

function refusedError(count: number): MosaikError {
  return new MosaikError(
    'ERR_INVALID_DATUM',
    `the collection's replicas refuse ${plural(count, 'entry', 'entries')}; define the collection with the codecs that it had when the backup was made`,
  )
}

/**
 * Returns whether the application's replicas have rejected some of the restored entries. Call it when a copy of the
 * collection, read from one of those replicas after a restore, differs from the backup.
 *
 * This node's own replica serves as the reference. Unlike the application's replicas, it has no codecs, so it accepts
 * every write. The function waits until this node's replica reaches the version of the copy, and compares that replica
 * with the backup. If the two are equal, the log holds the right writes. The copy then differs only because the
 * application's replicas rejected some of them.
 */
async function isRefused(
  client: NetworkClient,
  handle: Collection<unknown>,
  { lineage, index }: CollectionCopy,
  { kind, wanted }: Replacement,
  signal: AbortSignal,
): Promise<boolean> {
  if (lineage !== handle.version.lineage) return false
  await catchUp(client, handle, index, signal)
  return handle.version.index === index && Buffer.compare(packEntries(kind, KIND_ADAPTERS[kind].entries(handle)), wanted) === 0
}

/** Waits until this node's replica has applied its lineage up to `index`. */
async function catchUp(client: NetworkClient, handle: Collection<unknown>, index: number, signal: AbortSignal): Promise<void> {
  const version = { lineage: handle.version.lineage, index }
  await fromReplicas(client, signal, (within) => handle.when.reaches(version, { signal: within }))
}

function hasOtherOptions(saved: SavedCollection, target: CollectionState): boolean {
  if (saved.kind === 'priority-queue' && target.definition.options.capacity !== saved.definition.options.capacity) return true
  if (saved.definition.hasSecret && !target.definition.hasSecret) return true
  return target.group !== saved.group && target.database?.id === saved.database?.id
}

function hasEncodedPriorities({ kind, current, wanted }: Replacement): boolean {
  const [first] = unpackItems(wanted.length > 0 ? wanted : current)
  return first !== undefined && formatOf(kind).entryOf(first)['priority'] instanceof Uint8Array
}
