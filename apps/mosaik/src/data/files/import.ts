import { type CollectionEntry, encodeKey, type EntryKind, packEntries } from '@mosaik/collections/internal'
import type { Clock } from '@mosaik/core'
import { type Collection, MosaikError } from '@mosaik/node'
import { KIND_ADAPTERS, type KindAdapter } from '../collections/kinds.ts'
import { countDifferences, type Differences, inBatches, type Patience, replaceEntries, whyNotReplaceable } from '../collections/replace.ts'
import type { Checked } from './check.ts'
import { isExpiring, livingAt } from './lifetimes.ts'

/** Maximum encoded size, in bytes, of an import that is sent as one atomic write. */
const ONE_WRITE = 4 * 1024 * 1024

/** Splits entries with these encoded sizes into batches, one per write. Each batch is an index range [from, to). */
export function batchesOf(sizes: readonly number[], oneWrite: number = ONE_WRITE): readonly (readonly [from: number, to: number])[] {
  if (sizes.reduce((a, b) => a + b, 0) <= oneWrite) return sizes.length === 0 ? [] : [[0, sizes.length]]
  let end = 0
  return Array.from(
    inBatches(sizes, (size) => size),
    ({ length }) => [end, (end += length)],
  )
}

interface Importing {
  readonly skip: number
  readonly clock: Pick<Clock, 'now'>
  readonly signal: AbortSignal
  /** Receives the number of entries that are done so far. */
  readonly progress: (done: number) => void
}

/**
 * Writes the entries in order, leaving out the first `skip` of them. Also leaves out those that have expired, and returns
 * their number. After a failure or an abort, the error says which entries are stored and how to continue.
 */
export async function importEntries<Handle extends Collection<unknown>>(
  handle: Handle,
  { add, fields }: KindAdapter<Handle>,
  { entries, sizes }: Pick<Checked, 'entries' | 'sizes'>,
  { skip, clock, signal, progress }: Importing,
): Promise<number> {
  // Each entry with a lifetime is a write, so a batch must bound their number, and can fail in part.
  const hasLifetimes = entries.some(isExpiring)
  let expired = 0
  for (const [from, to] of batchesOf(sizes.slice(skip), hasLifetimes ? 0 : ONE_WRITE)) {
    const batch = entries.slice(skip + from, skip + to)
    const living = hasLifetimes ? livingAt(batch, clock.now()) : batch
    try {
      signal.throwIfAborted()
      await add(handle, living)
    } catch (cause) {
      const isUnknown = mayBeApplied(cause) || (hasLifetimes && living.length > 1)
      if (from === 0 && skip === 0 && !isUnknown) throw cause
      throw interrupted(skip + from, isUnknown ? skip + to : undefined, fields.includes('index'), cause)
    }
    expired += batch.length - living.length
    progress(skip + to)
  }
  return expired
}

function mayBeApplied(failure: unknown): boolean {
  return (['ERR_UNKNOWN', 'ERR_CLOSED', 'ERR_STORAGE', 'ERR_SUPERSEDED'] as const).some((code) => MosaikError.is(failure, code))
}

/** `under` is the last entry that may be written, if that is unknown. */
function interrupted(written: number, under: number | undefined, isList: boolean, cause: unknown): MosaikError {
  const why = cause instanceof Error ? cause.message : String(cause)
  const isUnknown = under !== undefined
  const state = `the import stopped: ${written} entries are written${isUnknown ? `, those up to entry ${under} may be written` : ''}, the others are not`
  const next = isUnknown && isList ? 'see how long the list is, then continue with --skip' : `continue with --skip ${written}`
  return new MosaikError('ERR_INTERRUPTED', `${state}; ${next}. ${why}`, { cause })
}

/**
 * Replaces the collection's contents with the entries, as `livingAt` returns them. Rejects with `ERR_NOT_ALLOWED`, before
 * writing anything, if that is impossible. Rejects with `ERR_INTERRUPTED` if writing fails partway.
 */
export async function importReplacing(
  handle: Collection<unknown> & { readonly capacity?: number | undefined },
  kind: EntryKind,
  entries: readonly CollectionEntry[],
  { clock, signal, progress }: Patience & { readonly progress: (done: number, total: number) => void },
): Promise<Differences> {
  const adapter = KIND_ADAPTERS[kind]
  const current = (): IteratorObject<CollectionEntry> => Iterator.from(adapter.entries(handle))
  const idOf = ({ key }: CollectionEntry): string => Buffer.from(encodeKey(key)).toString('latin1')
  const expiring = new Set(
    current()
      .filter((entry) => adapter.ttlOf?.(handle, entry) !== undefined)
      .map(idOf),
  )
  const lifetimes = new Map(entries.filter(isExpiring).map((entry) => [idOf(entry), entry['ttl'] as number]))
  const replacement = { kind, current: packEntries(kind, current()), wanted: packEntries(kind, entries), expiring, lifetimes, renews: true }
  const obstacle = whyNotReplaceable(replacement, entries.length, handle.capacity)
  if (obstacle !== undefined) throw new MosaikError('ERR_NOT_ALLOWED', `the collection cannot be replaced: ${obstacle}`)
  const { written, removed } = countDifferences(replacement)
  try {
    await replaceEntries(handle, replacement, { clock, signal, onProgress: (done) => progress(done, written + removed) })
  } catch (cause) {
    throw new MosaikError(
      'ERR_INTERRUPTED',
      `the collection may have been only partly replaced; repeat the import. ${(cause as Error).message}`,
      {
        cause,
      },
    )
  }
  return { written, removed }
}
