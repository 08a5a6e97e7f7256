import type { PeerId } from '@mosaik/core'

/** With fewer connections than this a node looks for more neighbours than the next one on the ring. */
const ENOUGH = 4
/** With more connections than this it gives those up again. In between it leaves things as they are. */
const MANY = 5
const RING = 2 ** 32
const POSITION_DIGITS = 8
/** The far neighbour is at least this part of the ring away, either way. */
const NEAR = RING / 16

export interface RingPeer {
  readonly peerId: PeerId
  /** Its place is given by the first digits. */
  readonly key: string
}

/**
 * Whom a node keeps a connection to, so that gossip holds together without everyone being connected to everyone: always
 * the next peer on the ring of keys (which alone connects all nodes), and, while it has few connections, one or two far away at
 * distances that are others for every node (which makes ways short: a small world) and the one after the next. Every
 * connection costs heartbeats for ever, so those that are there anyway, made by others or for streams, count: an idle node has
 * four or five. Peers in `avoid` (not reachable of late) are passed over.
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
  /** The nearest one that is at least so far away. Not sorted: every node looks after each change of the catalog. */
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

/** Where a key stands on the ring, 0 to 1. */
export function ringPosition(key: string): number {
  return positionOf(key) / RING
}

function positionOf(key: string): number {
  return Number.parseInt(key.slice(0, POSITION_DIGITS), 16)
}
