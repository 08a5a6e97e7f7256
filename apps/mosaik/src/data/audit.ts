/** Tells a replica what this command is about to change, for the replica's audit trail. */
import type { GroupId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { databaseKeyOf, groupKeyOf } from '@mosaik/collections/internal'
import { MosaikError, type PeerId } from '@mosaik/node'
import type { GroupKey } from '@mosaik/raft'
import { declareAct } from '@mosaik/raft/internal'
import type { NetworkClient } from '../connect.ts'
import type { CollectionState } from '../monitor/index.ts'
import { oneLine } from '../terminal/text.ts'

/** Maximum number of members that are asked, one after the other. */
const TRIES = 5
/** Timeout for one member, ms. It may first need 5 s to fetch this node's label. */
const ANSWER_MS = 6_000

export interface Audited {
  readonly group: GroupId
  readonly key: GroupKey
}

/** Returns the group that holds a collection or a database, with its key. */
export function auditedOf({ id, group, database }: CollectionState, secret: string | undefined): Audited {
  return { group, key: database === undefined ? groupKeyOf(id, secret) : databaseKeyOf(database.id, secret) }
}

/**
 * Has one member log the act. If none does, the command continues, because an operator must be able to repair a group that
 * hardly responds. It then warns, unless the members have no trail, or refuse the caller, as they will refuse the act itself.
 */
export async function declare(client: NetworkClient, { group, key }: Audited, act: string, signal?: AbortSignal): Promise<void> {
  const { endpoint } = client.network.discovery
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `it has not responded within ${ANSWER_MS / 1_000} s`)
  let failure: Error | undefined
  for (const member of membersOf(client, group).slice(0, TRIES)) {
    const ask = (within: AbortSignal): Promise<boolean> => declareAct(endpoint, { member, group, key, act, signal: within })
    try {
      if (await deadline(endpoint.clock, ANSWER_MS, ask, late, signal === undefined ? {} : { signal })) return
    } catch (error) {
      signal?.throwIfAborted()
      if (MosaikError.is(error, 'ERR_NOT_ALLOWED')) return
      failure ??= error as Error
    }
  }
  if (failure !== undefined) client.logger.warn('no replica has confirmed "%s" for its audit trail: %s', act, oneLine(failure.message))
}

/** Returns the reachable members: the leader, then the voters, then the others. An observer may be another command. */
function membersOf({ monitor, network }: NetworkClient, group: GroupId): PeerId[] {
  const members = monitor.overview.value.groups.find(({ id }) => id === group)?.members ?? []
  return members
    .filter(({ peerId, isReachable }) => isReachable && peerId !== network.local.id)
    .toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader) || Number(b.standing === 'voter') - Number(a.standing === 'voter'))
    .map(({ peerId }) => peerId)
}
