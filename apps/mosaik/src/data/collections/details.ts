import type { CollectionReport } from '@mosaik/inspect'
import type { Collection, PeerId } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import { homeOf } from './open.ts'

/** Returns all lock requests or cursors of a collection that this program has opened. Nodes report only the first few. */
export function allDetailsOf(
  client: NetworkClient,
  handle: Pick<Collection<unknown>, 'id' | 'group'>,
): NonNullable<CollectionReport['details']> {
  const home = homeOf(client, handle)
  // Standalone collections with different secrets have the same id.
  const description = home
    .describe()
    .find(({ id, group }) => id === handle.id && (home !== client.network.collections || group === handle.group.id))
  return description?.details?.(Infinity) ?? {}
}

/** Returns a node's name as `mosaik ls` shows it, its peer id if it is unknown, or an empty text for no node. */
export function nodeName({ monitor }: NetworkClient, peer: PeerId | undefined): string {
  return monitor.overview.value.nodes.find(({ peerId }) => peerId === peer)?.name ?? peer ?? ''
}
