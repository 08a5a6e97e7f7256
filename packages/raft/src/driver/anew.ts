import type { LogStore } from '../storage/types.ts'
import type { StoredChunks } from './snapshot-exchange.ts'

const NOWHERE = { term: 0, index: 0 }

/**
 * The member begins again with nothing, since what it has does not fit its history. A store that keeps ended histories keeps this one, too:
 * resolves with its directory. `name`: the history that it was. `pending`: the chunks of a state that the member has yet to contribute.
 */
export async function anew(
  store: LogStore,
  hardState: Uint8Array,
  name: string | undefined,
  pending: StoredChunks,
): Promise<string | undefined> {
  const snapshot = { at: NOWHERE, meta: new Uint8Array(), ...pending }
  if (store.succeed !== undefined && name !== undefined && store.last.index > 0) {
    return (await store.succeed(snapshot, { hardState, name })).directory
  }
  if ((pending.annexChunks ?? 0) > 0) await store.saveSnapshot(snapshot, { reset: NOWHERE, hardState })
  else await store.write({ reset: NOWHERE, hardState })
  return undefined
}
