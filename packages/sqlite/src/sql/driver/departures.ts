/** A member removes the places of nodes that have left or died, so that the other writers need not wait until those count as idle. */
import { type Endpoint, type PeerId, sleep, type WaitOptions } from '@mosaik/core'
import type { SqlClient } from '../types.ts'
import type { SqlCalls } from './calls.ts'
import { BEAT_MS } from './transaction.ts'

/** Time in which a node whose connection has broken can connect again, or send a beat through another member, ms. */
const RECONNECT_MS = BEAT_MS + 250

type PeerEvents = (options: WaitOptions) => AsyncIterable<{ readonly type: string; readonly peerId?: PeerId }>

/** Watches until the group has closed. */
export function evictDeparted(
  calls: SqlCalls,
  endpoint: Endpoint,
  group: Pick<SqlClient['group'], 'events'>,
  peerEvents: PeerEvents,
): void {
  const ending = new AbortController()
  const { signal } = ending
  const report = (error: Error): void => endpoint.logger.debug('the places of departed SQL clients stay for now: %s', error.message)
  const evict = async (peer: PeerId): Promise<void> => {
    // This is a strong query, so a member that is cut off itself evicts nobody.
    const places = await calls.ask({ type: 'places', peer })
    if (places.length === 0) return
    // A departed client may still be alive, because one that has not announced itself departs whenever a connection ends.
    await sleep(endpoint.clock, RECONNECT_MS, { signal })
    if (endpoint.connections.value.has(peer)) return
    for (const { writer, beats } of places) calls.tell({ type: 'evict', writer, beats })
  }
  const stop = endpoint.onBroken?.((peer) => {
    evict(peer).catch(report)
  })
  const watchPeers = async (): Promise<void> => {
    for await (const { type, peerId } of peerEvents({ signal })) if (type === 'departed') evict(peerId as PeerId).catch(report)
  }
  const watchGroup = async (): Promise<void> => {
    for await (const _ of group.events({ signal })) continue
  }
  Promise.race([watchPeers(), watchGroup()])
    .finally(() => {
      stop?.()
      ending.abort()
    })
    .catch(report)
}
