import { deriveId, uniqueId } from '@mosaik/core'
import { groupKey, MosaikError } from '@mosaik/node'
import { type GroupStateCopy, readGroupState } from '@mosaik/raft'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, ReplicaState } from '../../monitor/index.ts'
import { type SplitSnapshot, splitSnapshot } from './sections.ts'

/**
 * Maximum number of replicas that are asked for a copy, one after the other. If all of them fail, the collection counts
 * as unreadable.
 */
const TRIES = 3

export interface CopyOptions {
  /** The secrets to try in turn, if the collection is defined with a secret. */
  readonly secrets: readonly string[]
  /**
   * Whether to accept a copy that may be out of date, if no majority of the replicas can confirm the collection's
   * current version. The copy is then taken from the most advanced replica.
   */
  readonly stale: boolean
  readonly signal: AbortSignal
  readonly onProgress?: (received: number, count: number) => void
}

/** The contents of a collection at one version. */
export interface CollectionCopy extends GroupStateCopy, SplitSnapshot {
  /**
   * Name of the replica that the copy came from. It is set only if no majority has confirmed the copied version, which
   * means that the copy may be stale.
   */
  readonly staleFrom?: string
  /** The secret that opened the collection, if it has one. */
  readonly secret: string | undefined
}

/** Copies the stored bytes of a collection from one replica. Rejects with an error whose message says why it cannot be read. */
export async function copyCollection(client: NetworkClient, collection: CollectionState, options: CopyOptions): Promise<CollectionCopy> {
  const { hasSecret, validators } = collection.definition
  if (validators > 0)
    throw new MosaikError('ERR_NOT_ALLOWED', 'the collection admits only nodes with a ticket, and this program cannot present one')
  for (const secret of hasSecret ? options.secrets : [undefined]) {
    try {
      return await copyWith(client, collection, secret, options)
    } catch (error) {
      if (!hasSecret || !MosaikError.is(error, 'ERR_NOT_ALLOWED')) throw error
    }
  }
  const which = options.secrets.length === 0 ? 'a' : 'another'
  throw new MosaikError('ERR_NOT_ALLOWED', `the collection has ${which} secret; give it with --collection-secret`)
}

async function copyWith(
  client: NetworkClient,
  collection: CollectionState,
  secret: string | undefined,
  options: CopyOptions,
): Promise<CollectionCopy> {
  const { signal, onProgress = () => {} } = options
  const { id, group } = collection
  const key = groupKey(secret === undefined ? deriveId(id, 'collection') : deriveId(uniqueId(secret), id))
  const read = async ({ peerId: member }: ReplicaState, stale: boolean): Promise<GroupStateCopy & SplitSnapshot> => {
    const copy = await readGroupState(client.network.discovery.endpoint, { member, group, key, stale, signal, onProgress })
    return { ...copy, ...splitSnapshot(collection.kind, copy.items) }
  }
  const replicas = collection.replicas.toSorted((a, b) => b.version - a.version)
  const state = client.monitor.overview.value.groups.find((each) => each.id === group)
  const isSplit = (state?.rivals.length ?? 0) > 1
  if (!isSplit && state?.health !== 'stopped') {
    try {
      const current = replicas.toSorted((a, b) => Number(b.isCurrent) - Number(a.isCurrent))
      return { ...(await firstOf(current, signal, (replica) => read(replica, false))), secret }
    } catch (error) {
      if (!options.stale || signal.aborted || MosaikError.is(error, 'ERR_NOT_ALLOWED')) throw error
    }
  }
  if (!options.stale) {
    const why = isSplit
      ? 'the collection has split into separate Raft logs (lineages), each with its own leader, which have not merged yet'
      : 'the collection has no majority of its voters'
    throw new MosaikError('ERR_OFFLINE', `${why}; run "mosaik group" for details, or save the best remaining copy with --stale`)
  }
  return firstOf(replicas, signal, async (replica) => {
    const copy = await read(replica, true)
    if (copy.index === 0)
      throw new MosaikError('ERR_OFFLINE', 'the collection has no majority, and no replica that can be reached has a copy')
    return { ...copy, staleFrom: replica.name, secret }
  })
}

/** Tries up to `TRIES` replicas in order and returns the first result. If all fail, throws the first error. */
async function firstOf<T>(replicas: readonly ReplicaState[], signal: AbortSignal, read: (replica: ReplicaState) => Promise<T>): Promise<T> {
  const errors: unknown[] = []
  for (const replica of replicas.slice(0, TRIES)) {
    try {
      return await read(replica)
    } catch (error) {
      signal.throwIfAborted()
      errors.push(error)
    }
  }
  throw errors[0]
}
