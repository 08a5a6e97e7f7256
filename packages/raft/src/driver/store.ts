import { canonical, type Clock, decodeCanonical, type Logger, MosaikError } from '@mosaik/core'
import { groupHint } from '../group-id.ts'
import type { GroupKey } from '../group-key.ts'
import type { HardState, RestoredState } from '../logic/effects.ts'
import type { SnapshotMeta } from '../logic/snapshot-meta.ts'
import type { LogEntry, LogStore, NewSnapshot, Opened, OpenOptions } from '../storage/types.ts'
import { decodeEntryData, lineageShape, memberShape } from '../wire/entry-codec.ts'
import { snapshotShape } from '../wire/message-codec.ts'
import { count, incarnationShape, maybe, record, type Shape, toCanonical, UnsupportedError } from '../wire/shape.ts'

/** How long a member that ends waits for its store to finish opening and to close. */
const CLOSE_MS = 3_000

/** One member's use of a store. A store that hangs does not keep the member from ending, and one that opens too late is closed then. */
export class StoreLease {
  readonly #store: LogStore
  readonly #clock: Clock
  readonly #logger: Logger
  /** Whether `open` succeeded. A store that refused to open may be in use by another group, and must not be closed. */
  #isOpen = Promise.resolve(false)

  constructor({ store, clock, logger }: { readonly store: LogStore; readonly clock: Clock; readonly logger: Logger }) {
    this.#store = store
    this.#clock = clock
    this.#logger = logger
  }

  open(options: OpenOptions): Promise<Opened> {
    const opening = Promise.try(() => this.#store.open(options))
    this.#isOpen = opening.then(
      () => true,
      () => false,
    )
    return opening
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const closed = this.#isOpen
      .then((isOpen) => (isOpen ? this.#store.close() : undefined))
      .catch((cause: unknown) => this.#logger.warn('closing the store failed: %o', cause))
    const late = Promise.withResolvers<void>()
    const cancel = this.#clock.after(CLOSE_MS, () => {
      this.#logger.warn('the store has not responded for %d ms, and stays locked until it does; check its disk', CLOSE_MS)
      late.resolve()
    })
    await Promise.race([closed, late.promise])
    cancel()
  }
}

/**
 * What a store calls its group: the machine's name and a hint of the key. Not the group's id, which changes with every consensus setting and
 * with the machine's version: a group that restarts with another election timeout keeps its stores.
 */
export function storeGroup(key: GroupKey, machine: string): string {
  return `${machine}#${Buffer.from(groupHint(key)).toString('hex')}`
}

export type StoredChunks = Pick<NewSnapshot, 'chunks' | 'annexChunks'>

const EMPTY_LOG = { term: 0, index: 0 }

/**
 * The member begins again with nothing, since what it has does not fit its history. A store that keeps ended histories keeps this one, too:
 * resolves with its directory. `name`: the history that it was. `pending`: the chunks of a state that the member has yet to contribute.
 */
export async function resetStore(
  store: LogStore,
  hardState: Uint8Array,
  name: string | undefined,
  pending: StoredChunks,
): Promise<string | undefined> {
  const snapshot = { at: EMPTY_LOG, meta: new Uint8Array(), ...pending }
  if (store.succeed !== undefined && name !== undefined && store.last.index > 0) {
    return (await store.succeed(snapshot, { hardState, name })).directory
  }
  if ((pending.annexChunks ?? 0) > 0) await store.saveSnapshot(snapshot, { reset: EMPTY_LOG, hardState })
  else await store.write({ reset: EMPTY_LOG, hardState })
  return undefined
}

/**
 * Reads what this program keeps in a store. Fields that it does not know are refused, not ignored: with the next write they would be lost.
 * Throws `ERR_STORAGE`.
 */
export function decodeStored<T>(bytes: Uint8Array, what: string, shape: Shape<T>): T {
  try {
    const value = decodeCanonical(bytes)
    const known = shape(value, what)
    if (Buffer.compare(canonical(toCanonical(known)), bytes) !== 0) throw new UnsupportedError(`the ${what} has a field that`)
    return known
  } catch (cause) {
    throw unreadable(what, cause)
  }
}

/** Why `what` cannot be read, and what to do. */
export function unreadable(what: string, cause: unknown): MosaikError {
  if (MosaikError.is(cause, 'ERR_STORAGE')) return cause
  const detail = cause instanceof Error ? cause.message : String(cause)
  const message =
    cause instanceof UnsupportedError
      ? `a later version has written the ${what} in this store (${detail}). Run that version or a later one; the data is intact`
      : `the ${what} in this store cannot be read (${detail}): another program has written it, or the store returns other bytes than it was given. ` +
        'Check which store this is; to join without it, give this node another one and keep this one'
  return new MosaikError('ERR_STORAGE', message, { cause })
}

/** What a store keeps beside entries: the core's hard state and which life of the node it belongs to. */
export interface StoredState extends HardState {
  readonly incarnation: string
}

const storedStateShape: Shape<StoredState> = record<StoredState>({
  incarnation: incarnationShape,
  lineage: maybe(lineageShape),
  term: count,
  vote: maybe(memberShape),
  commit: count,
})

/** Throws `ERR_STORAGE`. */
export const decodeStoredState = (bytes: Uint8Array): StoredState => decodeStored(bytes, 'hard state', storedStateShape)

export const encodeStoredState = (state: StoredState): Uint8Array => canonical(toCanonical(state))

const storedSnapshotShape = record<{ incarnation: string; snapshot: SnapshotMeta }>({
  incarnation: incarnationShape,
  snapshot: snapshotShape,
})

/** What an open store remembers, with the incarnation that it belongs to. */
export async function restoreFrom(
  store: LogStore,
): Promise<{ readonly incarnation: string; readonly restored: RestoredState } | undefined> {
  if (store.hardState === undefined) return undefined
  const { incarnation, ...hardState } = decodeStoredState(store.hardState)
  // One of nothing only ended a history: see `anew`.
  const isOfNothing = (store.snapshot?.at.index ?? 0) === 0
  const held =
    store.snapshot === undefined || isOfNothing ? undefined : decodeStored(store.snapshot.meta, 'head of the snapshot', storedSnapshotShape)
  const snapshot = held?.incarnation === incarnation ? held.snapshot : undefined
  // What is kept behind the snapshot is not needed for going on.
  const entries = await store.entries(Math.max(store.first, (snapshot?.index ?? 0) + 1), store.last.index)
  return { incarnation, restored: { hardState, snapshot, entries: entries.map(decodeEntry) } }
}

function decodeEntry({ index, term, bytes }: LogEntry): RestoredState['entries'][number] {
  try {
    return { index, term, data: decodeEntryData(bytes) }
  } catch (cause) {
    throw unreadable(`entry ${index}`, cause)
  }
}
