import type { Codec } from '@mosaik/core'
import { type Collection, MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { formatCount, plural } from '../../terminal/units.ts'
import { type CollectionCopy, copyCollection } from '../collections/copy.ts'
import { definitionFor } from '../collections/find.ts'
import { decodeItem, pack, type StoredItem, unpack } from '../collections/items.ts'
import { type CollectionKindName, hasAdapter, KIND_ADAPTERS } from '../collections/kinds.ts'
import { openCollection } from '../collections/open.ts'
import {
  countDifferences,
  type Differences,
  inBatches,
  replaceEntries,
  type Replacement,
  whyNotReplaceable,
} from '../collections/replace.ts'
import { lifetimesOf } from '../collections/sections.ts'
import type { Failure, SavedCollection } from './file.ts'
import { collectionTitle, refreshGroups } from './selection.ts'
import { assertRestored, itemsToRestore, refusedError } from './whole.ts'

export interface RestoreOptions {
  /** Whether the restore may overwrite a collection that already has entries (`--replace`). */
  readonly replace: boolean
  readonly secrets: readonly string[]
  readonly signal: AbortSignal
  readonly onProgress: (title: string, done: number, total: number) => void
  readonly onRestored: (saved: SavedCollection, result: RestoreResult) => void
}

export interface RestoreResult extends Differences {
  /** Number of entries that differ from the file after the restore, because other nodes wrote meanwhile. */
  readonly differing: number
  /** Whether the running program defines the collection with options that differ from the saved ones. */
  readonly hasOtherOptions: boolean
}

/** A saved collection that is restored entry by entry. A WorkQueue or Topic is restored as a whole instead. */
type SavedEntries = SavedCollection & { readonly kind: CollectionKindName }

function hasEntries(saved: SavedCollection): saved is SavedEntries {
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
  encode: (priority) => (typeof priority === 'string' ? Buffer.from(priority, 'hex') : (priority as Uint8Array)),
  decode: (bytes) => Buffer.from(bytes).toString('hex'),
}

/**
 * Restores the saved collections into the running network. All collections are checked first: if any cannot be
 * restored, this rejects with `ERR_NOT_ALLOWED` and writes nothing. A failure after that check rejects with
 * `ERR_INTERRUPTED`.
 */
export async function restoreCollections(
  client: NetworkClient,
  collections: readonly SavedCollection[],
  options: RestoreOptions,
): Promise<void> {
  const overview = await refreshGroups(client, options.signal)
  const targets: (readonly [SavedCollection, CollectionState])[] = []
  const failures: Failure[] = []
  for (const saved of collections) {
    try {
      const target = targetOf(saved, collections, overview)
      await (hasEntries(saved) ? compare(client, saved, target, options) : checkWhole(client, target, options))
      targets.push([saved, target])
    } catch (error) {
      options.signal.throwIfAborted()
      failures.push({ title: collectionTitle(saved), reason: (error as Error).message })
    }
  }
  if (failures.length > 0) {
    const lines = failures.map(({ title, reason }) => `\n  ${title}: ${reason}`).join('')
    const which = `${formatCount(failures.length)} of ${plural(collections.length, 'collection')}`
    throw new MosaikError('ERR_NOT_ALLOWED', `nothing was changed, since ${which} cannot be restored (--exclude NAME skips one):${lines}`)
  }
  for (const [done, [saved, target]] of targets.entries()) {
    try {
      options.onRestored(
        saved,
        await (hasEntries(saved) ? restoreOne(client, saved, target, options) : restoreWhole(client, saved, target, options)),
      )
    } catch (cause) {
      const state = `${formatCount(done)} of ${plural(targets.length, 'collection')} restored, and ${collectionTitle(saved)} may be partly restored`
      throw new MosaikError('ERR_INTERRUPTED', `${state}: ${(cause as Error).message}. Repeat the restore with --replace`, { cause })
    }
  }
}

/**
 * Finds the running collection into which a saved one is restored. The first choice is the collection with exactly the
 * saved definition. If there is none, a collection with the same name, version and kind is used, provided that the
 * match is unambiguous.
 */
function targetOf(saved: SavedCollection, all: readonly SavedCollection[], { collections }: Overview): CollectionState {
  const isNamesake = ({ id, kind }: Pick<CollectionState, 'id' | 'kind'>): boolean => id === saved.id && kind === saved.kind
  const namesakes = collections.filter(isNamesake)
  const isUnique = namesakes.length === 1 && all.filter(isNamesake).length === 1
  const target = namesakes.find(({ group }) => group === saved.group) ?? (isUnique ? namesakes[0] : undefined)
  if (target === undefined) {
    const how = namesakes.length === 0 ? '' : ` with the options ${JSON.stringify(saved.definition.options)}`
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no program has the collection open${how}, so no node would keep its entries; start the program first`,
    )
  }
  if (saved.definition.hasSecret && !target.definition.hasSecret)
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      'the collection was saved with a secret, but the running collection has none; give its definition a secret',
    )
  return target
}

/**
 * Compares the backup with the current contents of the running collection. Rejects if those contents cannot be
 * replaced. Also rejects if the restore would change a non-empty collection and the user has not passed `--replace`.
 */
async function compare(
  client: NetworkClient,
  { kind, items: wanted, entries, extra }: SavedEntries,
  target: CollectionState,
  { replace, secrets, signal }: RestoreOptions,
): Promise<Replacement & Differences & { readonly secret: string | undefined }> {
  const copy = await copyCollection(client, target, { secrets, stale: false, signal })
  const replacement = { kind, current: copy.items, wanted, lifetimes: lifetimesOf(extra) }
  const obstacle = whyNotReplaceable(replacement, entries, target.definition.options.capacity)
  if (obstacle !== undefined) throw new MosaikError('ERR_NOT_ALLOWED', obstacle)
  const { written, removed } = countDifferences(replacement)
  if (!replace && copy.count > 0 && written + removed > 0) {
    const has = plural(copy.count, 'entry', 'entries')
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      `the collection already has ${has}; give --replace to write ${formatCount(written)} and remove ${formatCount(removed)}`,
    )
  }
  return { ...replacement, written, removed, secret: copy.secret }
}

/**
 * Restores one collection from the backup. The restore as a whole begins by comparing all collections with the backup,
 * but that may have been minutes ago. So this function first compares its collection again.
 */
async function restoreOne(
  client: NetworkClient,
  saved: SavedEntries,
  target: CollectionState,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const { secrets, signal } = options
  const { written, removed, secret, ...replacement } = await compare(client, saved, target, options)
  const result = { written, removed, differing: 0, hasOtherOptions: target.group !== saved.group }
  if (written + removed === 0) return result
  const types = hasEncodedPriorities(replacement) ? { priority: OPAQUE_PRIORITY } : undefined
  await using handle = await openCollection(client, definitionFor(target, secret, target.name, types), options)
  const onProgress = (done: number): void => options.onProgress(collectionTitle(saved), done, written + removed)
  await replaceEntries(handle, replacement, { signal, onProgress })
  const copy = await copyCollection(client, target, { secrets, stale: false, signal })
  const left = countDifferences({ ...replacement, current: copy.items })
  const differing = left.written + left.removed
  if (differing > 0 && (await isRefused(handle, copy, replacement, signal))) throw refusedError(left.written)
  return { ...result, differing }
}

/**
 * Checks that a WorkQueue or Topic can be read, and that it is empty unless the user has passed `--replace`. Schedules
 * and cursors do not count, since a program creates them when it starts. Returns the secret that opens the collection.
 */
async function checkWhole(client: NetworkClient, target: CollectionState, options: RestoreOptions): Promise<string | undefined> {
  if (!options.replace && target.size > 0)
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      `the collection already has ${plural(target.size, 'entry', 'entries')}; give --replace to remove them`,
    )
  return (await copyCollection(client, target, { secrets: options.secrets, stale: false, signal: options.signal })).secret
}

/** Restores a WorkQueue or Topic. Without `--replace`, a queue keeps the schedules that are not in the file. */
async function restoreWhole(
  client: NetworkClient,
  saved: SavedCollection,
  { group }: CollectionState,
  options: RestoreOptions,
): Promise<RestoreResult> {
  // Look again, since the program may have written to the collection while other collections were restored.
  const target = (await refreshGroups(client, options.signal)).collections.find((each) => each.group === group)
  if (target === undefined) throw new MosaikError('ERR_NOT_FOUND', 'no program has the collection open any more')
  const secret = await checkWhole(client, target, options)
  await using handle = (await openCollection(client, definitionFor(target, secret, target.name), options)) as Restorable
  let [isFirst, done] = [options.replace || saved.kind === 'topic', 0]
  for (const batch of inBatches(itemsToRestore(saved), 'written')) {
    options.signal.throwIfAborted()
    await handle.restoreItems(batch, isFirst)
    isFirst = false
    options.onProgress(collectionTitle(saved), Math.min((done += batch.length), saved.entries), saved.entries)
  }
  if (isFirst) await handle.restoreItems([], true) // the file has no items, so the collection is only emptied
  const { secrets, signal } = options
  const copy = await copyCollection(client, target, { secrets, stale: false, signal })
  if (copy.lineage === handle.version.lineage) {
    await handle.when.reaches({ lineage: copy.lineage, index: copy.index }, { signal })
    assertRestored(saved, copy, handle)
  }
  return { written: saved.entries, removed: target.size, differing: 0, hasOtherOptions: group !== saved.group }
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
  handle: Collection<unknown>,
  { lineage, index }: CollectionCopy,
  { kind, wanted }: Replacement,
  signal: AbortSignal,
): Promise<boolean> {
  if (lineage !== handle.version.lineage) return false
  await handle.when.reaches({ lineage, index }, { signal })
  return handle.version.index === index && Buffer.compare(pack(kind, KIND_ADAPTERS[kind].entries(handle as never)), wanted) === 0
}

function hasEncodedPriorities({ kind, current, wanted }: Replacement): boolean {
  const [first] = unpack(wanted.length > 0 ? wanted : current)
  return first !== undefined && decodeItem(kind, first)['priority'] instanceof Uint8Array
}
