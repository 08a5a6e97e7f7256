import type { PeerId } from '@mosaik/core'

/** Maximum number of peers that are tracked. The least recently seen peer is evicted first. */
const MAX_PEERS = 4096
/**
 * Number of earlier incarnation ids that are remembered per peer. A peer gets a new incarnation id whenever it
 * restarts.
 */
const MAX_FORMER = 3
/**
 * Maximum number of times that a connected peer may be replaced by a connection with one of its earlier incarnation
 * ids.
 *
 * A node chooses a new random incarnation id whenever it starts, so an earlier id should never come back. If one does,
 * two running nodes probably share one secret key, and thus one peer id. Such connections are handled as follows:
 * - The first is accepted, because it does not yet prove a shared key.
 * - The second and third are accepted, so that each of the two nodes can be told about the shared key.
 * - Further ones are refused.
 */
const MAX_RETURNS = 3

interface Incarnations {
  /** The peer's latest incarnation: a random id that changes whenever the peer restarts. */
  readonly current: string
  readonly former: readonly string[]
  readonly returns: number
}

/**
 * Detects two running nodes that use the same secret key. Such nodes have the same peer id, so without this check they
 * would replace each other's connection forever.
 *
 * Each node picks a random id (its incarnation) at startup, and sends it when it connects. After an ordinary restart,
 * the old id never appears again. So if an old id reconnects after a newer id has replaced it, two processes must be
 * running.
 */
export class DuplicateKeyDetector {
  readonly #peers = new Map<PeerId, Incarnations>()

  /**
   * Records a connection attempt by a peer, and returns whether to accept it. `incarnation` is the random id that the
   * peer chose at startup. `isConnected` is true if this peer id already has a connection.
   *
   * If two nodes share a secret key, they have the same peer id, and each new connection replaces the other node's. The
   * first few of these replacements are accepted, so that both nodes can be told about the duplicate key. After that,
   * the node that is connected keeps its connection, and the other one is refused.
   */
  admits(peer: PeerId, incarnation: string, isConnected: boolean): boolean {
    const seen = this.#peers.get(peer) ?? { current: incarnation, former: [], returns: 0 }
    const { current, former, returns } = seen
    const isReturn = isConnected && former.includes(incarnation)
    if (isReturn && returns === MAX_RETURNS) return false
    this.#peers.delete(peer)
    const others = [...former, current].filter((each) => each !== incarnation).slice(-MAX_FORMER)
    this.#peers.set(peer, { current: incarnation, former: others, returns: returns + (isReturn ? 1 : 0) })
    if (this.#peers.size > MAX_PEERS) this.#peers.delete(this.#peers.keys().next().value as PeerId)
    return true
  }

  forget(peer: PeerId): void {
    this.#peers.delete(peer)
  }

  /** Returns true if two running nodes have been seen to use this peer id. */
  hasDuplicate(peer: PeerId): boolean {
    return (this.#peers.get(peer)?.returns ?? 0) > 1
  }
}
