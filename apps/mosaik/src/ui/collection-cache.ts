import type { CollectionKind, EntryKind } from '@mosaik/collections/internal'
import type { Clock } from '@mosaik/core'
import { type Collection, MosaikError } from '@mosaik/node'
import { hasAdapter, KIND_ADAPTERS, type KindAdapter } from '../data/collections/kinds.ts'
import { invalidOption } from '../errors.ts'

export type Handle = Collection<unknown>

export interface CachedCollection {
  readonly kind: CollectionKind
  readonly handle: Handle
  /** Has a replica add a change of the collection to its audit trail. */
  declareAct(act: string): Promise<void>
  /** The database that this node has opened for the handle. It closes with its last handle. */
  readonly database?: { close(): Promise<void> }
}

/** An open collection with the adapter for its kind. */
export interface OpenCollection {
  readonly kind: EntryKind
  readonly handle: Handle
  readonly adapter: KindAdapter
}

export interface CollectionCacheOptions {
  readonly clock: Clock
  /** Opens the collection that has this group id. */
  readonly open: (group: string) => Promise<CachedCollection>
}

/** Keeps collections open for browser windows. All windows share one handle per collection. */
export interface CollectionCache extends AsyncDisposable {
  /**
   * Opens a collection, or reuses it, and keeps it open until the result is disposed of. Rejects if opening fails, and
   * with `ERR_TOO_LARGE` if too many collections are in use.
   */
  acquire(group: string): Promise<Disposable & { readonly collection: CachedCollection }>
}

/** Maximum number of open collections. The limit exists because each one holds a full replica on this machine. */
const MAX_OPEN = 8
/** Time for which an unused collection stays open, ms. */
const LINGER_MS = 20_000

interface CacheEntry {
  readonly opening: Promise<CachedCollection>
  opened?: CachedCollection
  users: number
  /** Cancels the timer that would close the collection for being unused. */
  keep: () => void
}

/** Adds the adapter for the collection's kind. Throws `ERR_INVALID_OPTION` for a kind without plain entries. */
export function withAdapter({ kind, handle }: CachedCollection): OpenCollection {
  if (!hasAdapter(kind)) throw invalidOption(`a collection of the kind ${kind} has no entries to list or edit`)
  return { kind, handle, adapter: KIND_ADAPTERS[kind] }
}

/** Whether a database has dropped the handle's collection, and now has one of another kind or capacity under its name. */
function isReplaced(handle: Handle | undefined): boolean {
  try {
    handle?.snapshot()
    return false
  } catch (error) {
    return MosaikError.is(error, 'ERR_MACHINE_MISMATCH')
  }
}

export function createCollectionCache({ clock, open }: CollectionCacheOptions): CollectionCache {
  const lent = new Map<string, CacheEntry>()
  /** Opening waits for the closes of its Raft group, or it could get a database that is about to close. */
  const closing = new Map<Promise<unknown>, string>()
  const isSameGroup = (a: string, b: string): boolean => a.split('-')[0] === b.split('-')[0] // see `referenceOf`
  const close = async (group: string, { opening, keep }: CacheEntry): Promise<void> => {
    keep()
    lent.delete(group)
    const others = [...lent].flatMap(([other, each]) => (isSameGroup(other, group) ? [each.opening.catch(() => {})] : []))
    const closed = opening.then(async ({ handle, database }) => {
      await handle.close()
      if (database !== undefined && (await Promise.all(others)).every((other) => other?.database !== database)) await database.close()
    })
    closing.set(closed, group)
    await closed.catch(() => {})
    closing.delete(closed)
  }
  const take = (group: string): CacheEntry => {
    const known = lent.get(group)
    if (known !== undefined && !isReplaced(known.opened?.handle)) return known
    if (known !== undefined) void close(group, known)
    if (lent.size >= MAX_OPEN) {
      const unused = [...lent].find(([, { users }]) => users === 0)
      if (unused === undefined)
        throw new MosaikError('ERR_TOO_LARGE', `${MAX_OPEN} collections are open, which is the limit; close one first`)
      void close(...unused)
    }
    const closes = [...closing].flatMap(([closed, other]) => (isSameGroup(other, group) ? [closed] : []))
    const taken = { opening: Promise.allSettled(closes).then(() => open(group)), users: 0, keep: () => {} }
    lent.set(group, taken)
    return taken
  }
  return {
    async acquire(group) {
      const taken = take(group)
      taken.users++
      taken.keep()
      const release = (): void => {
        if (--taken.users === 0 && lent.get(group) === taken) taken.keep = clock.after(LINGER_MS, () => void close(group, taken))
      }
      try {
        return { collection: (taken.opened = await taken.opening), [Symbol.dispose]: release }
      } catch (error) {
        if (lent.get(group) === taken) lent.delete(group)
        throw error
      }
    },
    [Symbol.asyncDispose]: async () => void (await Promise.all([...lent].map((each) => close(...each)))),
  }
}
