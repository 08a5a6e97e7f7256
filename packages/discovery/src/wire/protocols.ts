import { deriveId } from '@mosaik/core'
import type { CloseReason, NetworkId } from '@mosaik/core'

export const SYNC_PROTOCOL = '/mosaik/discovery/sync/1.0'
export const PRESENT_PROTOCOL = '/mosaik/discovery/present/1.0'
export const PING_PROTOCOL = '/mosaik/discovery/ping/1.0'
export const LOSS_PROTOCOL = '/mosaik/discovery/loss/1.0'

/** Returns the gossip topic for a network's announcements. It does not reveal the network id. */
export function announceTopic(networkId: NetworkId): string {
  return `/mosaik/${deriveId(networkId, 'announce')}/announce/1.0`
}

/** Returns the gossip topic for suspicions (reports that a peer is unreachable). */
export function lossTopic(networkId: NetworkId): string {
  return `/mosaik/${deriveId(networkId, 'loss')}/loss/1.0`
}

/** Close reason of a sync in which the clocks are so far apart that neither node would accept the other's entry. */
export const ClockSkew: CloseReason = Object.freeze({ code: 20_408, name: 'ClockSkew' })
