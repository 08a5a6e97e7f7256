import type { PeerId } from '@mosaik/core'

/** Maximum number of peers that are tracked. The least recently seen peer is evicted first. */
const MAX_PEERS = 4096
/** Number of former incarnations that are remembered for each peer. */
const MAX_FORMER = 3
/**
 * How often a former incarnation may replace the current one. The first return proves nothing; the second and third
 * each notify one of the two nodes.
 */
const MAX_RETURNS = 3

interface Incarnations {
  /** Latest incarnation of the peer. An incarnation is a random id that a node draws each time it starts. */
  readonly current: string
  readonly former: readonly string[]
  readonly returns: number
}

/**
 * Detects two running nodes that use the same secret key, by tracking the incarnations of each peer. If an incarnation
 * reconnects after another one has replaced it, both are alive. Left alone, they would replace each other's connection
 * forever.
 */
export class DuplicateKeyDetector {
  readonly #peers = new Map<PeerId, Incarnations>()

  /**
   * Records that an incarnation wants to connect. Returns false if its duplicate is connected and both have already
   * been notified.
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

  /** Returns true if two incarnations of the peer are running at the same time. */
  hasDuplicate(peer: PeerId): boolean {
    return (this.#peers.get(peer)?.returns ?? 0) > 1
  }
}
