import type { PeerId } from '@mosaik/core'

/** Peers remembered; the one heard of longest ago is forgotten first. */
const MAX_PEERS = 4096
/** Earlier runs remembered of each. */
const MAX_FORMER = 3
/** A run may come back so often in place of another: the first time proves nothing, and then each of the two is told. */
const MAX_RETURNS = 3

interface Incarnations {
  /** Incarnations of a node are random, one for each run. */
  readonly current: string
  readonly former: readonly string[]
  readonly returns: number
}

/**
 * The runs of each peer that were connected here. One that comes back after another has taken its place is alive beside that one: two nodes use one
 * secret key, and would take each other's connection for ever.
 */
export class DuplicateKeyDetector {
  readonly #peers = new Map<PeerId, Incarnations>()

  /** A run wants to connect. False where it has a twin that is connected, and both have been told. */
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

  /** True when two runs of the peer are alive. */
  hasDuplicate(peer: PeerId): boolean {
    return (this.#peers.get(peer)?.returns ?? 0) > 1
  }
}
