import { CloseReasons, createLink } from '@mosaik/core'
import { deadline, warnOnce } from '@mosaik/core/internal'
import { type DatabaseOptions, MosaikError, type PeerId } from '@mosaik/node'
import { CLIENT_PROTOCOL } from '@mosaik/raft/internal'
import type { NetworkClient } from '../../connect.ts'
import { type CollectionState, VISITOR } from '../../monitor/index.ts'

/** Time for which a replica may take to accept or refuse the protocol of clients, ms. */
const PROBE_MS = 5_000

/**
 * Returns the options with which this program opens a database. It is a client, unless the replicas that respond all run
 * release 0.6, which serves none. It then joins as an observer, with a warning.
 */
export async function roleIn(
  { network, logger }: NetworkClient,
  group: CollectionState['group'],
  signal: AbortSignal,
): Promise<DatabaseOptions> {
  if (network.collections.describeDatabases?.().some((each) => each.group === group)) return {} // an open database keeps its role
  const { catalog, endpoint } = network.discovery
  const { clock } = endpoint
  let isRefused = false
  const probe = async (peer: PeerId, within: AbortSignal): Promise<void> => {
    try {
      createLink(await endpoint.open(peer, CLIENT_PROTOCOL, { signal: within }), { clock }).abort(CloseReasons.Cancelled)
    } catch (error) {
      isRefused ||= MosaikError.is(error, 'ERR_UNREACHABLE') && endpoint.connections.value.has(peer)
      throw error
    }
  }
  const replicas = [...catalog.value].filter(
    (entry) => entry.groups.has(group) && entry.unreachableSince === undefined && !entry.hasTag(VISITOR),
  )
  const probeAll = (within: AbortSignal): Promise<void> => Promise.any(replicas.map(({ peerId }) => probe(peerId, within)))
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `no replica has responded within ${PROBE_MS} ms`)
  const isServed = await deadline(clock, PROBE_MS, probeAll, late, { signal }).then(
    () => true,
    () => false,
  )
  signal.throwIfAborted()
  if (isServed || !isRefused) return { client: true }
  warnOnce(logger, 'the replicas of the database run a release before 0.7, so this command copies the whole database; upgrade them')
  return { client: false, preference: 'observer' }
}
