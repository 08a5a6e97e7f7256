import type { PeerId } from '../id/types.ts'
import type { Watch } from '../async/watch.ts'

/**
 * Maximum size of a gossip message in bytes. Gossip carries small control messages; larger data is fetched over links.
 */
export const MAX_GOSSIP_BYTES: number = 64 * 1024

/**
 * What to do with a received gossip message: forward it (`accept`), drop it (`ignore`), or drop it and penalize its
 * sender (`reject`).
 */
export type GossipVerdict = 'accept' | 'ignore' | 'reject'

/** Best-effort broadcast to all nodes that have joined a topic, over the existing connections. */
export interface Gossip {
  /**
   * Joins a topic. `receive` is called once for each message from another node, and must not throw. Its result decides
   * whether the message is forwarded. Duplicates of a message are dropped for about two minutes. Throws
   * `ERR_ALREADY_EXISTS` if the topic is already joined.
   */
  join(topic: string, receive: (data: Uint8Array, from: PeerId) => GossipVerdict): GossipTopic
}

/** A gossip topic that this node has joined. */
export interface GossipTopic {
  /** The connected peers that have also joined the topic. */
  readonly neighbours: Watch<ReadonlySet<PeerId>>
  /**
   * Broadcasts a message to the topic. The message is lost if there is no neighbour. Throws `ERR_TOO_LARGE` above
   * `MAX_GOSSIP_BYTES`.
   */
  publish(data: Uint8Array): void
  leave(): void
}
