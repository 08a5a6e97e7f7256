import { MosaikError } from '@mosaik/node'
import type { Collection } from '@mosaik/node'
import { pack } from '../collections/items.ts'
import { HANDLING } from '../collections/kinds.ts'
import type { Entry, Kind } from '../collections/kinds.ts'
import { countDifferences, obstacleTo, replaceEntries } from '../collections/replace.ts'
import type { Differences } from '../collections/replace.ts'

/** Makes the collection equal to the entries. Rejects with `ERR_NOT_ALLOWED` before the first write, and with `ERR_INTERRUPTED` after it. */
export async function importReplacing(
  handle: Collection<unknown> & { readonly capacity?: number | undefined },
  kind: Kind,
  entries: readonly Entry[],
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: (done: number, total: number) => void },
): Promise<Differences> {
  const replacement = { kind, current: pack(kind, HANDLING[kind].entries(handle as never)), wanted: pack(kind, entries) }
  const obstacle = obstacleTo(replacement, entries.length, handle.capacity)
  if (obstacle !== undefined) throw new MosaikError('ERR_NOT_ALLOWED', `the collection cannot be replaced: ${obstacle}`)
  const { written, removed } = countDifferences(replacement)
  try {
    await replaceEntries(handle, replacement, { signal, onProgress: (done) => progress(done, written + removed) })
  } catch (cause) {
    throw new MosaikError('ERR_INTERRUPTED', `the collection may be replaced in part; repeat the import. ${(cause as Error).message}`, {
      cause,
    })
  }
  return { written, removed }
}
