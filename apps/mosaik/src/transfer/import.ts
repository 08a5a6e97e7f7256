import { MosaikError } from '@mosaik/node'
import type { Collection } from '@mosaik/node'
import type { Handling } from '../collections/kinds.ts'
import type { Checked } from './check.ts'

/** Encoded bytes up to which all entries are one write, and so are stored together or not at all. */
const ONE_WRITE = 4 * 1024 * 1024
/** Limits of one write of a larger file. */
export const BATCH: { readonly bytes: number; readonly entries: number } = { bytes: 1024 * 1024, entries: 10_000 }

/** Divides entries of these sizes into writes, each as the range [from, to). */
export function batchesOf(sizes: readonly number[]): readonly (readonly [from: number, to: number])[] {
  if (sizes.reduce((a, b) => a + b, 0) <= ONE_WRITE) return sizes.length === 0 ? [] : [[0, sizes.length]]
  const batches: [number, number][] = []
  let size = 0
  for (const [i, bytes] of sizes.entries()) {
    const last = batches.at(-1)
    if (last === undefined || size + bytes > BATCH.bytes || i - last[0] >= BATCH.entries) {
      batches.push([i, i + 1])
      size = bytes
    } else {
      last[1] = i + 1
      size += bytes
    }
  }
  return batches
}

/**
 * Writes the entries after the first `skip`, in order, and reports the number written to `progress`. After a failure or an abort, the error says
 * which entries are stored and how to continue.
 */
export async function importEntries<Handle extends Collection<unknown>>(
  handle: Handle,
  { add, fields }: Handling<Handle>,
  { entries, sizes }: Pick<Checked, 'entries' | 'sizes'>,
  { skip, signal, progress }: { readonly skip: number; readonly signal: AbortSignal; readonly progress: (written: number) => void },
): Promise<void> {
  for (const [from, to] of batchesOf(sizes.slice(skip))) {
    try {
      signal.throwIfAborted()
      await add(handle, entries.slice(skip + from, skip + to))
    } catch (cause) {
      if (from === 0 && skip === 0 && !MosaikError.is(cause, 'ERR_UNKNOWN')) throw cause
      throw interrupted(skip + from, skip + to, fields.includes('index'), cause)
    }
    progress(skip + to)
  }
}

function interrupted(written: number, under: number, isList: boolean, cause: unknown): MosaikError {
  const why = cause instanceof Error ? cause.message : String(cause)
  const isUnknown = MosaikError.is(cause, 'ERR_UNKNOWN')
  const state = `${written} entries are written${isUnknown ? `, those up to ${under} may be` : ''}, the others are not`
  const next = isUnknown && isList ? 'see how long the list is, then go on with --skip' : `go on with --skip ${written}`
  return new MosaikError('ERR_INTERRUPTED', `${state}; ${next}. ${why}`, { cause })
}
