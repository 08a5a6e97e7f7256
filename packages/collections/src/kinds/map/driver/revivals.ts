import { MosaikError, sleep } from '@mosaik/core'
import { renderError } from '@mosaik/core/internal'
import { NO_BYTES } from '../../../logic/structures/key-tree.ts'
import { valueDigestOf } from '../machine/arguments.ts'
import type { MapEntries } from '../machine/entries.ts'
import { ANNOUNCER } from '../machine/commands.ts'
import type { LocalCopy } from '../../../host/local-copy.ts'

// A merge keeps an entry that one side has removed and the other has renewed with `expire`. Such an entry is *revived*.
// The merge itself cannot change, because all releases must merge alike, so the members remove these entries directly
// afterwards. The members of the first side announce their removals in the log. The members of the second side know
// which of the announced entries were only renewed, and remove those.

/** Size at which an announcement is split. A key counts as its length plus 32. */
const BATCH_SIZE = 64 * 1024

/** Sends the Map's command `transaction` with these arguments. */
type Transact = (args: readonly unknown[]) => Promise<unknown>

/** Makes this member announce and remove revived entries. `replica` is the Map's or its database's. Later calls have no effect. */
export function undoRevivals<K, V>(replica: LocalCopy<unknown>, state: MapEntries<K, V>, transact: Transact): void {
  state.onRemovalsUndone ??= (texts) => afterApplying(replica, () => announceRemovals(replica, transact, texts))
  state.onAnnounced ??= (keys) => {
    const remove = (text: string): Promise<void> => replica.retry(() => removeIfRevived(state, transact, text), replica.signal)
    afterApplying(replica, () => Promise.all(keys.map(({ text }) => remove(text))))
  }
}

async function announceRemovals(replica: LocalCopy<unknown>, transact: Transact, texts: readonly string[]): Promise<void> {
  if (replica.log.level === 0) return // no side has used `expire`
  for (let next = 0; next < texts.length;) {
    const reads: unknown[] = []
    for (let size = 0; size < BATCH_SIZE && next < texts.length;) {
      const text = texts[next++] as string
      reads.push({ text, digest: NO_BYTES, isWanted: false })
      size += text.length + 32
    }
    await replica.retry(() => transact([reads, [], ANNOUNCER, 0]), replica.signal)
  }
}

async function removeIfRevived<K, V>(state: MapEntries<K, V>, transact: Transact, text: string): Promise<void> {
  if (!state.isRevived(text)) return
  const read = { text, digest: valueDigestOf(state.value, state.tree.get(text)), isWanted: false }
  await transact([[read], [{ text, value: undefined, ending: null }], '~', 0])
}

function afterApplying(replica: LocalCopy<unknown>, send: () => Promise<unknown>): void {
  // A member that replays its log must first see whether later log entries have already removed the revived entries.
  sleep(replica.clock, 0, { signal: replica.signal })
    .then(() => replica.until(() => replica.isOnline))
    .then(send)
    .catch((error: unknown) => {
      if (replica.signal.aborted || MosaikError.is(error, 'ERR_CLOSED')) return
      replica.warn(
        'entries that one side of a merge had removed may be back, because the other side renewed them; remove them again\n%s',
        renderError(error).message,
      )
    })
}
