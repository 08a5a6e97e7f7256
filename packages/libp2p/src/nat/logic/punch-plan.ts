import type { PeerId } from '@mosaik/core'

/** After a door in vain, the next one for the same peer may be made after this time, ms. */
export const DOOR_INTERVAL = 30_000
/**
 * Routers that the datagram of a door passes, by turns. It must open this side's NAT and not arrive: some gateways remember a stranger who
 * knocks first, and give the answer to him another port. The second number is for who sits behind many routers.
 */
const HOPS = [5, 64] as const
/** A direct way that breaks twice within the first time is left alone for the second, ms. */
export const UNSTEADY: number = 2 * 60_000
export const REST: number = 10 * 60_000
/** Peers remembered; the one touched longest ago is forgotten first, and starts anew. */
export const MAX_PATHS = 4_096

interface Path {
  doors: number
  nextDoorAt: number
  brokeAt: number
  restUntil: number
  readonly told: Set<string>
}

/** What is remembered of the ways to peers that were met through a relay. Times are of one monotonic clock, ms. */
export interface Paths {
  /** Takes the turn for a door: how many routers its datagram may pass, or undefined when it is too early for one. */
  door(peer: PeerId, now: number): number | undefined
  /** The peer is connected through both NATs, so it had named its true address: the next door need not wait. */
  passed(peer: PeerId): void
  /** That connection broke. */
  broke(peer: PeerId, now: number): void
  /** How long the peer is left on its relay, ms. */
  rest(peer: PeerId, now: number): number
  /** True the first time for each reason. */
  isNews(peer: PeerId, why: string): boolean
  has(peer: PeerId): boolean
  forget(peer: PeerId): void
}

export function createPaths(): Paths {
  const paths = new Map<PeerId, Path>()
  const get = (peer: PeerId): Path => {
    const never = Number.NEGATIVE_INFINITY
    const path = paths.get(peer) ?? { doors: 0, nextDoorAt: never, brokeAt: never, restUntil: never, told: new Set() }
    paths.delete(peer)
    paths.set(peer, path)
    if (paths.size > MAX_PATHS) paths.delete(paths.keys().next().value as PeerId)
    return path
  }
  return {
    door: (peer, now) => {
      const path = get(peer)
      if (now < path.nextDoorAt) return undefined
      path.nextDoorAt = now + DOOR_INTERVAL
      return HOPS[path.doors++ % HOPS.length]
    },
    passed: (peer) => void (get(peer).nextDoorAt = Number.NEGATIVE_INFINITY),
    broke: (peer, now) => {
      const path = get(peer)
      if (now - path.brokeAt < UNSTEADY) path.restUntil = now + REST
      path.brokeAt = now
    },
    rest: (peer, now) => Math.max(0, get(peer).restUntil - now),
    has: (peer) => paths.has(peer),
    forget: (peer) => void paths.delete(peer),
    isNews: (peer, why) => {
      const { told } = get(peer)
      return !told.has(why) && told.add(why).has(why)
    },
  }
}
