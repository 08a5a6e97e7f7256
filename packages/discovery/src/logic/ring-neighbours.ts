import type { PeerId } from '@mosaik/core'

/**
 * Number of connections at which a node stops dialling extra neighbours.
 *
 * Nodes are arranged in a ring by their hashed peer ids. A node always connects to the next peer on that ring, whatever
 * its number of connections. Any further neighbours are the extra ones.
 */
const ENOUGH = 4
/**
 * Number of connections above which a node drops its extra neighbours. Extra neighbours are the peers that a node dials
 * while it has fewer than `ENOUGH` connections. With `ENOUGH` to `MANY` connections, a node neither adds nor drops any.
 */
const MANY = 5
const RING = 2 ** 32
const POSITION_DIGITS = 8
/**
 * Minimum distance on the ring between this node and a far neighbour, in either direction.
 *
 * Nodes are arranged in a ring by their hashed peer ids. Besides nearby peers, a node connects to some distant ones,
 * its far neighbours, so that gossip needs fewer hops.
 */
const NEAR = RING / 16

export interface RingPeer {
  readonly peerId: PeerId
  /**
   * The hash of the peer's id. To choose neighbours, peers are arranged in a ring, and the first digits of this hash
   * give the peer's position in it.
   */
  readonly key: string
}

/**
 * Chooses the peers that a node stays connected to, so that gossip reaches all nodes without a full mesh.
 *
 * Nodes are placed on a ring by their hashed peer ids. A node chooses:
 * - Always: the next peer on the ring. That is enough to connect all nodes.
 * - While it has few connections: also the peer after that, and one or two far peers. The distances to the far peers
 *   differ for each node, which keeps paths short (a small-world graph).
 *
 * All of the node's connections count here, even those opened by peers or for streams, because every connection costs
 * heartbeats. An idle node ends up with four or five connections.
 *
 * Peers for which `avoid` is true were recently unreachable and are skipped.
 */
export function wantedNeighbours(
  selfKey: string,
  peers: Iterable<RingPeer>,
  avoid: (peerId: PeerId) => boolean,
  connected: ReadonlySet<PeerId>,
): PeerId[] {
  const self = positionOf(selfKey)
  const candidates: PeerId[] = []
  const distances: number[] = []
  for (const { peerId, key } of peers) {
    if (avoid(peerId)) continue
    candidates.push(peerId)
    distances.push((positionOf(key) - self + RING) % RING)
  }
  /**
   * Returns the first peer on the ring of hashed peer ids that lies at least the distance `least` ahead of this node.
   * It scans all peers, which is cheaper than sorting them after each change of the catalog.
   */
  const nearest = (least: number, except?: PeerId): PeerId | undefined => {
    let best = Number.POSITIVE_INFINITY
    let found: PeerId | undefined
    for (let i = 0; i < distances.length; i++) {
      const distance = distances[i] as number
      const peerId = candidates[i] as PeerId
      if (distance < least || distance > best || peerId === except) continue
      if (distance === best && found !== undefined && found < peerId) continue
      best = distance
      found = peerId
    }
    return found
  }
  const far = (digits: number): PeerId | undefined => nearest(NEAR + (positionOf(selfKey.slice(digits)) / RING) * (RING - 2 * NEAR))
  const next = nearest(0)
  if (next === undefined) return []
  const wanted = new Set([next])
  let count = connected.size + (connected.has(next) ? 0 : 1)
  for (const peer of [far(POSITION_DIGITS), nearest(0, next), far(2 * POSITION_DIGITS)]) {
    if (peer === undefined || wanted.has(peer)) continue
    const isThere = connected.has(peer)
    if (isThere ? count > MANY : count >= ENOUGH) continue
    wanted.add(peer)
    if (!isThere) count++
  }
  return [...wanted]
}

/**
 * Returns a peer's position on the ring in which all hashed peer ids are arranged, as a fraction from 0 to 1. `key` is
 * the peer's hashed id.
 */
export function ringPosition(key: string): number {
  return positionOf(key) / RING
}

function positionOf(key: string): number {
  return Number.parseInt(key.slice(0, POSITION_DIGITS), 16)
}
